"""The messages between a primary and its standbys."""

from splitbrain.actors.message import Message
from splitbrain.actors.services.replicas.write_ahead_log import Entry


class Shipped(Message, frozen=True):
    """The entries after a position, at which the primary's log has an entry of `last_term`."""

    term: int
    attempt: int  # how often the primary has restarted shipping from an earlier position
    after: int
    last_term: int
    entries: tuple[Entry, ...]
    confirmed: int  # the log is confirmed up to this position


class Saved(Message, frozen=True):
    """The standby has the primary's log up to this position on its disk."""

    term: int
    position: int
    confirmed: int  # it knows the log to be confirmed up to this position


class Lacking(Message, frozen=True):
    """The standby can't append the shipped entries: its log agrees with the primary's at most up to this position."""

    term: int
    attempt: int
    position: int
    last_term: int  # of its entry there
