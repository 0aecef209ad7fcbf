"""Process 1 of a container: it creates the container, starts its commands and its agent, and reports their exits.

It imports little, because a restarted server waits for it. Its arguments are the descriptors of two sockets: its own
channel to the host, and the agent's. Its standard output is the commands' log, and its standard error the agent's.
"""

import fcntl
import os
import shutil
import signal
import socket
import subprocess
import sys
import threading
from collections.abc import Callable
from contextlib import nullcontext, suppress
from functools import partial
from pathlib import Path
from queue import SimpleQueue
from typing import TYPE_CHECKING, NamedTuple

from splitbrain.cluster.processes import disk_size, executions, namespaces
from splitbrain.cluster.processes.channel import Channel
from splitbrain.cluster.processes.device import create_device, open_low_ports, reuse_closed_ports
from splitbrain.cluster.processes.private_folders import FIXED, NODE_FOLDER, PrivateFolders, make_private

if TYPE_CHECKING:
    from splitbrain.cluster.processes.bundle.root import NodeImage
    from splitbrain.cluster.processes.disk.model import Disk
    from splitbrain.cluster.processes.outside_writes import OutsideWrites

AGENT = "splitbrain.cluster.processes.agent"
VERSION_TIMEOUT_S, VERSION_CHARACTERS = 20.0, 2000
RESET_SIGNALS = (  # children would inherit that they are ignored
    *(signal.SIGPIPE, signal.SIGXFSZ),  # by Python
    *(signal.SIGHUP, signal.SIGINT, signal.SIGQUIT),  # under `nohup`, or in the background of a script
)


class ContainerSpec(NamedTuple):
    """The first value on the channel."""

    name: str
    address: str
    netmask: str
    mtu: int
    hosts: str  # the text of its /etc/hosts
    folder: Path  # the working folder; files of the same name with a suffix belong to the container too
    is_wiped: bool  # whether the folder is emptied and set up again
    setup: str
    run: tuple[str, ...]
    environment: dict[str, str]  # of the commands
    version: str = ""  # a command whose output is sent to the host
    needed: tuple[str, ...] = ()  # paths that must stay visible
    preload: dict[str, str] | None = None  # more variables for the commands, but not for the agent
    sync_file: Path | None = None  # the shared state of fsync faults, if the run has any
    tracks_syncs: bool = False  # whether the node may lose power; it needs `sync_file`
    has_strict_files: bool = False  # whether writes outside the node are reported, and /run outlasts a kill
    shared_paths: tuple[str, ...] = ()  # those that are not reported
    watches_names: bool = False  # whether names that are created or removed there are reported too
    tracks_writes: bool = False  # whether the node may have failed blocks, which only a write makes dirty again
    names: str | None = None  # the mode of the disk's names
    disk_size: int = 0  # in bytes; 0: no limit
    image: NodeImage | None = None  # in which the commands of `run` start


class Signal(NamedTuple):
    """A request to signal all processes of the container."""

    number: int


class Execute(NamedTuple):
    """A request to run a command once. The answer has the fields of `Executed`."""

    number: int
    command: str
    timeout_s: float


class Init:
    """Starts and reaps the container's processes."""

    def __init__(self, spec: ContainerSpec, channel: Channel) -> None:
        self._spec = spec
        self._channel = channel
        self._disk: Disk | None = None  # if the node may lose power
        self._outside: OutsideWrites | None = None
        self._start: Callable[[Callable[[], int]], int] = lambda spawn: spawn()  # in the thread that has the filter
        self._commands: dict[int, str] = {}  # by process id
        self.requested: SimpleQueue[Execute] = SimpleQueue()
        self._statuses: dict[int, SimpleQueue[int]] = {}  # of the requested commands, by process id
        self._is_paused = False
        self._pause_changes = threading.Condition()

    def signal(self, number: int) -> None:
        """Signal all other processes. No command starts between SIGSTOP and SIGCONT."""
        with self._pause_changes, suppress(ProcessLookupError):
            self._is_paused = number == signal.SIGSTOP
            self._pause_changes.notify_all()
            namespaces.signal_all(number)

    def intercept_calls(self, private: PrivateFolders) -> None:
        """Watch the files of the commands that start from now on, and apply the faults of the disk."""
        from concurrent.futures import ThreadPoolExecutor  # imported here: clients don't need them

        from splitbrain.cluster.processes import fsyncs
        from splitbrain.cluster.processes.disk.model import Disk
        from splitbrain.cluster.processes.outside_writes import OutsideWrites

        spec, file = self._spec, self._spec.sync_file
        if spec.has_strict_files and file is None and fsyncs.why_unavailable():
            self._send_outside("")
            return
        if spec.has_strict_files:
            self._outside = OutsideWrites(
                spec.folder,
                private.has,
                spec.shared_paths,
                self._send_outside,
                watches_names=spec.watches_names,
                image=spec.image,
                report_refused=self._send_refused,
            )
        if spec.tracks_syncs:
            self._disk = Disk(spec.folder, names=spec.names)
            if not _marker(spec).exists():
                self._disk.track()
        state = None if file is None else fsyncs.shared_state(file)
        # Only this thread gets the filter. Our others would wait for the listener with locks that it needs.
        thread = ThreadPoolExecutor(1)
        thread.submit(fsyncs.intercept, state, self._disk, self._outside, tracks_writes=spec.tracks_writes).result()
        self._start = lambda spawn: thread.submit(spawn).result()

    def _send_outside(self, path: str) -> None:
        self._channel.send({"path": os.fsencode(path).decode(errors="replace")})

    def _send_refused(self, path: str) -> None:
        self._channel.send({"refused": os.fsencode(path).decode(errors="replace")})

    def start_agent(self, descriptor: int) -> None:
        """Start the agent, and pass on its end of its channel."""
        arguments = [sys.executable, "-Pm", AGENT, str(descriptor)]
        search_path = filter(None, (os.environ["PYTHONPATH"], self._spec.environment.get("PYTHONPATH")))
        environment = self._spec.environment | {"PYTHONPATH": os.pathsep.join(search_path)}
        output = [(os.POSIX_SPAWN_DUP2, 2, 1)]
        self._commands[os.posix_spawn(sys.executable, arguments, environment, file_actions=output)] = AGENT
        os.close(descriptor)

    def supervise(self) -> None:
        """Set up the folder if need be, start the commands and send their ids, then (command, status) at each exit."""
        spec = self._spec
        if spec.version:
            self._send_version()
        if not _marker(spec).exists():
            setup = self._spawn(spec.setup)
            while (exited := self._reap())[0] != setup:
                continue
            if exited[1]:
                self._channel.send((spec.setup, exited[1]))
                return
            if spec.setup:
                _mount_image(spec)
            if self._disk is not None:
                self._disk.sync_all()
            _marker(spec).touch()
        if self._outside is not None:
            self._outside.is_active = True
        servers = {self._spawn_server(command): command for command in spec.run}
        self._commands |= servers
        self._channel.send(set(servers))
        threading.Thread(target=self._execute_requested, daemon=True).start()
        while self._commands:
            self._reap()

    def _execute_requested(self) -> None:
        for number, command, timeout_s in iter(self.requested.get, None):
            tee = executions.Tee()
            with nullcontext() if self._disk is None else self._disk.changing_durably():
                status = self._execute(command, tee.writer, timeout_s)
            self._channel.send({"number": number, "status": status, "output": tee.finish()})

    def _execute(self, command: str, output: int, timeout_s: float) -> int | None:
        with self._pause_changes:
            servers = " ".join(str(process) for process, name in self._commands.items() if name != AGENT)
            # The command is not an argument, or `pkill -f` in it would match its own shell.
            process = self._spawn('eval "$COMMAND"', output, COMMAND=command, PIDS=servers)
            ended = self._statuses[process] = SimpleQueue()
        return executions.await_status(process, ended, timeout_s, lambda: self._is_paused)

    def _send_version(self) -> None:
        """Send the output of the version command as a string, or else the reason why there is none."""
        command, environment = ["/bin/sh", "-ec", f"exec 2>&1; {self._spec.version}"], self._spec.environment
        try:
            ended = subprocess.run(command, env=environment, stdout=subprocess.PIPE, timeout=VERSION_TIMEOUT_S)
            self._channel.send(version_text(ended.returncode, ended.stdout.decode(errors="replace")))
        except subprocess.TimeoutExpired:
            self._channel.send(version_text(None, ""))

    def _spawn_server(self, command: str) -> int:
        image = self._spec.image
        return self._spawn(command if image is None else image.command_inside(command))

    def _spawn(self, command: str, output: int = 1, **variables: str) -> int:
        arguments, actions = ["sh", "-ec", command], [(os.POSIX_SPAWN_DUP2, output, stream) for stream in (1, 2)]
        environment = self._spec.environment | (self._spec.preload or {}) | variables
        with self._pause_changes:
            self._pause_changes.wait_for(lambda: not self._is_paused)
            spawn = partial(os.posix_spawn, "/bin/sh", arguments, environment, file_actions=actions)
            spawn = partial(spawn, setsigdef=RESET_SIGNALS, setsigmask=())  # Ray blocks SIGINT in its processes
            # A server must not lead a process group: `setsid` would fail in it.
            return self._start(spawn if output == 1 else partial(spawn, setpgroup=0))

    def _reap(self) -> tuple[int, int]:
        """Wait for any child, orphans included, and report it if it is a command. Returns its id and status."""
        process, wait_status = os.wait()
        status = os.waitstatus_to_exitcode(wait_status)
        with self._pause_changes:  # held from the start of a requested command until its id is known
            if process in self._commands:
                self._channel.send((self._commands.pop(process), status))
            elif process in self._statuses:
                self._statuses.pop(process).put(status)
        return process, status


def version_text(status: int | None, output: str) -> str:
    """What a run keeps of a version command. Its status is None after the time limit."""
    if status is None:
        return f"unknown: the command did not end within {VERSION_TIMEOUT_S:g} s\n"
    failure = f"unknown: the command exited with status {status}\n" if status else ""
    return failure + output[:VERSION_CHARACTERS]


def _marker(spec: ContainerSpec) -> Path:
    """The file that exists once the folder is set up."""
    return spec.folder.with_suffix(".set-up")


def wipe_request(spec: ContainerSpec) -> Path:
    """The file that exists until the folder is wiped. The next incarnation finds it if this one crashes at once."""
    return spec.folder.with_suffix(".wipe")


def boot_request(folder: Path) -> Path:
    """The file that exists from a crash of a node's machine until its next incarnation has emptied /run."""
    return folder.with_suffix(".boot")


def _run_folder(spec: ContainerSpec) -> Path:
    """The folder that keeps the container's /run until its machine crashes."""
    folder = spec.folder.with_suffix(".run")
    if boot_request(spec.folder).exists() or not _marker(spec).exists():
        shutil.rmtree(folder, ignore_errors=True)
        boot_request(spec.folder).unlink(missing_ok=True)
    folder.mkdir(exist_ok=True)
    return folder


def _prepare_for_image(spec: ContainerSpec, image: NodeImage) -> None:
    """Give the container the fixed paths and the rights that it has in virtual time."""
    os.makedirs(FIXED, exist_ok=True)
    namespaces.mount("tmpfs", FIXED, "tmpfs")
    for path, original in {NODE_FOLDER: str(spec.folder), **image.mounts}.items():
        namespaces.bind(original, path)
    namespaces.allow_chroot()
    open_low_ports()


def _mount_image(spec: ContainerSpec) -> None:
    """Mount the container's image, if it has one. A failure ends the container, and the host reports the last line."""
    if spec.image is None:
        return
    from splitbrain.cluster.processes.bundle.root import mount_image  # imported here: most containers have none

    try:
        mount_image(spec.image)
    except OSError as error:
        sys.stderr.write(f"its image can't be mounted: {error}\n")
        sys.stderr.flush()
        os._exit(1)


def _create_container(spec: ContainerSpec, channel: Channel) -> PrivateFolders:
    """Continue as process 1 of the container, in its folder, and send the host the device's socket."""
    hosts_file, temporary = spec.folder.with_suffix(".hosts"), spec.folder.with_suffix(".tmp")
    with hosts_file.open("a") as hosts:
        # The process that stays outside holds the lock until this incarnation has no process left.
        fcntl.flock(hosts, fcntl.LOCK_EX)
        namespaces.become_init(channel.fileno(), as_nobody=spec.image is not None)
    hosts_file.write_text(spec.hosts)
    if wipe_request(spec).exists() or not _marker(spec).exists():
        _marker(spec).unlink(missing_ok=True)
        wipe_request(spec).unlink(missing_ok=True)
        shutil.rmtree(spec.folder, ignore_errors=True)
        shutil.rmtree(temporary, ignore_errors=True)
        spec.folder.mkdir()
    namespaces.set_up_host(spec.name, hosts_file)
    if _marker(spec).exists():
        namespaces.skip_process_ids()
    paths = os.pathsep.join(value for name, value in spec.environment.items() if name.endswith(("PATH", "HOME", "PWD")))
    needed = (sys.executable, *sys.path, *spec.needed, *spec.shared_paths, *paths.split(os.pathsep))
    private = make_private(temporary, needed, _run_folder(spec) if spec.has_strict_files else None)
    if spec.image is None:
        with suppress(FileExistsError, PermissionError):  # the machine's own is needed, or /run is not private
            os.symlink(spec.folder, NODE_FOLDER)
    else:
        _prepare_for_image(spec, spec.image)
        _mount_image(spec)
    os.chdir(spec.folder)
    with create_device(spec.address, spec.netmask, spec.mtu) as device:
        channel.send_descriptor(device.fileno())  # only the host keeps it, so a crashed node is silent at once
    if not spec.run:  # a server keeps the default, since its lack of ports would be a finding
        reuse_closed_ports()
    return private


def main() -> None:
    """Run until the host closes the channel."""
    channel = Channel(socket.socket(fileno=int(sys.argv[1])))
    requests = iter(channel)
    spec = next(requests)
    private = _create_container(spec, channel)
    init = Init(spec, channel)
    init.start_agent(int(sys.argv[2]))  # first, since the user's client may write anywhere
    if spec.sync_file is not None or spec.has_strict_files:
        init.intercept_calls(private)
    threading.Thread(target=init.supervise, daemon=True).start()
    if spec.disk_size:
        threading.Thread(target=disk_size.watch, args=(spec.folder, spec.disk_size), daemon=True).start()
    for request in requests:
        if hasattr(request, "command"):  # its class is not that of `__main__`
            init.requested.put(request)
        else:
            init.signal(request.number)


if __name__ == "__main__":
    main()
