"""Process 1 of a container: it creates the container, starts its commands and its agent, and reports their exits.

It imports little, because a restarted server waits for it. Its arguments are the descriptors of two sockets: its own
channel to the host, and the agent's.
"""

import fcntl
import os
import shutil
import signal
import socket
import sys
import threading
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from splitbrain.cluster.processes import namespaces
from splitbrain.cluster.processes.channel import Channel
from splitbrain.cluster.processes.device import create_device

AGENT = "splitbrain.cluster.processes.agent"
RESET_SIGNALS = (signal.SIGPIPE, signal.SIGXFSZ)  # Python ignores them, and children would inherit that


class ContainerSpec(NamedTuple):
    """The first value on the channel."""

    name: str
    address: str
    netmask: str
    mtu: int
    addresses: dict[str, str]  # of all servers, by name
    folder: Path  # the working folder; files of the same name with a suffix belong to the container too
    is_wiped: bool  # whether the folder is emptied and set up again
    setup: str
    run: tuple[str, ...]
    environment: dict[str, str]  # of the commands


class Signal(NamedTuple):
    """A request to signal all processes of the container."""

    number: int


class Init:
    """Starts and reaps the container's processes."""

    def __init__(self, spec: ContainerSpec, channel: Channel) -> None:
        self._spec = spec
        self._channel = channel
        self._commands: dict[int, str] = {}  # by process id

    def start_agent(self, descriptor: int) -> None:
        """Start the agent, and pass on its end of its channel."""
        arguments = [sys.executable, "-Pm", AGENT, str(descriptor)]
        self._commands[os.posix_spawn(sys.executable, arguments, os.environ | self._spec.environment)] = AGENT
        os.close(descriptor)

    def supervise(self) -> None:
        """Set up the folder if need be, start the commands, and send (command, status) for each that exits."""
        spec = self._spec
        if not _marker(spec).exists():
            setup = self._spawn(spec.setup)
            while (exited := self._reap())[0] != setup:
                continue
            if exited[1]:
                self._channel.send((spec.setup, exited[1]))
                return
            _marker(spec).touch()
        self._commands |= {self._spawn(command): command for command in spec.run}
        while self._commands:
            self._reap()

    def _spawn(self, command: str) -> int:
        return os.posix_spawn("/bin/sh", ["sh", "-ec", command], self._spec.environment, setsigdef=RESET_SIGNALS)

    def _reap(self) -> tuple[int, int]:
        """Wait for any child, orphans included, and report it if it is a command. Returns its id and status."""
        process, wait_status = os.wait()
        status = os.waitstatus_to_exitcode(wait_status)
        if process in self._commands:
            self._channel.send((self._commands.pop(process), status))
        return process, status


def _marker(spec: ContainerSpec) -> Path:
    """The file that exists once the folder is set up."""
    return spec.folder.with_suffix(".set-up")


def _create_container(spec: ContainerSpec, channel: Channel) -> None:
    """Continue as process 1 of the container, in its folder, and send the host the device's socket."""
    hosts_file = spec.folder.with_suffix(".hosts")
    with hosts_file.open("a") as hosts:
        # The process that stays outside holds the lock until this incarnation has no process left.
        fcntl.flock(hosts, fcntl.LOCK_EX)
        namespaces.become_init(channel.fileno())
    lines = (f"{address} {name}\n" for name, address in {**spec.addresses, spec.name: spec.address}.items())
    hosts_file.write_text("127.0.0.1 localhost\n" + "".join(lines))
    if spec.is_wiped or not _marker(spec).exists():
        _marker(spec).unlink(missing_ok=True)
        shutil.rmtree(spec.folder, ignore_errors=True)
        spec.folder.mkdir()
    os.chdir(spec.folder)
    namespaces.set_up_host(spec.name, hosts_file)
    with create_device(spec.address, spec.netmask, spec.mtu) as device:
        channel.send_descriptor(device.fileno())  # only the host keeps it, so a crashed node is silent at once


def main() -> None:
    """Run until the host closes the channel."""
    channel = Channel(socket.socket(fileno=int(sys.argv[1])))
    requests = iter(channel)
    spec = next(requests)
    _create_container(spec, channel)
    init = Init(spec, channel)
    init.start_agent(int(sys.argv[2]))
    threading.Thread(target=init.supervise, daemon=True).start()
    for request in requests:
        with suppress(ProcessLookupError):
            namespaces.signal_all(request.number)


if __name__ == "__main__":
    main()
