"""A primary's state: the progress of its standbys, and the requests that wait for them."""

from collections.abc import Iterable

from splitbrain.actors.flow import Promise
from splitbrain.actors.message import NodeId


class Standby:
    """One standby, as its primary sees it."""

    def __init__(self, position: int) -> None:
        self.attempt = 0  # how often shipping was restarted
        self.began = position  # the position of the last restart
        self.shipped = position  # entries up to here have been sent
        self.confirmed_sent = -1  # the confirmed position last sent to it
        self.saved = 0  # it has saved the log up to here
        self.knows = 0  # the confirmed position that it has acknowledged
        self.seen = (-1, -1)  # `saved` and `knows` at the primary's last check

    def ship_from(self, position: int) -> None:
        """Restart shipping from a position, because the standby can't continue from the last one."""
        self.attempt += 1
        self.began = self.shipped = position
        self.confirmed_sent = -1

    def ship_again(self) -> None:
        """Resend what it has not acknowledged. A slow answer to the first transmission still counts."""
        self.began = self.shipped = self.saved or self.began


class Leading:
    """The state of a primary during its term."""

    def __init__(self, began: int, standbys: Iterable[NodeId]) -> None:
        self.began = began  # the log's end before its own first entry
        self.until_ns = 0  # when its lease expires
        self.standbys = {node: Standby(began) for node in standbys}
        self.waiting: list[tuple[int, Promise]] = []  # (position, a promise that ends when it is confirmed)

    def position_of(self, copies: int, own: int) -> int:
        """The highest position that `copies` servers have saved, counting the primary.

        Args:
            own: the end of the primary's log.
        """
        return sorted((own, *(standby.saved for standby in self.standbys.values())), reverse=True)[copies - 1]

    def release(self, confirmed: int) -> None:
        """End the promises whose position is confirmed by now."""
        ready = [promise for position, promise in self.waiting if position <= confirmed]
        self.waiting = [(position, promise) for position, promise in self.waiting if position > confirmed]
        for promise in ready:
            promise.end()
