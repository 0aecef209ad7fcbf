"""Processes that start before they are needed."""

from collections.abc import Iterator
from itertools import count

from splitbrain.cluster.live.coordination.spares import Spares


def counted() -> Spares:
    """Spares whose processes are numbers, counted over all Ray nodes."""
    numbers: Iterator[int] = count()
    return Spares(lambda ray_node: (ray_node, next(numbers)))


def test_the_first_one_that_started_there_is_taken() -> None:
    spares = counted()
    for ray_node in ("a", "b", "a"):
        spares.add(ray_node)
    assert [spares.take("a"), spares.take("a"), spares.take("b")] == [("a", 0), ("a", 2), ("b", 1)]


def test_where_none_is_left_one_starts() -> None:
    spares = counted()
    spares.add("a")
    assert spares.take("b") == ("b", 1)
    assert (spares.take_all(), spares.take_all()) == ([("a", 0)], [])
