"""Deadline propagation: no service works for a caller that has given up.

Each request carries its caller's deadline. Without propagation a service gives every call that it makes for the request
its own full time-out, and its queue is full of requests whose callers are gone.

Source: "Addressing Cascading Failures" in "Site Reliability Engineering", O'Reilly, 2016: deadline propagation.
"""

from splitbrain.actors.service_caller import Asked
from splitbrain.actors.services.overload.cure import Cure


class Deadlines(Cure):
    """Passes a request's deadline on to all calls made for it, and drops queued requests whose deadline is past."""

    refusal = "too-late"

    def time_left_ns(self, service: str, asked: Asked | None, time_ns: int, now_ns: int) -> int:
        return time_ns if asked is None else min(time_ns, asked.until_ns - now_ns)

    def drops(self, asked: Asked, now_ns: int) -> bool:
        return asked.until_ns <= now_ns
