"""The isolation levels, each defined by what its reads see and what they lock."""

from typing import Literal, NamedTuple, TypeAlias

Level: TypeAlias = Literal[
    "read-uncommitted", "read-committed", "repeatable-read", "snapshot", "serializable", "two-phase-locking"
]


class Rules(NamedTuple):
    """The read rules of a level. At every level a transaction locks what it writes until it ends."""

    sees: Literal[
        "written", "committed", "snapshot"
    ]  # the latest write; the latest commit; commits before its first step
    locks_items: bool = False  # whether a read locks its key, until the end
    locks_ranges: bool = False  # whether a range read locks its whole range, including absent keys
    tracked: bool = False  # whether antidependencies are tracked, so that a dangerous structure aborts


LEVELS: dict[str, Rules] = {
    "read-uncommitted": Rules("written"),
    "read-committed": Rules("committed"),
    "repeatable-read": Rules("committed", locks_items=True),
    "snapshot": Rules("snapshot"),
    "serializable": Rules("snapshot", tracked=True),
    "two-phase-locking": Rules("committed", locks_items=True, locks_ranges=True),
}
