"""CoDel: tolerates bursts in a queue but not a standing queue. It measures waiting time, not queue length.

It was made for routers: once packets have waited too long for a whole interval, it drops one, then further ones at
shrinking intervals, until senders have slowed down. Callers of a service don't slow down because one of them was
refused. So RPC libraries took over its test for overload but not its control law: during an overload, every request
that has waited too long is refused.

Sources: Nichols and Jacobson, RFC 8289; for requests, the description of folly's `Codel`.
"""

from math import sqrt

from splitbrain.actors.service_caller import Asked
from splitbrain.actors.services.overload.cure import Cure
from splitbrain.actors.settings import MS

TARGET_NS = 5 * MS  # a wait that is no sign of overload
INTERVAL_NS = 100 * MS  # overload: all waits were above the target for this long


class RequestCodel(Cure):
    """CoDel for requests.

    If the shortest wait in the last interval exceeded the target, it refuses requests that have waited twice the
    target.
    """

    def __init__(self) -> None:
        self.until_ns = 0  # the end of this interval
        self.shortest_ns = 0  # the shortest wait in it
        self.is_overloaded = False

    def drops(self, asked: Asked, now_ns: int) -> bool:
        waited_ns = now_ns - asked.came_ns
        if now_ns >= self.until_ns:
            # The interval may be long past. If this request did not wait, the queue has drained since.
            self.is_overloaded = min(self.shortest_ns, waited_ns) > TARGET_NS
            self.until_ns, self.shortest_ns = now_ns + INTERVAL_NS, waited_ns
        self.shortest_ns = min(self.shortest_ns, waited_ns)
        return self.is_overloaded and waited_ns > 2 * TARGET_NS


class PacketCodel(Cure):
    """CoDel for packets. The n-th drop in a row comes an interval / sqrt(n) after the previous one."""

    def __init__(self) -> None:
        self.long_from_ns = 0  # when dropping may begin if waits stay above the target; 0: the last was below
        self.is_dropping = False
        self.count = self.first_count = 0  # drops in a row; the start depends on the last episode
        self.next_drop_ns = 0

    def drops(self, asked: Asked, now_ns: int) -> bool:
        if now_ns - asked.came_ns < TARGET_NS:
            self.long_from_ns, self.is_dropping = 0, False
            return False
        self.long_from_ns = self.long_from_ns or now_ns + INTERVAL_NS
        if now_ns < (self.next_drop_ns if self.is_dropping else self.long_from_ns):
            return False
        if self.is_dropping:
            self.count += 1
        else:  # soon after the last episode, it resumes at that episode's rate
            lately = self.count - self.first_count
            is_soon = lately > 1 and now_ns - self.next_drop_ns < 16 * INTERVAL_NS
            self.count = self.first_count = lately if is_soon else 1
            self.is_dropping, self.next_drop_ns = True, now_ns
        self.next_drop_ns += int(INTERVAL_NS / sqrt(self.count))
        return True
