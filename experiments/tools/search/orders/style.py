"""The style of a random walk: the probabilities of its choices.

A bug needs a few faults at the right steps, and nothing else in the way. So a style has one theme for the network and
one further kind of fault, and all others are off (Groce and others, "Swarm testing", ISSTA 2012).
"""

from random import Random
from typing import Any, NamedTuple


class Style(NamedTuple):
    """Probabilities, unless a comment says otherwise. A *trigger* is a request, a timer, a wait or a late message."""

    # triggers: their weights, where a timer has 1, and their targets
    request: float = 1.0
    late: float = 0.0
    wait: float = 0.0
    overlap: float = 0.0  # of a trigger while messages are ready
    pair: float = 0.0  # that a request or a timer comes with a second one
    jump: float = 0.0  # that the timer is any that may fire, and not the earliest of all
    focus: float = 0.5  # that a request goes to the server that was active last
    reads: float = 0.3  # that the request after a write is a read
    retries: bool = False  # whether clients get all redirects and their timers are chosen, so that they retry

    # the order of messages
    shuffle: float = 0.0  # that the next message is any
    newest_first: bool = False  # whether it otherwise is the newest, and not the oldest
    suspend: float = 0.0  # that some or all messages of a broadcast are held
    slow_types: float = 0.0  # that messages of a type are often held

    # partitions
    partition: float = 0.0  # of a new one before a trigger
    heal: float = 0.0  # that it cuts nobody off
    has_bridge: bool = False  # whether one server reaches both sides, and so is where their quorums meet
    aim: float = 0.5  # that it cuts off the server that was active last
    far: float = 0.0  # that a trigger may act on the minority
    swap: float = 0.0  # that the trigger's server then changes sides with one of the majority

    # other faults
    restart: float = 0.0  # of a restart before a trigger
    restart_answered: float = 0.0  # that a server restarts when it has answered another; only a bridge, if any
    slow_sync: float = 0.0  # that a sync does not end at once, but in place of a later trigger
    duplicate: float = 0.0  # that a message of a chosen type arrives twice
    stale: float = 0.0  # that an older message of a chosen type arrives in place of a new one
    repeat: float = 0.0  # that an old request arrives again before a trigger
    echo: float = 0.0  # that a broadcast is answered by old answers to its type
    reacts: float = 0.0  # that a kind of step is followed by a fault

    # the budget of faults that prevent progress, in faults
    per_reply: float = 1.0
    per_turn: float = 0.05


Theme = dict[str, tuple[float, ...]]
"""The values to draw from, by field of `Style`."""

COMMON: Theme = {
    "request": (0.5, 1, 2),
    "late": (0, 0.25, 0.75),
    "wait": (0, 0, 0.1),
    "jump": (0, 0.1, 0.3),
    "focus": (0, 0.5, 0.9),
    "reads": (0, 0.4, 0.9),
    "retries": (True, *[False] * 7),
    "shuffle": (0, 0.2, 0.7),
    "newest_first": (False, True),
    "per_reply": (1, 1, 3),
    "per_turn": (0.03, 0.06, 0.2),
}
RACES: Theme = {
    "overlap": (0, 0.05, 0.12),
    "pair": (0.5, 0.9),
    "late": (0.4, 1),
    "jump": (0.1, 0.5),
    "focus": (0, 0, 0.6),
    "suspend": (0, 0.2, 0.5),
    "slow_types": (0, 1),
    "per_turn": (0.1, 0.3, 1),
}
BARE_QUORUMS: Theme = {
    "overlap": (0, 0, 0.03),
    "pair": (0, 0, 0.3),
    "suspend": (0.2, 0.5),
    "partition": (0.2, 0.5, 0.9),
    "heal": (0.1, 0.3),
    "aim": (0.3, 0.8),
    "far": (0.3, 0.7),
    "swap": (0.3, 0.9),
}
BRIDGE: Theme = RACES | {"has_bridge": (True,), "partition": (0.03, 0.2), "far": (1,), "slow_types": (0,)}
NETWORKS = (RACES, BRIDGE, BARE_QUORUMS, BARE_QUORUMS)

FAULTS: tuple[Theme, ...] = (
    {},
    {"restart": (0.1, 0.4), "restart_answered": (0, 0.2)},
    {"restart": (0, 0.2), "restart_answered": (0.5, 1)},
    {"restart_answered": (1,)},
    {"duplicate": (0, 0.9), "stale": (0, 0.4), "echo": (0.3, 0.7)},
    {"duplicate": (0, 0.9), "stale": (0.2, 0.6), "repeat": (0, 0.15, 0.4)},
    {"reacts": (0.15, 0.3)},
    {"reacts": (0.15, 0.3)},
)
SLOW_DISKS: Theme = {"restart": (0.02, 0.2), "slow_sync": (0.3, 0.8), "duplicate": (0, 0.9), "pair": (0, 0.5)}
ANY_TIMER: Theme = {"jump": (0.1, 0.5, 1)}

CALM = Style(focus=0.3, reads=1.0)
"""No faults, and mostly reads: so that clients see what the faults have left behind."""


def draw_fields(theme: Theme, rng: Random) -> dict[str, Any]:
    return {name: rng.choice(values) for name, values in theme.items()}


def draw_style(rng: Random, *, sends_unsaved: bool, any_timer: bool) -> Style:
    """A random style. A slow disk is only a delay, unless the system sends messages before its saves are durable."""
    faults = (*FAULTS, SLOW_DISKS, SLOW_DISKS) if sends_unsaved else FAULTS
    choices = COMMON | rng.choice(NETWORKS) | rng.choice(faults) | (ANY_TIMER if any_timer else {})
    return Style(**draw_fields(choices, rng))
