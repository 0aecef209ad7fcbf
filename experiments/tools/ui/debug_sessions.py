"""The server's side of the debugger's processes, and the targets that the user has trusted."""

import socket
import subprocess
import sys
import threading
from hashlib import sha256
from multiprocessing.connection import Connection
from pathlib import Path

import msgspec

from splitbrain.experiments.text.bad_request import BadRequest

PROGRESS, RESULT, ERROR = b"P", b"R", b"E"  # the first byte of a worker's message
MOST_WORKERS = 3  # each may hold a gigabyte
EXIT_WITHIN_S = 3
ENDED = "The debugger's process has ended. If you did not stop it, see the terminal, or whether memory is short."


class Opening(msgspec.Struct, frozen=True):
    """What a worker opens."""

    path: str
    choice: int  # among the runs of a file
    is_trusted: bool
    store: str


class Worker:
    """A process of `debug_worker.py`."""

    def __init__(self, opening: Opening) -> None:
        self.progress = ""  # of the request that it works on
        ours, theirs = socket.socketpair()
        with theirs:
            # -P: the current folder may be someone else's, and no module of it may be imported.
            command = [sys.executable, "-P", "-m", f"{__package__}.debug_worker", str(theirs.fileno())]
            self.process = subprocess.Popen(
                [*command, msgspec.json.encode(opening).decode()],
                stdin=subprocess.PIPE,
                stdout=2,  # what a system prints must not follow the document of --json
                pass_fds=[theirs.fileno()],
                start_new_session=True,
            )
        self._connection, self._lock = Connection(ours.detach()), threading.Lock()

    def request(self, body: bytes) -> bytes:
        """Send a request, and wait for its result as JSON. Raises BadRequest."""
        with self._lock:
            try:
                self._connection.send_bytes(body)
                while (message := self._connection.recv_bytes()).startswith(PROGRESS):
                    self.progress = message[1:].decode()
            except EOFError, OSError:
                raise BadRequest(ENDED) from None
            finally:
                self.progress = ""
        if message.startswith(ERROR):
            raise BadRequest(message[1:].decode())
        return message[1:]

    def end(self) -> None:
        """End the process, also in the middle of a request."""
        try:
            self.process.communicate(timeout=EXIT_WITHIN_S)  # closes its standard input
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()


class Sessions:
    """The workers of one server."""

    def __init__(self) -> None:
        self.target: Path | None = None  # of the command line, the only file that may be outside the store
        self.trusts_target = False
        self._trusted: dict[Path, bytes] = {}  # with a hash, since another file may take a trusted one's name
        self._workers: dict[Opening, Worker] = {}  # the last used one last
        self._lock = threading.Lock()

    def trust(self, path: Path) -> None:
        """Allow a file, as it is now, to execute what it names."""
        self._trusted[path] = sha256(path.read_bytes()).digest()

    def is_trusted(self, path: Path) -> bool:
        if path == self.target and self.trusts_target:
            return True
        return path in self._trusted and self._trusted[path] == sha256(path.read_bytes()).digest()

    def worker(self, opening: Opening) -> Worker:
        """The worker for a target. Starting one may end the one that was used longest ago."""
        with self._lock:
            worker = self._workers.pop(opening, None)
            if worker is None or worker.process.poll() is not None:
                worker = Worker(opening)
            self._workers[opening] = worker
            if len(self._workers) > MOST_WORKERS:
                self._workers.pop(next(iter(self._workers))).end()
            return worker

    def progress(self, opening: Opening) -> str:
        """What a target's worker is doing; "" if nothing that takes long."""
        worker = self._workers.get(opening)
        return worker.progress if worker else ""

    def end(self, opening: Opening | None = None) -> None:
        """End a target's worker, or all."""
        with self._lock:
            for key in [key for key in self._workers if opening in (None, key)]:
                self._workers.pop(key).end()
