"""The metadata of a mutant."""

from typing import NamedTuple


class Fact(NamedTuple):
    """The property that a mutant breaks, the source of its bug, and whether hunts find it."""

    breaks: str  # the broken property, by its name in the literature
    source: str  # where the mistake was made or described
    number: int | None = None  # in the zoo's list; None: it is only in a protocol's own list
    hunted: bool = True  # False: no general hunt is known to find it; it has its own test
