"""A node's stepper: process 1 of its namespaces, which runs its commands. stepper/commands.c is the other side."""

import os
import struct
import subprocess
import weakref
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from splitbrain.cluster.failures import CannotStep, FabricError, OutsideWrite
from splitbrain.cluster.processes import disk_size
from splitbrain.cluster.processes.program import HEADER, LOCKSTEP, NEVER, PAUSE_REQUEST, PIPE_BYTES, UPTIME_NS

SPAWN, CHANNEL, OUTPUT, EXITED, KILL_ALL, SIGNAL, KILL = range(7)
FRAME_HEADER = struct.Struct("QII")  # key, kind, length
SPAWN_HEADER = struct.Struct("IIII")
END_WITHIN_S = 10
CALL_BEGINS = 80  # the kind of a frame; see `failpoints.py`
WRITES_OUTSIDE, EXCEEDS_DISK, MAY_HALT = 3, 4, 5  # outcomes of a step


class Frame(NamedTuple):
    """A message from the stepper. Kinds from 0 are for commands, from 32 for sockets, and from 64 for files."""

    kind: int
    key: int
    data: bytes


def exit_code(data: bytes) -> int:
    """The exit code in an EXITED frame; a negative one is a signal."""
    return os.waitstatus_to_exitcode(int.from_bytes(data, "little"))


class NodeStepper:
    """Its processes run only within `step`. All other methods but `close` take effect in the next step."""

    def __init__(
        self,
        name: str,
        address: str,
        *,
        seed: int,
        hosts: str,
        environment: Mapping[str, str],
        mounts: Mapping[str, str] | None = None,
        shared_paths: Sequence[str] | None = None,
        java_batch: bool = True,
        has_image: bool = False,
        binary: Path = LOCKSTEP,
    ) -> None:
        """Create the node, with an empty disk and no process. Raises CannotStep and OSError.

        Args:
            name: its host name.
            address: its IPv4 address.
            seed: for random bytes and the order of threads.
            hosts: the text of its /etc/hosts.
            environment: all variables of its commands.
            mounts: a path in the node -> the file or folder of the machine that it shows.
            shared_paths: what guarded commands may change on the machine; None: as without `strict_files`.
            java_batch: whether each JVM gets -Xbatch.
            has_image: whether its commands may enter an image.
            binary: the stepper's executable.
        """
        flags = ["-t"] if os.environ.get("SPLITBRAIN_TRACE_CALLS") else []
        flags += [] if java_batch else ["-j"]
        flags += ["-r"] if has_image else []
        paths = [path for pair in (mounts or {}).items() for path in pair]
        strict = [] if shared_paths is None else ["-f", *(f"-w{path}" for path in shared_paths)]
        command = [str(binary), *flags, *strict, "-n", name, "-a", address, "-h", hosts, str(seed), *paths]
        self._process = subprocess.Popen(
            command, bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env={}, process_group=0
        )
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        self._input, self._output = self._process.stdin.fileno(), self._process.stdout.fileno()
        self._end = weakref.finalize(self, _end, os.getpid(), self._process)
        self._name, self._environment = name, environment
        self.mounts = tuple(mounts or ())
        self._queued: list[bytes] = []
        self._settings = b""  # frames that call for no step
        self._pauses = b""  # requests that precede the next step
        self._is_in_step = False
        self.on_call: Callable[[int, bytes], bool] = lambda *_: False  # gets CALL_BEGINS; returns whether to halt
        self.pid = self._process.pid  # of the process that stays outside its namespace of process ids
        self.root = Path(f"/proc/{self._process.pid}/root")  # its `/`, as this process reaches it
        self.wake_ns = NEVER  # when it needs its next step, on the monotonic clock
        try:
            self.step(-UPTIME_NS, 0)
        except BaseException:
            self.close()
            raise

    @property
    def has_frames(self) -> bool:
        """Whether frames wait for a step."""
        return bool(self._queued)

    def send(self, kind: int, key: int, data: bytes = b"") -> None:
        """Queue a frame."""
        self._queued += FRAME_HEADER.pack(key, kind, len(data)), data

    def configure(self, kind: int, key: int) -> None:
        """Queue a frame that waits for the next step. One more step would end the short sleeps earlier."""
        self._settings += FRAME_HEADER.pack(key, kind, 0)

    def spawn(
        self,
        key: int,
        arguments: Sequence[str],
        *,
        environment: Mapping[str, str] | None = None,
        has_channel: bool = False,
        is_guarded: bool = False,
    ) -> None:
        """Start a command, with more variables. Its output and errors come as OUTPUT frames, and its end as EXITED.

        With `has_channel` its standard input is a socket, which carries CHANNEL frames in both directions. With
        `is_guarded`, a step raises OutsideWrite before it changes a file of the machine.
        """
        variables = [f"{name}={value}" for name, value in {**self._environment, **(environment or {})}.items()]
        strings = b"".join(os.fsencode(text) + b"\0" for text in (*arguments, *variables))
        self.send(SPAWN, key, SPAWN_HEADER.pack(len(arguments), len(variables), has_channel, is_guarded) + strings)

    def kill(self, key: int) -> None:
        """Kill all processes in a command's session."""
        self.send(KILL, key)

    def kill_all(self) -> None:
        """End all processes as a crash does, without EXITED frames. Files stay, and shared memory is lost."""
        self._pauses = b""  # they never get SIGCONT
        self.send(KILL_ALL, 0)

    def pause(self, monotonic_ns: int) -> None:
        """Give all processes SIGSTOP at this time, and SIGCONT at the next step, which is due from now on."""
        self._pauses += HEADER.pack(monotonic_ns + UPTIME_NS, 0, PAUSE_REQUEST)
        self.wake_ns = min(self.wake_ns, monotonic_ns)

    def step(self, monotonic_ns: int, wall_ns: int) -> list[Frame]:
        """Deliver the queued frames, and run until all threads wait. Raises CannotStep and OutsideWrite."""
        data, self._settings = self._settings + b"".join(self._queued), b""
        self._queued.clear()
        self._is_in_step = True
        self._write(self._pauses + HEADER.pack(monotonic_ns + UPTIME_NS, wall_ns, len(data)) + data)
        self._pauses = b""
        frames: list[Frame] = []
        while True:
            wake_ns, outcome, response = self._read_response()
            halts = self._take_frames(response, frames)
            if outcome != MAY_HALT:
                break
            self._write(bytes([halts]))
        self._is_in_step = False
        self.wake_ns = NEVER if wake_ns == NEVER else wake_ns - UPTIME_NS
        return frames

    def _read_response(self) -> tuple[int, int, bytes]:
        """The wake-up time, the outcome, and the response with its header. Raises as `step`."""
        response = self._read(os.read(self._output, PIPE_BYTES), HEADER.size)
        wake_ns, outcome, length = HEADER.unpack_from(response)
        response = self._read(response, HEADER.size + length)
        if outcome in (0, MAY_HALT):
            return wake_ns, outcome, response
        self._is_in_step = False
        if outcome == WRITES_OUTSIDE:
            raise OutsideWrite(self._name, response[HEADER.size :].decode(errors="replace"))
        if outcome == EXCEEDS_DISK:
            raise FabricError(f"on {self._name}, {disk_size.exceeded(int(response[HEADER.size :]))}")
        raise CannotStep(response[HEADER.size :].decode(errors="replace"))

    def _take_frames(self, response: bytes, frames: list[Frame]) -> bool:
        """Pass its calls to `on_call`, and append its other frames. Returns whether to halt at the last call."""
        halts, end = False, HEADER.size
        while end < len(response):
            key, kind, length = FRAME_HEADER.unpack_from(response, end)
            end += FRAME_HEADER.size + length
            if kind == CALL_BEGINS:
                halts = self.on_call(key, response[end - length : end])
            else:
                frames.append(Frame(kind, key, response[end - length : end]))
        return halts

    def close(self) -> int:
        """End all processes, and free the disk. Returns the stepper's exit code."""
        if self._is_in_step:
            self._process.kill()
        self._end()
        return self._process.returncode

    def _write(self, data: bytes) -> None:
        try:
            while data:
                data = data[os.write(self._input, data) :]
        except BrokenPipeError:
            raise self._ended() from None

    def _read(self, start: bytes, length: int) -> bytes:
        if len(start) >= length:
            return start
        response = bytearray(start)
        while len(response) < length:
            if not (data := os.read(self._output, PIPE_BYTES)):
                raise self._ended()
            response += data
        return bytes(response)

    def _ended(self) -> CannotStep:
        return CannotStep(f"the stepper exited with status {self._process.wait()}")


def _end(owner: int, process: subprocess.Popen[bytes]) -> None:
    if os.getpid() != owner:  # a forked process has collected its copy
        return
    with process:
        with suppress(subprocess.TimeoutExpired):
            process.communicate(HEADER.pack(0, 0, -1), timeout=END_WITHIN_S)
        process.kill()
