"""Compact lists of nodes: n2..n5 instead of n2,n3,n4,n5."""

import re
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from splitbrain.cluster.topology import Topology

LISTED = re.compile(r"\b([a-z]+)\d+(?:,\1\d+){2,}\b")
FEWEST = 3  # the fewest consecutive nodes that are written as a range
MOST_PARTS, FIRST_PARTS = 8, 3  # a list with more names and ranges shows only its first
MOST_IN_FULL = 9  # nodes that are easy to read
_NAME = re.compile(r"(.*?)(\d+)")
_NAMES = re.compile(rf"(?<![\w.-])[a-z][\w-]*\d(?:,[a-z][\w-]*\d){{{MOST_IN_FULL},}}\b")


def short_list(names: Sequence[str], separator: str = ",") -> str:
    """Nodes for a reader: "n1..n100", or "n1,n4,n7 and 97 more" if they are scattered."""
    parts = _parts(names)
    shown = parts if len(parts) <= MOST_PARTS else parts[:FIRST_PARTS]
    more = len(names) - sum(map(len, shown))
    return separator.join(map(_written, shown)) + f" and {more:,} more" * bool(more)


def listed_nodes(nodes: Iterable[int], topology: Topology) -> str:
    """Like `Topology.names`, but many nodes are a `short_list`."""
    ids = sorted(nodes)
    return short_list(list(map(topology.name, ids))) if len(ids) > MOST_IN_FULL else topology.names(ids)


def short_lists(text: str) -> str:
    """A fault's stored detail, or a note that quotes it, with each long list as `short_list` writes it.

    Digests cover the details, so they keep all names. It is not for errors or verdicts, which quote users' text.
    """
    return _NAMES.sub(lambda match: short_list(match[0].split(",")), text)


def with_ranges(text: str) -> str:
    """A text with ranges in all lists, and no node left out: "n1 | n2,n3,n4,n6" becomes "n1 | n2..n4,n6"."""
    return LISTED.sub(lambda match: ",".join(map(_written, _parts(match[0].split(",")))), text)


def _parts(names: Sequence[str]) -> list[list[str]]:
    """The names in their order, as ranges and single nodes."""
    runs: list[list[str]] = []
    successor = None
    for name in names:
        if name != successor:
            runs.append([])
        runs[-1].append(name)
        successor = f"{match[1]}{int(match[2]) + 1}" if (match := _NAME.fullmatch(name)) else None
    return [part for run in runs for part in ([run] if len(run) >= FEWEST else [[name] for name in run])]


def _written(part: Sequence[str]) -> str:
    return f"{part[0]}..{part[-1]}" if part[1:] else part[0]
