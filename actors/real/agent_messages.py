"""What a container's agent receives and reports."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:  # agents start without msgspec
    from splitbrain.actors.election import Role
    from splitbrain.actors.message import NodeId, Value
    from splitbrain.actors.request import Command

MOST_REDIRECTS = 20  # in a row, as in browsers


class Invocation(NamedTuple):
    """An operation for a client's container to execute."""

    slot: int  # each slot has its own connections
    server: NodeId
    command: Command
    timeout_s: float
    is_transactional: bool = False  # whether the command is a request of `TransactionClient`


class Answered(NamedTuple):
    """The outcome of an invocation, with an error of `actors/errors.py`."""

    server: NodeId
    process: int
    serial: int
    error: str | None
    value: Value


class Relocated(NamedTuple):
    """Replaces the value of an HTTP operation that a redirect has sent to another server."""

    value: Value
    urls: tuple[str, ...] = ()  # each `Location` in full; the request goes to the last
    is_get: bool = False  # a 303 has made it a GET without a body
    may_have_run: bool = False  # servers send 301 to 303 also after they have processed a request

    @property
    def is_loop(self) -> bool:
        return len(self.urls) > MOST_REDIRECTS or len(set(self.urls)) < len(self.urls)


class HttpResult(NamedTuple):
    """The value of an `Answered` that has an HTTP reply."""

    status: int
    has_length: bool
    body: str  # its beginning; "" for a success
    error: str | None = None
    value: Value = None
    redirect_host: str | None = None  # as the server named it: compare it with addresses, and never connect to it
    relocated: Relocated | None = None  # what to send to that host


class Redirected(NamedTuple):
    """An invocation had no effect, and must go to another server."""

    server: NodeId
    process: int
    serial: int
    leader: NodeId | None
    is_unreachable: bool = False  # whether connecting has failed, so that the server said nothing


class Probed(NamedTuple):
    """The container's server has answered for the first time, or with another role than before."""

    role: tuple[Role, int] | tuple[Role, int, int] | None  # with its term, and perhaps its group
    error: str = ""  # the reply that it has given in place of a role


class Ready(NamedTuple):
    """The container's server has joined its cluster, or its client is loaded."""


class ProbeFailed(NamedTuple):
    """The probe of a server that is not ready yet has raised another error than before."""

    error: str
    is_reply: bool = False  # whether the server has replied to `role`, though not with a role


class Mistake(NamedTuple):
    """The container's connection has a bug, which ends the run."""

    path: str
    line: int  # 0 if the error has not passed the connection's file
    function: str
    text: str

    def __str__(self) -> str:
        return f"{self.path}{f':{self.line}' if self.line else ''}: {self.function}: {self.text}"
