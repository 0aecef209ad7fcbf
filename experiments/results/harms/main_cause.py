"""Tells which causes of requests are the same but for the servers that they name."""

from collections.abc import Hashable, Mapping

from msgspec.structs import replace

from splitbrain.experiments.results.store.harms import Cause


def requests_with(cause: Cause, counts: Mapping[Cause, int]) -> int:
    """How many requests have a cause, whichever servers they name."""
    return sum(count for other, count in counts.items() if without_names(other) == without_names(cause))


def without_names(cause: Cause) -> Hashable:
    """A key that is equal for causes that differ only in the servers that they name."""
    return replace(cause, servers=(), stalled_leaders=()), bool(cause.stalled_leaders)
