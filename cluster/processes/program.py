"""The process of a program, in virtual or in real time. Both implement `splitbrain.actors.programs.process.Process`."""

import os
import shlex
import signal
import struct
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from splitbrain.actors.programs.process import Launch, Output
from splitbrain.cluster.failures import FabricError

LOCKSTEP = Path(__file__).with_name("lockstep")
HEADER = struct.Struct("qqq")  # of `struct ask` and `struct answer` in lockstep.c
ENDED, CANNOT_STEP = 1, 2
NEVER = (1 << 63) - 1
KEPT_VARIABLES = ("PATH", "HOME", "LANG")  # any other moves Go's garbage collections, and so changes the run
UPTIME_NS = 1_000_000_000_000  # Go fails on a monotonic clock that begins at 0
POLL_NS = 1_000_000
LAST_BYTES, LAST_LINES = 4_000, 10
PIPE_BYTES = 1 << 16


class CannotStep(FabricError):
    """The program can't run in virtual time. That is no fault of the program."""


class Child:
    """A process group with pipes for its input and output, and a temporary working folder."""

    def __init__(self, arguments: Sequence[str], environment: Mapping[str, str] | None, log: Path | None) -> None:
        """Start it. Its standard error is appended to `log`, by default to a temporary file."""
        self._folder = tempfile.TemporaryDirectory(prefix="splitbrain-program-")
        self._log = log or Path(self._folder.name, "stderr")
        self._log.parent.mkdir(parents=True, exist_ok=True)
        with self._log.open("ab") as errors:
            self._child = subprocess.Popen(
                arguments,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
                cwd=self._folder.name,
                env=environment,
                process_group=0,
            )
        assert self._child.stdin is not None
        assert self._child.stdout is not None
        self._input, self._output = self._child.stdin, self._child.stdout

    def last_errors(self) -> str:
        with self._log.open("rb") as log:
            log.seek(max(0, self._log.stat().st_size - LAST_BYTES))
            return "\n".join(log.read().decode(errors="replace").splitlines()[-LAST_LINES:])

    def signal(self, number: int) -> None:
        """Signal all of its processes."""
        with suppress(ProcessLookupError):
            os.killpg(self._child.pid, number)

    def kill(self) -> None:
        self.signal(signal.SIGKILL)
        self._child.wait()
        self._input.close()
        self._output.close()
        self._folder.cleanup()


class SteppedProcess(Child):
    """Runs only within `step`, and sees only the clocks that it is given there."""

    def __init__(self, launch: Launch, log: Path | None) -> None:
        environment = {name: os.environ[name] for name in KEPT_VARIABLES if name in os.environ}
        super().__init__([str(LOCKSTEP), str(launch.seed), *shlex.split(launch.command)], environment, log)

    def step(self, monotonic_ns: int, wall_ns: int, data: bytes) -> Output:
        """Raises CannotStep."""
        os.write(self._input.fileno(), HEADER.pack(monotonic_ns + UPTIME_NS, wall_ns, len(data)) + data)
        wake_ns, state, length = HEADER.unpack(self._output.read(HEADER.size))
        printed = self._output.read(length)
        if state == CANNOT_STEP:
            raise CannotStep(printed.decode())
        if state == ENDED:
            return Output(b"", None, printed.decode())
        return Output(printed, None if wake_ns == NEVER else wake_ns - UPTIME_NS)


class FreeProcess(Child):
    """Runs by itself in real time, and is polled."""

    def __init__(self, launch: Launch, log: Path | None) -> None:
        super().__init__(shlex.split(launch.command), None, log)
        self._unwritten = b""
        os.set_blocking(self._input.fileno(), False)  # a paused program must not stop the loop
        os.set_blocking(self._output.fileno(), False)

    def step(self, monotonic_ns: int, wall_ns: int, data: bytes) -> Output:
        self._unwritten += data
        with suppress(BlockingIOError, BrokenPipeError):
            self._unwritten = self._unwritten[os.write(self._input.fileno(), self._unwritten) :]
        try:
            printed = os.read(self._output.fileno(), PIPE_BYTES)
        except BlockingIOError:
            return Output(b"", monotonic_ns + POLL_NS)
        if not printed:
            return Output(b"", None, f"exited with status {self._child.wait()}")
        return Output(printed, monotonic_ns + POLL_NS)


def start_process(launch: Launch, log: Path | None) -> SteppedProcess | FreeProcess:
    """Start a program, with its standard error appended to `log`. Raises OSError."""
    return (SteppedProcess if launch.clock == "virtual" else FreeProcess)(launch, log)
