"""Turns a key's row into two sentences for `explain`: what the key is for, then its section, values and default."""

import re
from collections import defaultdict
from collections.abc import Mapping, Sequence

from splitbrain.experiments.views.reference.glossary import SettingRow

MAX_SECTIONS = 6  # the maximum number of sections listed in a key's explanation


def sentences(name: str, rows: Mapping[str, SettingRow]) -> str:
    """Explain one meaning of a key.

    Args:
        rows: section -> the key's row there; all have the same purpose.
    """
    purpose = next(iter(rows.values())).purpose
    values = " or ".join(dict.fromkeys(map(_values, rows.values())))
    return f"`{name}`: {purpose}. It belongs to {listed(list(rows))} and takes {values}; {_default(rows)}."


def _values(row: SettingRow) -> str:
    """The allowed values. The keys of a mapping are left out: a table of them follows."""
    allowed = re.sub(r"(?<!such as )(?<!: )\{[^{}]*\}", "a mapping", row.what)
    allowed = allowed.replace("list of a mapping", "list of mappings")
    allowed = re.sub(r"list of a (text|string)", "list of strings", allowed)
    return allowed.replace(" or ", ", ", allowed.count(" or ") - 1)


def _default(rows: Mapping[str, SettingRow]) -> str:
    by_default: dict[str, list[str]] = defaultdict(list)
    for section, row in rows.items():
        by_default[row.default].append(section)
    if len(by_default) > 1:
        return "the default is " + ", ".join(
            f"{'not set' if default == 'required' else default} ({listed(sections, 2)})"
            for default, sections in by_default.items()
        )
    (default,) = by_default
    if default.startswith("{") and len(default) > 40:
        return "each of its keys has a default"
    return {"required": "it is required", "none": "by default it is not set"}.get(default, f"the default is {default}")


def listed(places: Sequence[str], most: int = MAX_SECTIONS) -> str:
    """Join the sections where a key is allowed, abbreviating after the first `most`."""
    more = f" and {len(places) - most} more" if len(places) > most else ""
    return f"{', '.join(places[:most])}{more}"
