"""Clocks that are set by a time server, in the manner of NTP, and know by how much they may be off.

A node requests the server's time, and notes when the request left and the answer came. It can't measure each
direction, and assumes that both take equally long. So half of their difference becomes an undetected error of the
clock. That error has a known bound: half of the round trip.

    self.time = SyncedClock(self.node)
    self.spawn(self.time.follow(self, "time"))  # the name of the service that has the time

Of the last answers, the one with the smallest bound is used: one with a short round trip, until drift has aged it. The
clock is slewed to the right time, and never goes back.

Source: RFC 5905, "Network Time Protocol version 4", 2010: offset and delay in section 8, the filter in section 10. NTP
also learns how fast the node's clock runs, and compares several servers; this clock does neither.
"""

from collections import deque
from contextlib import suppress
from typing import NamedTuple

from splitbrain.actors.clocks.interval import Interval, IntervalClock
from splitbrain.actors.flow import Busy, Failed
from splitbrain.actors.node import Node
from splitbrain.actors.service import Service
from splitbrain.actors.settings import MS, SECOND

MILLION = 1_000_000
ANSWERS = 8  # answers that are kept
SLEW_PPM = 83_333  # how much faster or slower a clock runs until it is right: the default of the NTP client chrony
JUMP_NS = 128 * MS  # a clock that is behind by more is set at once, as the reference client of NTP does


class Answer(NamedTuple):
    """The result of one request to a time server."""

    ahead_ns: int  # how far the server's time was ahead of the node's monotonic clock
    trip_ns: int  # the round trip, without the server's processing time
    asked_ns: int  # when the request left, by the monotonic clock

    def most_off_ns(self, now_ns: int, drift_ppm: int) -> int:
        """The largest error of the time by this answer."""
        passed_ns = now_ns - self.asked_ns  # a slow clock measures less than the true time
        return self.trip_ns // 2 + passed_ns * drift_ppm // (MILLION - drift_ppm) + 2  # 2 ns for rounding


def answer_of(asked_ns: int, received_ns: int, answered_ns: int, heard_ns: int) -> Answer:
    """The four times of RFC 5905, T1 to T4: the outer ones by the node's monotonic clock, the others by the server."""
    ahead_ns = ((received_ns - asked_ns) + (answered_ns - heard_ns)) // 2
    return Answer(ahead_ns, (heard_ns - asked_ns) - (answered_ns - received_ns), asked_ns)


class SyncedClock(IntervalClock):
    """A node's clock that follows a time server. Faults of the node's wall clock do not affect it.

    Its intervals contain the true time if the server's clock is right, and the node's monotonic clock drifts by at most
    `drift_ppm`. Spanner assumes 200.
    """

    def __init__(self, node: Node, drift_ppm: int = 200) -> None:
        super().__init__(node, 0)
        self.drift_ppm = drift_ppm
        self.answers: deque[Answer] = deque(maxlen=ANSWERS)
        self.read_ns = node.monotonic_ns()  # when `now_ns` was last called
        self.ahead_ns = node.now_ns() - self.read_ns  # how far it was ahead of the monotonic clock then

    async def follow(self, service: Service, server: str, every_ns: int = SECOND) -> None:
        """Poll the service named `server` for the time, for ever."""
        while True:
            with suppress(Failed):
                asked_ns = self.node.monotonic_ns()
                received_ns, answered_ns = await service.call(server, "time")
                self.answers.append(answer_of(asked_ns, received_ns, answered_ns, self.node.monotonic_ns()))
            await service.sleep(every_ns)

    def best(self, now_ns: int) -> Answer:
        """The answer with the smallest error. Raises Busy before there is one."""
        if not self.answers:
            raise Busy("not-synchronised")
        return min(self.answers, key=lambda answer: answer.most_off_ns(now_ns, self.drift_ppm))

    def now(self) -> Interval:
        """The interval that contains the current time. Raises Busy before any server has answered."""
        now_ns = self.node.monotonic_ns()
        best = self.best(now_ns)
        most_off_ns = best.most_off_ns(now_ns, self.drift_ppm)
        return Interval(now_ns + best.ahead_ns - most_off_ns, now_ns + best.ahead_ns + most_off_ns)

    def now_ns(self) -> int:
        """The time since 1970, as well as it is known: the node's wall clock, until a server has answered."""
        now_ns = self.node.monotonic_ns()
        if self.answers:
            self.ahead_ns += self.correction_ns(self.best(now_ns).ahead_ns - self.ahead_ns, now_ns - self.read_ns)
        self.read_ns = now_ns
        return now_ns + self.ahead_ns

    def correction_ns(self, missing_ns: int, passed_ns: int) -> int:
        """The part of the error `missing_ns` to correct after `passed_ns`: slewed, unless far behind."""
        if missing_ns > JUMP_NS:
            return missing_ns
        most_ns = passed_ns * SLEW_PPM // MILLION
        return max(-most_ns, min(most_ns, missing_ns))
