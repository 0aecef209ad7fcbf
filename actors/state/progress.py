"""A leader's record of one follower, with flow control for the messages in flight to it.

Three states, as in etcd's Raft: *probing* (it is unknown where the logs agree: one message at a time), *replicating*
(the leader sends without waiting, up to a window), and *sending a snapshot* (the next entries are compacted).
"""

from dataclasses import dataclass, field

from splitbrain.actors.state.snapshot import Snapshot


@dataclass(slots=True)
class Progress:
    """The state of one follower's log, as far as its leader knows it."""

    next: int  # the first entry to send
    match: int = 0  # the log is known to agree up to here
    probing: bool = False  # one message at a time, until the follower accepts one
    snapshot: Snapshot | None = None  # the snapshot that is being sent instead of entries
    taken: int = 0  # items of the snapshot that the follower has
    flights: list[tuple[int, int]] = field(default_factory=list)  # messages in flight: (last entry, bytes), in order
    bytes_in_flight: int = 0
    active: bool = True  # whether it has answered since the last CheckQuorum
    round: int = 0  # the last round of heartbeats that it answered
    losses: int = 0  # how often its disk lost acknowledged entries

    def sent(self, last: int, size_bytes: int) -> None:
        """Note a sent message with the entries from `next` to `last`."""
        if last >= self.next:
            self.next = last + 1
            self.flights.append((last, size_bytes))
            self.bytes_in_flight += size_bytes

    def is_full(self, most: int, most_bytes: int | None) -> bool:
        """Whether the window is full: the messages or bytes in flight have reached their limit."""
        return len(self.flights) >= most or (most_bytes is not None and self.bytes_in_flight >= most_bytes)

    def agree(self, match: int) -> bool:
        """Note that the follower has the leader's log up to `match`. Returns whether that is more than before."""
        self.probing = False
        flights = self.flights
        while flights and flights[0][0] <= match:
            self.bytes_in_flight -= flights.pop(0)[1]
        if self.snapshot is not None and match >= self.snapshot.last.index:
            self.snapshot = None
        if match <= self.match:
            return False
        self.match = match
        if self.next <= match:
            self.next = match + 1
        return True

    def refuse(self, previous: int, hint: int) -> bool:
        """Handle a rejection of the entry at `previous`: back up to where the logs may agree, and probe from there.

        Returns: False if the rejection is outdated, and so ignored.
        """
        if previous <= self.match or (self.probing and previous != self.next - 1):
            return False
        self.probe(max(self.match, min(hint, previous - 1)) + 1)
        return True

    def lose(self, hint: int) -> None:
        """Reset the match index, as the follower's disk has lost acknowledged entries; it may agree up to `hint`."""
        self.match = 0
        self.losses += 1
        self.probe(hint + 1)

    def probe(self, following: int) -> None:
        """Send one message at a time from index `following` on, and forget the messages in flight."""
        self.probing = True
        self.next = following
        self.flights.clear()
        self.bytes_in_flight = 0

    def begin_snapshot(self, snapshot: Snapshot) -> None:
        """Send this snapshot first, then the entries after it."""
        self.probe(snapshot.last.index + 1)
        self.snapshot = snapshot
        self.taken = 0
