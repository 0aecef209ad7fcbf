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
    """A client asks a server to carry out a command."""

    command: Command


class TimedRequest(Request, frozen=True):
    """A request with the time that its caller waits. The handler of `Request` takes it as well."""

    left_ns: int


class Reply(Message, frozen=True):
    """The answer to a command: its value, or an error such as `compare-failed` or `refused: sold out`."""

    process: int
    serial: int
    error: str | None
    value: Value


class Redirect(Message, frozen=True):
    """The server did not take the command, which has no effect; `leader` is the one to ask, if known."""

    process: int
    serial: int
    leader: NodeId | None


class IncarnationRequest(TimedRequest, frozen=True):
    """A request that only this incarnation of a service may carry out. A `TimedRequest` is for incarnation 0.

    A server forgets its answers when it restarts, so it must not take a copy of what an earlier incarnation has had.

    Source: Birrell and Nelson, "Implementing remote procedure calls", 1984: a restarted server breaks all bindings.
    """

    incarnation: int


class WrongIncarnation(Redirect, frozen=True):
    """The request was for another incarnation than this one, which did not take it. The other one may have."""

    incarnation: int
