"""The style of an order in rounds: the probabilities of its choices, drawn for each order as in `style.py`."""

from random import Random
from typing import NamedTuple

from splitbrain.experiments.tools.search.orders.style import Theme, draw_fields


class RoundStyle(NamedTuple):
    """Probabilities, unless a comment says otherwise. A *stage* is a rare kind of step, once for each server."""

    # when a round ends
    stages: float  # the most stages after which it may
    timers: float  # the timers per server after which it does, if no stage comes
    awaits_timeout: float  # that stages count only from a time-out on, if the leader is cut off
    at_election: float  # that it ends about when a server becomes leader
    long: float  # that it outlasts replies, so that slow failure detectors act

    # its partition
    heal: float  # that there is none after a round that had one
    recover: float  # the same, after a round without progress
    bare_quorum: float  # that the minority is as large as possible, and not one server
    pause: float  # that the minority takes no steps
    one_way: float
    adds: float  # that the cuts of the last round stay
    spares_hub: bool  # whether a server with timers of its own, such as a coordinator, stays in the majority

    # its beginning
    last_requests: float  # that the leader has just got requests
    escape: float  # that a message in flight still passes a new cut
    flush: float  # that messages arrive which have waited at the old cuts
    first_request: float  # that a server of the old minority gets a request before them
    restart: float
    hurry: float  # that the longest timer of a server fires at once

    # its course
    tries: float  # that requests follow stages until they are answered
    request: float  # of another request in place of a timer
    reads: float  # that the request after a write is a read
    shuffle: float  # that the next message is any
    jump: float  # that the next timer is any that may fire
    lost_type: float  # that the messages of a type don't reach some servers
    duplicate: float  # that the message of a stage arrives again
    at_stage: float  # of a single fault after a stage
    unsynced: float  # that a server restarts after a stage in which it has sent something before its sync


CHOICES: Theme = {
    "stages": (8, 15, 25),
    "timers": (3, 4.5, 7),
    "awaits_timeout": (0.2, 0.6, 0.8),
    "at_election": (0.1, 0.4),
    "long": (0, 0.15, 0.4),
    "heal": (0, 0, 0.3),
    "recover": (0.3, 0.7),
    "bare_quorum": (0.3, 1, 1),
    "pause": (0.5, 0.8, 0.95),
    "one_way": (0, 0, 0.3),
    "adds": (0, 0, 0.3),
    "spares_hub": (False, True),
    "last_requests": (0.3, 0.7),
    "escape": (0, 0.3, 0.6),
    "flush": (0.1, 0.5, 0.9),
    "first_request": (0, 0.5),
    "restart": (0, 0.1, 0.3),
    "hurry": (0, 0.3, 0.6),
    "tries": (0.3, 1, 1),
    "request": (0, 0.05),
    "reads": (0, 0.5, 0.8),
    "shuffle": (0, 0.5),
    "jump": (0, 0, 0.05, 0.3),
    "lost_type": (0, 0, 0, 0.15),
    "duplicate": (0, 0, 0.15),
    "at_stage": (0, 0, 0.03, 0.1),
    "unsynced": (0, 0.1, 0.4),
}


def draw_round_style(rng: Random) -> RoundStyle:
    return RoundStyle(**draw_fields(CHOICES, rng))
