"""The style of an order in bursts: the probabilities of its choices, drawn for each order as in `style.py`."""

from random import Random
from typing import NamedTuple

from splitbrain.experiments.tools.search.orders.style import Theme, draw_fields


class BurstStyle(NamedTuple):
    """Probabilities, unless a comment says otherwise."""

    # which chain a burst advances
    bursts: int  # how many
    requests: int  # how many begin with a request, before any begins with a timer
    resume: float  # that it is an earlier chain
    request: float  # that a new one begins with a request
    reads: float  # that the request after a write is a read
    ticks: bool  # whether timers go on firing while they send the same type of message, such as a heartbeat

    # which of its messages arrive
    any_size: float  # that the group is no bare quorum
    regroup: float  # that the second phase has another group
    partial: float  # that only some messages of the last hop arrive
    announces: bool  # whether announcements arrive
    retires: bool  # whether a server that has made one takes no further part

    # other faults
    stale: float  # that the answers to a server's earlier chains arrive first
    duplicate: float  # that a message stays in its chain when it has arrived
    restart: float  # after a burst

    ends_with_reads: bool


CHOICES: Theme = {
    "bursts": (8, 16, 28),
    "requests": (1, 2, 3, 3, 4),
    "resume": (0.1, 0.3, 0.45),
    "request": (0, 0.1, 0.4, 0.9),
    "reads": (0, 0, 0.5),
    "ticks": (False, False, True),
    "any_size": (0, 0.3),
    "regroup": (0, 0.4),
    "partial": (0, 0.5),
    "announces": (False, False, True),
    "retires": (False, True, True, True),
    "stale": (0, 0.5),
    "duplicate": (0, 0, 0.3),
    "restart": (0, 0, 0.15, 0.4),
    "ends_with_reads": (False, True),
}


def draw_burst_style(rng: Random) -> BurstStyle:
    return BurstStyle(**draw_fields(CHOICES, rng))
