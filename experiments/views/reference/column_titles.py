"""Looks up what a user copied from the head of a table, such as `total outage` or `check linearizable`."""

import re

from splitbrain.experiments.views.reference import glossary
from splitbrain.experiments.views.reference.column_terms import COLUMNS, OUTAGE_NAMES, OUTAGES, SYNONYMS
from splitbrain.experiments.views.reference.glossary import Term

COMPOSED_TITLES = {
    r"median \(range\) of \d+ runs": ("median", "range"),
    r"(.+?) ?[(\[].*[)\]]": (r"\1",),  # with a unit, a margin or labels
    r"(.+) without a fault": (r"\1", "without a fault"),
    r"check (.+)": ("check", r"\1"),
    r"fails .+": ("fails",),
    r"expect(ation)? .+": ("expectations",),
    r"leader of .+": ("leader",),
    r".+s (lost|overwritten|doubled|duplicated)": (r"\1",),
    r".+s that (some servers lack|came back)": (r"\1",),
    r"their delay": ("their latency",),
    r"([\w.]+)/([\w./]+)": (r"\1", r"\2"),  # the settings whose values name the rows
    r"not tested or not done": ("not tested", "not done"),
}
"""The patterns of titles that have a variable part, each with the titles that explain it."""


def find(title: str) -> list[Term]:
    """The glossary's entries and the columns with this title. A metric of outages is followed by how these differ."""
    entries = _entries(title.strip())
    if any(entry.name in OUTAGE_NAMES for entry in entries):
        entries.append(Term("term", "outages", OUTAGES.partition("\n")[0], OUTAGES))
    return entries


def _entries(title: str) -> list[Term]:
    title = SYNONYMS.get(title, title)
    entries = glossary.find(title)
    name = glossary.named(title).lower()
    if name in COLUMNS:
        entries = entries or glossary.find(name.removesuffix("s"))  # `seeds` is also the plural of a term
        entries.append(Term("column", name, COLUMNS[name], COLUMNS[name]))
    if entries:
        return entries
    for pattern, parts in COMPOSED_TITLES.items():
        if match := re.fullmatch(pattern, title):
            return [entry for part in parts for entry in _entries(match.expand(part))]
    return []
