"""A client of Prometheus's remote write protocol 1.0: a protobuf message in Snappy's block format, sent by POST.

Source: https://prometheus.io/docs/specs/prw/remote_write_spec/
"""

import os
import struct
import time
from base64 import b64encode
from collections.abc import Iterable, Mapping, Sequence
from email.utils import parsedate_to_datetime
from functools import cache, partial
from http import HTTPStatus
from typing import Any, NamedTuple, cast
from urllib.parse import unquote_to_bytes, urlsplit

import cramjam
import requests
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

from splitbrain.experiments.results.meters.meters import Labels
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.printable import printable
from splitbrain.experiments.views.exporters.retries import Refused, Unavailable, retried

TOKEN_VARIABLE = "PROMETHEUS_TOKEN"
TENANT_VARIABLE = "PROMETHEUS_TENANT"
WRITE_PATH = "/api/v1/write"
TIMEOUT_S = 10.0
MAX_REPLY_CHARACTERS = 200
STALE: float = struct.unpack("<d", struct.pack("<Q", 0x7FF0000000000002))[0]
"""The NaN that ends a series. Without it, queries repeat the last value for 5 minutes."""

_HEADERS = {
    "Content-Encoding": "snappy",
    "Content-Type": "application/x-protobuf",
    "User-Agent": "splitbrain",
    "X-Prometheus-Remote-Write-Version": "0.1.0",
}
_TOO_OLD = ("out of bounds", "too old", "too-old", "too far behind")


class TimeSeries(NamedTuple):
    """Some samples of one series."""

    labels: Labels  # with `__name__`, sorted by name
    samples: Sequence[tuple[int, float]]  # ms since 1970 and value, in order of time


class TooOld(Refused):
    """Some samples are older than the server accepts."""


class Receiver:
    """A server that accepts remote write. Its `url`, and all errors, are free of credentials.

    Raises: BadRequest if the URL or the environment's variables are malformed.
    """

    def __init__(self, url: str, environment: Mapping[str, str] = os.environ) -> None:
        """`url`: with a user and password for basic authentication; without a path, that of Prometheus is used."""
        try:
            parts = urlsplit(url)
            is_valid = parts.scheme in ("http", "https") and parts.hostname and parts.port != 0
        except ValueError:
            is_valid = False
        if not is_valid or "@" in parts.path + parts.query + parts.fragment:
            raise BadRequest(
                "--remote-write needs a URL such as http://localhost:9090; percent-encode a user or password in it"
            )
        parts_sent = parts._replace(netloc=parts.netloc.rpartition("@")[2], path=parts.path.rstrip("/") or WRITE_PATH)
        self._target = parts_sent.geturl()
        self.url = parts_sent._replace(query="", fragment="").geturl()
        self._session = requests.Session()
        self._session.headers.update(_HEADERS)
        token, tenant = (_header_value(environment, name) for name in (TOKEN_VARIABLE, TENANT_VARIABLE))
        if parts.username is not None:
            login = unquote_to_bytes(f"{parts.username}:{parts.password or ''}")
            self._session.headers["Authorization"] = f"Basic {b64encode(login).decode()}"
        elif token:
            self._session.headers["Authorization"] = f"Bearer {token}"
        if "Authorization" in self._session.headers:
            self._session.auth = lambda request: request  # otherwise an entry in ~/.netrc would replace the header
        if tenant:
            self._session.headers["X-Scope-OrgID"] = tenant

    def now_ms(self) -> int:
        """The time since 1970 that both this machine and the server have reached. Raises: see `write`."""
        return retried(self.probe_ms)

    def probe_ms(self, timeout_s: float = TIMEOUT_S) -> int:
        """Like `now_ms`, with one attempt: a request without samples."""
        date = self.post(encode([]), timeout_s).get("Date", "")
        now_ms = time.time_ns() // 1_000_000
        try:
            return min(now_ms, int(parsedate_to_datetime(date).timestamp()) * 1000)
        except ValueError:
            return now_ms

    def write(self, series: Iterable[TimeSeries]) -> None:
        """Send one request, and retry it for some time while the server is unavailable. Raises: Refused."""
        retried(partial(self.post, encode(series)))

    def post(self, body: bytes, timeout_s: float = TIMEOUT_S) -> Mapping[str, str]:
        """Send an encoded request once, and return the response's headers. Raises: Refused."""
        try:
            response = self._session.post(self._target, data=body, timeout=timeout_s, allow_redirects=False)
        except requests.exceptions.SSLError:
            remedy = "for a private certificate, set REQUESTS_CA_BUNDLE to its file; without TLS, use http://"
            raise Refused(f"no TLS connection to {self.url}: {remedy}") from None
        except requests.RequestException:  # its text may hold the URL's query
            raise Unavailable(f"no server responds at {self.url}") from None
        if not HTTPStatus.OK <= response.status_code < HTTPStatus.MULTIPLE_CHOICES:
            raise self._refusal(response)
        if "html" in response.headers.get("Content-Type", ""):
            raise Refused(f"{self.url} is a web page; give the URL for remote write, such as http://localhost:9090")
        return cast("Mapping[str, str]", response.headers)

    def _refusal(self, response: Any) -> Refused:
        status, reply = response.status_code, printable(" ".join(response.text.split())[:MAX_REPLY_CHARACTERS])
        refused = f"{self.url} refused the samples ({status})"
        if status in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN):  # the reply may repeat the credentials
            needs = f"set {TOKEN_VARIABLE} or put USER:PASSWORD@ in the URL; a tenant goes in {TENANT_VARIABLE}"
            return Refused(f"{refused}: {needs}")
        if status == HTTPStatus.TOO_MANY_REQUESTS or status >= HTTPStatus.INTERNAL_SERVER_ERROR:
            return Unavailable(f"{refused}: {reply}", status, response.headers)
        if status in (HTTPStatus.NOT_FOUND, HTTPStatus.METHOD_NOT_ALLOWED):
            flag = "start Prometheus with --web.enable-remote-write-receiver"
            return Refused(f"{refused}: {flag}; for another server, give its full URL for remote write")
        if status < HTTPStatus.BAD_REQUEST:
            return Refused(f"{refused}: redirects are not followed, so give the final URL")
        if any(words in reply for words in _TOO_OLD):
            remedy = "check both machines' clocks, or set storage.tsdb.out_of_order_time_window in its configuration"
            return TooOld(f"{refused}: {reply}; it accepts only recent samples: {remedy}")
        if "out of order" in reply or "duplicate sample" in reply:
            return Refused(f"{refused}: {reply}; send them again, and don't let a proxy drop the label `run` or `push`")
        return Refused(f"{refused}: {reply}")


def _header_value(environment: Mapping[str, str], variable: str) -> str:
    value = environment.get(variable, "").strip()
    if not (value.isascii() and value.isprintable()):
        raise BadRequest(f"{variable} has a character that HTTP can't send; set it to one line of ASCII")
    return value


def encode(series: Iterable[TimeSeries]) -> bytes:
    """The body of a request."""
    request = _request_class()()
    for labels, samples in series:
        message = request.timeseries.add()
        for name, text in labels:
            message.labels.add(name=name, value=text)
        for time_ms, value in samples:
            message.samples.add(timestamp=time_ms, value=value)
    return bytes(cramjam.snappy.compress_raw(request.SerializeToString()))


@cache
def _request_class() -> Any:
    """The class of `WriteRequest`. It is built here because generated code ties us to some versions of protobuf."""
    field = descriptor_pb2.FieldDescriptorProto
    messages: dict[str, dict[str, Any]] = {
        "Label": {"name": field.TYPE_STRING, "value": field.TYPE_STRING},
        "Sample": {"value": field.TYPE_DOUBLE, "timestamp": field.TYPE_INT64},
        "TimeSeries": {"labels": "Label", "samples": "Sample"},
        "WriteRequest": {"timeseries": "TimeSeries"},
    }
    file = descriptor_pb2.FileDescriptorProto(name="remote.proto", syntax="proto3")
    for name, fields in messages.items():
        message = file.message_type.add(name=name)
        for number, (key, kind) in enumerate(fields.items(), start=1):
            if kind in messages:
                message.field.add(name=key, number=number, type_name=f".{kind}", label=field.LABEL_REPEATED)
            else:
                message.field.add(name=key, number=number, type=kind)
    pool = descriptor_pool.DescriptorPool()
    pool.Add(file)
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("WriteRequest"))
