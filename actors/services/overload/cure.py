"""The hooks of an overload mitigation: which requests are queued, which is next, and which calls are made."""

from collections import deque
from typing import ClassVar

from splitbrain.actors.service_caller import Asked


class Cure:
    """A mitigation of overload, which acts before a service's queue or around its calls. Each hook is optional."""

    refusal: ClassVar[str] = "overloaded"  # the error of a call that this mitigation prevents

    # before the queue

    def admits(self, asked: Asked, working: int, waiting: int, now_ns: int) -> bool:
        """Whether to accept a new request, given the numbers of running and waiting ones."""
        return True

    def choose(self, queued: deque[Asked]) -> Asked | None:
        """Take the next request for a worker out of the queue; None: no preference."""
        return None

    def drops(self, asked: Asked, now_ns: int) -> bool:
        """Whether to refuse an admitted request at the moment when a worker would start it."""
        return False

    def worked(self, asked: Asked, working: int, now_ns: int) -> None:
        """Called when a request is done; `working` is the number of running requests, including it."""

    # around a call

    def time_left_ns(self, service: str, asked: Asked | None, time_ns: int, now_ns: int) -> int:
        """The timeout of a call made on behalf of the request `asked` (or of none); 0: the call is not made."""
        return time_ns

    def hedge_ns(self, service: str, function: str) -> int | None:
        """How long a call waits for a response before it is sent to a second server too; None: no hedging."""
        return None

    def call_ended(self, service: str, function: str, *, well: bool, took_ns: int, now_ns: int) -> None:
        """Like `heard`, for a mitigation that needs the function that was called. The default calls `heard`."""
        self.heard(service, well=well, took_ns=took_ns, now_ns=now_ns)

    def heard(self, service: str, *, well: bool, took_ns: int, now_ns: int) -> None:
        """Called when a call ends. `well`: the service answered in time, even if with a refusal."""
