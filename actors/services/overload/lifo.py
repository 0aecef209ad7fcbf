"""A queue that serves the latest request first.

In an overload a queue is always full. With first in, first out, each request waits for the whole queue, and when its
turn comes its caller may be gone: all are late. With last in, first out, new requests are served at once, and the old
ones starve. So it needs another mitigation that drops those, and callers must not rely on the order of requests.

Source: "Fail at Scale", ACM Queue 13 (8), 2015: adaptive LIFO.
"""

from collections import deque

from splitbrain.actors.service_caller import Asked
from splitbrain.actors.services.overload.cure import Cure


class LastIn(Cure):
    """Serves the newest waiting request first."""

    def choose(self, queued: deque[Asked]) -> Asked:
        return queued.pop()
