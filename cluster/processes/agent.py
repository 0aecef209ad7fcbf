"""The process of a container that runs its `Connection`: it probes a server, or executes a client's operations.

Its argument is the descriptor of its channel to the host.
"""

import socket
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any, NamedTuple

import msgspec

from splitbrain.actors.flow import Refused
from splitbrain.actors.message import NodeId, Value
from splitbrain.actors.real.addresses import address_of, node_at
from splitbrain.actors.real.connection import CompareFailed, Connection, NotHere
from splitbrain.actors.real.container import Answered, Invocation, Probed, Ready, Redirected
from splitbrain.actors.workload import MAX_CLIENTS
from splitbrain.cluster.processes.channel import Channel
from splitbrain.cluster.user_payload import unpack

PROBE_TIMEOUT_S = 1.0


class AgentSpec(NamedTuple):
    """The first value on the channel, as a payload."""

    kind: type[Connection]
    settings: Any  # of the system
    server: NodeId | None  # the server to probe; None in a client's container


class Agent:
    """Opens, uses and closes connections."""

    def __init__(self, spec: AgentSpec, channel: Channel) -> None:
        self._spec = spec
        self._channel = channel
        self._idle: dict[tuple[int, NodeId], Connection] = {}  # by slot and server
        self._logged: set[type] = set()

    def probe(self, server: NodeId) -> None:
        """Report the server's role whenever it changes, and report once that it is ready. Never returns."""
        connection, last, is_ready = None, None, False
        while True:
            try:
                connection = connection or self._connect(server, PROBE_TIMEOUT_S)
                if (probed := Probed(connection.role())) != last:
                    self._channel.send(last := probed)
                if not is_ready and (is_ready := connection.is_ready()):
                    self._channel.send(Ready())
            except Exception as error:
                self._discard(connection, error)
                connection = None
            time.sleep(self._spec.settings.probe_every_ns / 1e9)

    def invoke(self, invocation: Invocation) -> None:
        """Execute an operation, and report its outcome."""
        slot, server, command, timeout_s = invocation
        identity = server, command.process, command.serial
        connection = self._idle.pop((slot, server), None)
        try:
            connection = connection or self._connect(server, timeout_s)
            error, value = _outcome(connection, command.function, command.key, command.value)
        except Exception as failure:
            self._discard(connection, failure)
            if connection is None or isinstance(failure, NotHere):
                self._channel.send(Redirected(*identity, _named_server(failure)))
            elif not isinstance(failure, TimeoutError):  # the client's own deadline ends it
                self._channel.send(Answered(*identity, f"failed: {type(failure).__name__}", None))
            return
        if self._idle.setdefault((slot, server), connection) is not connection:
            self._discard(connection, None)
        self._channel.send(Answered(*identity, error, value))

    def _connect(self, server: NodeId, timeout_s: float) -> Connection:
        return self._spec.kind(address_of(server), self._spec.settings, timeout_s)

    def _discard(self, connection: Connection | None, error: Exception | None) -> None:
        """Close a connection. The first error of each type is logged, since it may be a mistake in the client."""
        if error is not None and not isinstance(error, NotHere) and type(error) not in self._logged:
            self._logged.add(type(error))
            traceback.print_exception(error, chain=False)
        if connection is not None:
            with suppress(Exception):
                connection.close()


def _outcome(connection: Connection, function: str, key: str, value: Value) -> tuple[str | None, Value]:
    """The error and the value of an operation whose outcome is known. Raises any other exception of the connection."""
    try:
        return None, _as_value(connection.invoke(function, key, value))
    except CompareFailed as error:
        return "compare-failed", _as_value(error.found)
    except Refused as error:
        return error.answer, None


def _as_value(result: Any) -> Value:
    """A result with tuples in place of lists. Raises ValidationError if a history can't hold it."""
    value: Value = msgspec.convert(result, Value)  # type: ignore[arg-type]
    return value


def _named_server(error: Exception) -> NodeId | None:
    """The server that a `NotHere` names, if any."""
    if isinstance(error, NotHere) and error.address:
        with suppress(OSError):
            if (node := node_at(socket.inet_aton(socket.gethostbyname(error.address)))) >= 0:
                return node
    return None


def main() -> None:
    """Run until the container ends."""
    channel = Channel(socket.socket(fileno=int(sys.argv[1])))
    requests = iter(channel)
    spec: AgentSpec = unpack(next(requests))
    agent = Agent(spec, channel)
    if spec.server is None:
        channel.send(Ready())
    else:
        threading.Thread(target=agent.probe, args=(spec.server,), daemon=True).start()
    threads = ThreadPoolExecutor(MAX_CLIENTS)
    for invocation in requests:
        threads.submit(agent.invoke, invocation)


if __name__ == "__main__":
    main()
