"""Turns a key's row into two sentences for `explain`: what the key is for, then its place, values and default."""

import re
from collections import defaultdict
from collections.abc import Mapping, Sequence

from splitbrain.experiments.reference.glossary import SettingRow

PLACES = 6  # the most places listed in a key's explanation


def sentences(name: str, rows: Mapping[str, SettingRow]) -> str:
    """One meaning of a key.

    Args:
        rows: place -> the key's row there; all have the same purpose.
    """
    purpose = next(iter(rows.values())).purpose
    values = " or ".join(dict.fromkeys(map(_values, rows.values())))
    return f"`{name}`: {purpose}. It belongs to {listed(list(rows))} and takes {values}; {_default(rows)}."


def _values(row: SettingRow) -> str:
    """The allowed values. The keys of a mapping are left out: a table of them follows."""
    what = re.sub(r"(?<!such as )\{[^{}]*\}", "a mapping", row.what)
    what = what.replace("list of a mapping", "list of mappings").replace("list of a text", "list of texts")
    return what.replace(" or ", ", ", what.count(" or ") - 1) if " or " in what else what


def _default(rows: Mapping[str, SettingRow]) -> str:
    places: dict[str, list[str]] = defaultdict(list)
    for place, row in rows.items():
        places[row.default].append(place)
    if len(places) > 1:
        return "the default is " + ", ".join(
            f"{'not set' if default == 'required' else default} ({listed(those, 2)})"
            for default, those in places.items()
        )
    (default,) = places
    if default.startswith("{") and len(default) > 40:
        return "each of its keys has a default"
    return {"required": "it is required", "none": "by default it is not set"}.get(default, f"the default is {default}")


def listed(places: Sequence[str], most: int = PLACES) -> str:
    """The places where a key is allowed; only the first few if there are many."""
    more = f" and {len(places) - most} more" if len(places) > most else ""
    return f"{', '.join(places[:most])}{more}"
