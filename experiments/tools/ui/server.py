"""Listens on the loopback interface, and passes requests to the application."""

import errno
import logging
import secrets
import socket
from pathlib import Path
from urllib.parse import urlencode

from waitress.server import create_server

from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.ui.app import create_app
from splitbrain.experiments.tools.ui.guard import HOST, Guard

PORT = 7427  # fixed, so that bookmarks outlive a restart
PORTS_TRIED = 100
LARGEST_REQUEST_BYTES = 10_000_000


class Server:
    """A listening socket, and the application that will answer on it."""

    def __init__(self, store: Path, port: int | None) -> None:
        """Listen on a port, or with None on the first free one from PORT. Raises BadRequest."""
        self.store = store.resolve()
        self._socket = _listen(port)
        self.guard = Guard(self._socket.getsockname()[1], secrets.token_urlsafe(24))
        self.app = create_app(self.store, self.guard)

    def url(self, path: str = "/", **query: str) -> str:
        """The address of a page, with the token."""
        return f"http://{HOST}:{self.guard.port}{path}?{urlencode(query | {'token': self.guard.token})}"

    def serve(self) -> None:
        """Answer requests until KeyboardInterrupt."""
        logging.getLogger("waitress").setLevel(logging.ERROR)  # it warns whenever a request waits for a thread
        create_server(self.app, sockets=[self._socket], max_request_body_size=LARGEST_REQUEST_BYTES).run()

    def close(self) -> None:
        """Free the port."""
        self._socket.close()


def _listen(port: int | None) -> socket.socket:
    for candidate in range(PORT, PORT + PORTS_TRIED) if port is None else [port]:
        try:
            return socket.create_server((HOST, candidate))
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise BadRequest(f"can't listen on port {candidate}: {error.strerror}; try --port 0") from error
    raise BadRequest(f"port {port or PORT} is in use; choose another with --port, or any free one with --port 0")
