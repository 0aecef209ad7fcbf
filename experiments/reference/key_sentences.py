"""Turns a key's row into two sentences for `explain`: what the key is for, then its place, values and default.

A purpose is written for a table, beside the key's name, so it is often no sentence. Its first word shows what it lacks.
"""

import re
from collections import defaultdict
from collections.abc import Mapping, Sequence

from splitbrain.experiments.reference.glossary import SettingRow

PLACES = 6  # the most places listed in a key's explanation

IMPERATIVE = re.compile(r"(ask|crash|cut|do|drop|emit|find|give|heal|hit|inject|keep|run|split|stop) ")
CONTINUES_THE_NAME = re.compile(r"(after|before|between|for|from|in|of|on|that|to|until|with|without) (?!how|which)")
LACKS_AN_ARTICLE = re.compile(r"(CPU time|error|largest|limit|most|number|round trip|silence|time) ")
CLAUSE = re.compile(r"(a|each|one|without) [^;:]*(?<!that )\b(is|are|counts|gets|reaches|sends)\b")
PLURAL = re.compile(r"(?!times|its)(in-sync |other )?[a-z]+s\b")
CONDITION = re.compile(r"(with [^:,;]+|on Ray|of `[^:]+`)[:,] (.+)")


def sentences(name: str, rows: Mapping[str, SettingRow]) -> str:
    """One meaning of a key.

    Args:
        rows: place -> the key's row there; all have the same purpose.
    """
    row = next(iter(rows.values()))
    purpose = _purpose(name, row.purpose, row.what)
    values = " or ".join(dict.fromkeys(map(_values, rows.values())))
    usage = f"It belongs to {listed(list(rows))} and takes {values}; {_default(rows)}."
    return f"{purpose[0].upper()}{purpose[1:]}. {usage}"


def _purpose(name: str, purpose: str, values: str) -> str:
    if found := CONDITION.fullmatch(purpose):
        return f"{found[1]}, {_purpose(name, found[2], values)}"
    value, _, effect = purpose.partition(": ")
    if effect and value in (*values.split(" or "), "true", "false"):
        return f"with `{name}: {value}`, {effect}"
    if IMPERATIVE.match(purpose):
        return f"use `{name}` to {purpose}"
    if CLAUSE.match(purpose):
        return f"with `{name}`, {purpose}"
    if values == "a whole number" and PLURAL.match(purpose):
        return f"`{name}` specifies the number of {purpose}"
    if CONTINUES_THE_NAME.match(purpose):
        return f"`{name}` specifies the {_noun(name, purpose, values)} {purpose}"
    return f"`{name}` specifies {'the ' if LACKS_AN_ARTICLE.match(purpose) else ''}{purpose}"


def _noun(name: str, purpose: str, values: str) -> str:
    """The subject that a purpose such as "of the log" leaves out."""
    if values.startswith("a share"):
        return "share"
    if values.startswith("a time") and not purpose.startswith("of "):
        return "time"
    return f"{'number of ' if values == 'a whole number' else ''}{name.replace('_', ' ')}"


def _values(row: SettingRow) -> str:
    """The allowed values. The keys of a mapping are left out: a table of them follows."""
    return (
        re.sub(r"(?<!such as )\{[^{}]*\}", "a mapping", row.what)
        .replace("list of a mapping", "list of mappings")
        .replace("list of a text", "list of texts")
    )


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
