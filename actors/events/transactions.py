"""Events of a transactional store's clients, besides their operations."""

from splitbrain.actors.message import Event


class TriedAgain(Event, frozen=True):
    """A client process retries a transaction that the store has aborted."""

    process: int
    attempt: int  # 2 for the first retry
