"""Isolation levels: the anomalies that each forbids, and the implications between them.

Names and implications are those of Adya (1999), Bailis and others (VLDB 2014), Cerone and others (CONCUR 2015) and
Daudjee and Salem (VLDB 2006), under the names that Elle gives them.
"""

from collections.abc import Collection, Iterable
from difflib import get_close_matches
from functools import cache
from typing import NamedTuple

from splitbrain.experiments.measure.checkers.linearizable.models import UnusableModel

CYCLES = ("G0", "G1c", "G-single", "G-nonadjacent", "G2-item", "G2")
"""Kinds of cycles, most severe first. Each also has a `-process` and a `-realtime` form."""
SUFFIXES = ("", "-process", "-realtime")


class Level(NamedTuple):
    """An isolation level."""

    above: tuple[str, ...]  # weaker levels, whose anomalies it forbids as well
    forbids: tuple[str, ...]
    meaning: str


LEVELS: dict[str, Level] = {
    "read-uncommitted": Level(
        (),
        ("G0", "duplicate-elements", "cyclic-versions", "own-write-unseen", "unwritten-read"),
        "writes are not interleaved",
    ),
    "read-committed": Level(
        ("read-uncommitted",),
        ("G1a", "G1b", "G1c", "dirty-update", "incompatible-order"),
        "no aborted or intermediate value is read",
    ),
    "monotonic-atomic-view": Level(("read-committed",), ("OTV",), "once an effect of a transaction is seen, all are"),
    "monotonic-view": Level(("read-committed",), (), "what was seen does not vanish"),
    "monotonic-snapshot-read": Level(("read-committed",), (), "each read sees a snapshot no older than the one before"),
    "read-atomic": Level(
        ("monotonic-atomic-view",),
        ("internal", "future-read", "fractured-read"),
        "all effects of a transaction are seen, or none",
    ),
    "cursor-stability": Level(
        ("read-committed",), ("lost-update",), "no transaction overwrites a value that it has not seen"
    ),
    "ROLA": Level(("read-atomic",), ("lost-update", "conflict-missed"), "read atomic, without lost updates"),
    "causal-cerone": Level(("read-atomic",), ("cause-missed",), "an effect is seen only with its causes"),
    "prefix": Level(("causal-cerone",), ("long-fork",), "all see the same transactions first"),
    "consistent-view": Level(
        ("cursor-stability", "monotonic-view"), ("G-single", "predicate-many-preceders"), "reads fit together"
    ),
    # It forbids G-single: an earlier writer is visible to a transaction, and so is all that this writer saw.
    "parallel-snapshot-isolation": Level(
        ("causal-cerone", "ROLA", "consistent-view"), (), "snapshots whose order differs by place"
    ),
    "forward-consistent-view": Level(("consistent-view",), (), "reads fit together, and may be newer than the start"),
    "update-serializable": Level(("forward-consistent-view",), (), "transactions that write have an order"),
    "snapshot-isolation": Level(
        (
            "forward-consistent-view",
            "monotonic-atomic-view",
            "monotonic-snapshot-read",
            "parallel-snapshot-isolation",
            "prefix",
        ),
        ("G-nonadjacent", "predicate-G-nonadjacent"),
        "all reads see one moment, and of two writers of a key one aborts",
    ),
    "repeatable-read": Level(
        ("cursor-stability", "monotonic-atomic-view"), ("G2-item",), "what was read does not change until the end"
    ),
    "serializable": Level(
        ("repeatable-read", "snapshot-isolation", "update-serializable"),
        ("G2",),
        "as if one transaction ran after another",
    ),
    "strong-session-read-uncommitted": Level(("read-uncommitted",), ("G0-process",), "and in each session's order"),
    "strong-session-read-committed": Level(
        ("read-committed", "strong-session-read-uncommitted"), ("G1c-process",), "and in each session's order"
    ),
    "causal": Level(
        ("causal-cerone", "strong-session-read-committed"),
        ("cause-missed-process",),
        "an effect is seen only with its causes, and a session's earlier transactions are causes",
    ),
    "strong-session-snapshot-isolation": Level(
        ("snapshot-isolation", "causal"),
        ("G-nonadjacent-process",),
        "snapshots that hold what the session had seen and written",
    ),
    "strong-session-serializable": Level(
        ("serializable", "strong-session-snapshot-isolation"),
        ("G2-process",),
        "serializable, in each session's order",
    ),
    "strong-read-uncommitted": Level(("strong-session-read-uncommitted",), ("G0-realtime",), "and in real time"),
    "strong-read-committed": Level(
        ("strong-session-read-committed", "strong-read-uncommitted"), ("G1c-realtime",), "and in real time"
    ),
    "strong-snapshot-isolation": Level(
        ("strong-session-snapshot-isolation", "strong-read-committed"),
        ("G-nonadjacent-realtime",),
        "snapshots that hold all that had ended",
    ),
    "strict-serializable": Level(
        ("strong-session-serializable", "strong-snapshot-isolation"),
        ("G2-realtime",),
        "serializable, in the order of real time",
    ),
}
"""Level -> what it adds to the weaker levels. A level is listed after all levels that it implies."""

MAIN_LEVELS = (
    "read-uncommitted",
    "read-committed",
    "consistent-view",
    "parallel-snapshot-isolation",
    "repeatable-read",
    "snapshot-isolation",
    "serializable",
    "strong-session-snapshot-isolation",
    "strong-session-serializable",
    "strong-snapshot-isolation",
    "strict-serializable",
)
"""The levels that every verdict decides, by the absence of their anomalies."""

BY_CYCLES = (
    "strong-session-read-uncommitted",
    "strong-session-read-committed",
    "strong-read-uncommitted",
    "strong-read-committed",
)
"""Levels that are decided like MAIN_LEVELS, but are listed as satisfied only in a verdict on that level."""

OF_SINGLE_OBJECTS = {
    "linearizable": "strict-serializable",
    "sequential": "strong-session-serializable",
    **dict.fromkeys(
        ("PRAM", "monotonic-reads", "monotonic-writes", "read-your-writes", "writes-follow-reads"), "causal"
    ),
}
"""Elle's single-object models -> the weakest level that implies each. No transactional anomaly rules them out."""

OTHER_NAMES = {
    "PL-1": "read-uncommitted",
    "PL-2": "read-committed",
    "PL-CS": "cursor-stability",
    "PL-2L": "monotonic-view",
    "PL-MSR": "monotonic-snapshot-read",
    "PL-2+": "consistent-view",
    "PL-FCV": "forward-consistent-view",
    "PL-3U": "update-serializable",
    "PL-SI": "snapshot-isolation",
    "PL-2.99": "repeatable-read",
    "PL-3": "serializable",
    "conflict-serializable": "serializable",
    "view-serializable": "serializable",
    "1SR": "serializable",
    "session-serializable": "strong-session-serializable",
    "update-atomic": "ROLA",
    "PL-SS": "strict-serializable",
    "strong-serializable": "strict-serializable",
    "strong-session-PL-1": "strong-session-read-uncommitted",
    "strong-session-PL-2": "strong-session-read-committed",
    "strong-PL-1": "strong-read-uncommitted",
    "strong-PL-2": "strong-read-committed",
}
DEFAULT = "strict-serializable"


def level_named(name: str) -> str:
    """The canonical name of a level, given any spelling or alias. Raises UnusableModel for an unknown name."""
    plain = name.strip().removeprefix(":").replace("_", "-").replace(" ", "-").lower()
    names = {known.lower(): known for known in (*LEVELS, *OTHER_NAMES, *OF_SINGLE_OBJECTS)}
    if plain not in names:
        near = get_close_matches(plain, names, 1, cutoff=0.5)
        hint = f"did you mean {names[near[0]]!r}?" if near else f"there are {', '.join(LEVELS)}"
        raise UnusableModel(f"there is no level {name!r}; {hint}")
    matched = names[plain]
    return OTHER_NAMES.get(matched, matched)


ALSO = {
    "lost-update": ("G2-item", "G2"),
    "future-read": ("G1c",),
    "P1": ("G1a",),
    "P2": ("internal", "G-single", "G2-item", "G2"),
    "P3": ("predicate-many-preceders", "G2"),
    "predicate-many-preceders": ("G2",),
    "predicate-G-nonadjacent": ("predicate-G2", "G2"),
    "predicate-G2": ("G2",),
}
"""Anomalies other than plain cycles -> the anomalies and cycles that they imply."""


def implied(anomaly: str) -> set[str]:
    """An anomaly and all that it implies: less severe cycles, and forms with process or real-time edges."""
    kind = next((kind for kind in CYCLES if anomaly in {kind + suffix for suffix in SUFFIXES}), None)
    if kind is None:
        return {anomaly, *ALSO.get(anomaly, ())}
    kinds = CYCLES[:2] if kind == "G0" else (kind,) if kind == "G1c" else CYCLES[CYCLES.index(kind) :]
    suffixes = SUFFIXES[SUFFIXES.index(anomaly.removeprefix(kind)) :]
    return {weaker_kind + suffix for weaker_kind in kinds for suffix in suffixes}


def broken_by(anomalies: Iterable[str]) -> set[str]:
    """The levels that these anomalies violate."""
    present = {kind for anomaly in anomalies for kind in implied(anomaly)}
    broken: set[str] = set()
    for name, level in LEVELS.items():  # weaker ones come first
        if not present.isdisjoint(level.forbids) or not broken.isdisjoint(level.above):
            broken.add(name)
    return broken


def weaker(level: str) -> set[str]:
    """All levels that `level` implies, excluding itself."""
    return set(_weaker(level))


@cache  # many paths lead to the same level
def _weaker(level: str) -> frozenset[str]:
    above = LEVELS[level].above
    return frozenset(above).union(*map(_weaker, above))


def certain(kept: Collection[str]) -> set[str]:
    """The given levels and all levels that they imply."""
    return {*kept, *(weaker_level for level in kept for weaker_level in weaker(level))}


def strongest(levels: Collection[str]) -> list[str]:
    """The maximal elements of `levels`: those that no other implies."""
    covered = {weaker_level for level in levels for weaker_level in weaker(level)}
    return [name for name in LEVELS if name in levels and name not in covered]


def weakest(levels: Collection[str]) -> list[str]:
    """The minimal elements of `levels`: those that imply no other."""
    return [name for name in LEVELS if name in levels and weaker(name).isdisjoint(levels)]
