"""One HTTP/1.1 request and its reply, on a TCP connection of their own.

A server may close an idle connection while a request is on its way. A client that kept connections could then only
repeat the request, or report an error that no fault has caused.
"""

import re
import socket
import time

import h11

from splitbrain.actors.real.http_replies import DEFAULT_PORT, HttpReply
from splitbrain.actors.real.http_requests import HttpRequest

CHUNK_BYTES = 1 << 16
MOST_HEADER_BYTES = 1 << 20
METHODS_WITH_BODY = ("POST", "PUT", "PATCH")  # some servers require their length even if it is 0
VERSION_PREFIX = b"HTTP/"


class Exchange:
    """Connects, sends and receives within one time limit. Each step raises TimeoutError after it."""

    def __init__(self, address: str, port: int, timeout_s: float) -> None:
        self._deadline_s = time.monotonic() + timeout_s
        self._host = address if port == DEFAULT_PORT else f"{address}:{port}"
        self._socket = socket.create_connection((address, port), timeout_s)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._parser = h11.Connection(h11.CLIENT, MOST_HEADER_BYTES)
        self._unparsed = b""
        self._head = b""  # of the last reply
        self._is_at_end = False  # whether the server has closed the connection

    def send(self, request: HttpRequest) -> None:
        headers = {"Host": self._host, "Accept-Encoding": "identity", "Connection": "close"} | request.headers
        body = request.body or b""
        if body or request.method in METHODS_WITH_BODY:
            headers["Content-Length"] = str(len(body))
        fields = [(name, value.strip()) for name, value in headers.items()]
        head = self._parser.send(h11.Request(method=request.method, target=request.target, headers=fields))
        self._socket.sendall(head + self._parser.send(h11.Data(data=body)) + self._parser.send(h11.EndOfMessage()))

    def receive(self) -> HttpReply:
        """The final reply; interim ones are skipped (RFC 9110, 15.2).

        Raises: ConnectionError if the connection ends before the reply does; h11.RemoteProtocolError if it is no HTTP.
        """
        status, body = 0, bytearray()
        while not isinstance(event := self._next_event(), h11.EndOfMessage):
            if isinstance(event, h11.Response):
                status = event.status_code
            elif isinstance(event, h11.Data):
                body += event.data
        return HttpReply(status, bytes(body), has_length=not self._is_at_end, location=_location_in(self._head))

    def fileno(self) -> int:
        return self._socket.fileno()

    def close(self) -> None:
        self._socket.close()

    def _next_event(self) -> object:
        try:
            while (event := self._parser.next_event()) is h11.NEED_DATA:
                if (data := self._take_unparsed()) or self._is_at_end:
                    self._parser.receive_data(data)
                else:
                    self._read()
        except h11.RemoteProtocolError:
            if self._is_at_end:
                raise ConnectionResetError("the server closed the connection before the end of its reply") from None
            raise
        return event

    def _read(self) -> None:
        if (left_s := self._deadline_s - time.monotonic()) <= 0:
            raise TimeoutError("timed out")
        self._socket.settimeout(left_s)
        data = self._socket.recv(CHUNK_BYTES)
        self._is_at_end = not data
        self._unparsed += data

    def _take_unparsed(self) -> bytes:
        """The next bytes for the parser. A head is held back until it is whole or too long."""
        data = self._unparsed
        if self._parser.their_state is h11.SEND_RESPONSE and VERSION_PREFIX.startswith(data[: len(VERSION_PREFIX)]):
            if blank_line := re.search(rb"\n\r?\n", data):
                self._head, self._unparsed = data[: blank_line.start()], data[blank_line.end() :]
                return _framing_of(self._head)
            if len(data) <= MOST_HEADER_BYTES:
                return b""
        self._unparsed = b""
        return data


def _location_in(head: bytes) -> str:
    values = (line.partition(b":")[2] for line in head.split(b"\n") if line.lower().startswith(b"location:"))
    return next(values, b"").strip().decode(errors="replace")


def _framing_of(head: bytes) -> bytes:
    """A reply's head with only its status and the headers that say where its body ends.

    h11 refuses replies that curl reads: those with a malformed header, the coding `identity`, or a repeated coding.
    """
    status, *lines = re.sub(rb"\r?\n[ \t]+", b" ", head).split(b"\n")
    kept, codings = [status.removesuffix(b"\r")], []
    for line in lines:
        name, _, value = line.lower().partition(b":")
        if name == b"content-length":
            kept.append(line.rstrip())
        elif name == b"transfer-encoding":
            codings += value.replace(b",", b" ").split()
    kept += (b"Transfer-Encoding: " + coding for coding in dict.fromkeys(codings) if coding != b"identity")
    return b"\r\n".join(kept) + b"\r\n\r\n"
