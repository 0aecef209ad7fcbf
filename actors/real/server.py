"""Any real server program, started by shell commands in a container of its own on each node.

Commands run under `sh -e` in the node's folder, with $NAME, $ADDRESS, $FIRST (the address of the service's first
server) and $SERVERS (the names of all of them). Each node has its own address, so default ports work. A container is no
security boundary: it sees the user's files.
"""

from collections.abc import Mapping
from typing import Any, ClassVar

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.message import Event
from splitbrain.actors.node import Node
from splitbrain.actors.real.client import RealClient
from splitbrain.actors.real.container import Commands, ContainerActor, Exited, Probed
from splitbrain.actors.settings import MS, SECOND, DurationNs, Settings


class ProcessExited(Event, frozen=True):
    """A command of the emitting server has exited, though no fault killed it."""

    command: str
    status: int  # negative for a signal


class RealSettings(Settings, frozen=True, kw_only=True):
    """The settings of every real system."""

    variables: tuple[str, ...] = ()  # more environment variables for its commands, as NAME=value
    probe_every_ns: DurationNs = 20 * MS  # how often each server's role is polled
    ready_within_ns: DurationNs = 60 * SECOND  # how long the servers may take to become ready before the run
    mtu: int = 1500  # the largest IP packet, in bytes


class RealServer(ContainerActor):
    """The base class of real systems. A subclass derives its commands and its client from its settings."""

    settings_type: ClassVar[type[Settings]] = RealSettings
    client_type = RealClient
    events: ClassVar[tuple[type[Event], ...]] = (RoleChanged, ProcessExited)

    def __init__(self, node: Node, settings: Any) -> None:
        super().__init__(node, settings)
        self.settings = settings
        self.term = 0

    @classmethod
    def commands(cls, settings: Any, servers: Mapping[str, str]) -> Commands:
        """The commands of each server. `servers` has the address of each server of the service, by name."""
        raise NotImplementedError

    @classmethod
    def connection(cls, settings: Any) -> str:
        """Its `Connection` class, as `path/to/file.py:ClassName` or `package.module:ClassName`."""
        raise NotImplementedError

    @classmethod
    def version_command(cls, settings: Any) -> str:
        """A command that prints the program's version; "" if there is none. Each server runs it before the run."""
        return ""

    def on_probed(self, probed: Probed) -> None:
        if probed.role is not None:
            role, self.term = probed.role
            self.node.emit(RoleChanged(role, self.term))

    def on_exited(self, exited: Exited) -> None:
        self.node.emit(ProcessExited(exited.command, exited.status))

    reports: ClassVar = {Probed: on_probed, Exited: on_exited}


class ServerSettings(RealSettings, frozen=True, kw_only=True):
    """The commands and the client of a server that is not built in."""

    run: tuple[str, ...]  # the node's commands, which run side by side and stay in the foreground
    client: str  # its `Connection`, as path/to/file.py:ClassName
    setup: str = ""  # a command that fills an empty folder: at the first start, and after a wipe
    version: str = ""  # a command that prints the program's version, which is kept with the run


class Server(RealServer):
    """A real server whose commands and client are given in the experiment file."""

    settings_type = ServerSettings

    @classmethod
    def commands(cls, settings: ServerSettings, servers: Mapping[str, str]) -> Commands:
        return Commands(settings.setup, settings.run)

    @classmethod
    def connection(cls, settings: ServerSettings) -> str:
        return settings.client

    @classmethod
    def version_command(cls, settings: ServerSettings) -> str:
        return settings.version
