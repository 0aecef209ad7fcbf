"""The messages between callers and servers: a command, the request that carries it, and its answers."""

from splitbrain.actors.message import Message, NodeId, Value


class Command(Message, frozen=True):
    """An operation for a server. (process, serial) identifies it, however often it arrives."""

    process: int
    serial: int  # counts up within a process
    function: str
    key: str
    value: Value


class Request(Message, frozen=True):
    """A caller's request that a server execute a command."""

    command: Command


class TimedRequest(Request, frozen=True):
    """A request that says how much longer its caller will wait. The handler of `Request` receives it too."""

    left_ns: int


class Reply(Message, frozen=True):
    """The answer to a command: its value, or an error such as `compare-failed` or `refused: sold out`."""

    process: int
    serial: int
    error: str | None
    value: Value


class Redirect(Message, frozen=True):
    """The server did not accept the command, which had no effect. `leader` is the server to try next, if known."""

    process: int
    serial: int
    leader: NodeId | None


class IncarnationRequest(TimedRequest, frozen=True):
    """A request that only the given incarnation of a server may execute. A `TimedRequest` is for incarnation 0.

    A server forgets its replies when it restarts, so it must reject copies of requests sent to an earlier incarnation.

    Source: Birrell and Nelson, "Implementing remote procedure calls", 1984: a restarted server breaks all bindings.
    """

    incarnation: int


class WrongIncarnation(Redirect, frozen=True):
    """The request was addressed to another incarnation, which may have executed it. This `incarnation` did not."""

    incarnation: int
