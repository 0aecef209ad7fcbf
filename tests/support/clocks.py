"""Stories of nodes whose wall clocks do anything, and the events that could have led to each event."""

from typing import Any, NamedTuple

from hypothesis import strategies as st
from support.fabrics.fake_node import FakeNode

NODES = 3


class Move(NamedTuple):
    """A node's wall clock shows a time, then something happens there, or a message of an earlier event arrives."""

    node: int
    time_ns: int
    heard: int | None  # the place of that event in the story, modulo its length so far


STORIES = st.lists(
    st.builds(Move, st.integers(0, NODES - 1), st.integers(1, 12), st.none() | st.integers(0, 40)), max_size=40
)


class Happened(NamedTuple):
    """An event, the wall clock there, and the places of all events that could have led to it."""

    stamp: Any
    time_ns: int
    causes: frozenset[int]


def told(story: list[Move], make_clock: Any) -> list[Happened]:
    """Play a story with a clock on each node."""
    nodes = [FakeNode(node) for node in range(NODES)]
    clocks = [make_clock(node) for node in nodes]
    last: list[frozenset[int]] = [frozenset()] * NODES
    events: list[Happened] = []
    for place, move in enumerate(story):
        nodes[move.node].clock_ns = move.time_ns
        causes = last[move.node]
        if move.heard is None or not events:
            stamp = clocks[move.node].tick()
        else:
            sent = move.heard % len(events)
            stamp = clocks[move.node].receive(tuple(events[sent].stamp))
            causes |= events[sent].causes | {sent}
        events.append(Happened(stamp, move.time_ns, causes))
        last[move.node] = causes | {place}
    return events
