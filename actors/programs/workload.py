"""The base class of the workloads for programs."""

from splitbrain.actors.message import Value
from splitbrain.actors.programs.lines import Body
from splitbrain.actors.request import Command
from splitbrain.actors.settings import SECOND, DurationNs
from splitbrain.actors.workload import Workload

DEFINITE_CODES = frozenset((1, 10, 11, 12, 14, 20, 21, 22, 30))  # the errors after which nothing has happened


class ProgramWorkload(Workload, frozen=True):
    """A workload that also turns its calls into requests, and answers into results."""

    timeout_ns: DurationNs = 5 * SECOND

    def handshake(self, servers: list[str]) -> list[Body]:
        """The requests that each server gets after `init`, whenever it starts."""
        return []

    def request(self, command: Command) -> Body:
        """The body of a command's request, without `msg_id`."""
        return {"type": command.function}

    def result(self, command: Command, answer: Body) -> Value:
        """The result in an `_ok` answer. Raises KeyError or ValueError if it is malformed."""
        return None

    def error(self, command: Command, code: int) -> tuple[str | None, Value]:
        """The error of `actors/errors.py` and the result that an error code means."""
        return f"{'busy' if code in DEFINITE_CODES else 'failed'}: error {code}", None
