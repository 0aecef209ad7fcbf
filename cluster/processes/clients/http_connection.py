"""The connection of a `client` that maps functions to HTTP requests.

It follows the redirects that lead to its own server (RFC 9110, 10.2.2 and 15.4). It only reports the others:
`HttpClient` knows which hosts are servers of the service, and passes the operation on to a connection to that one.
"""

import time
from http import HTTPStatus
from string import punctuation
from typing import Any
from urllib.parse import quote, urljoin, urlsplit

from splitbrain.actors.real.agent_messages import HttpResult, Relocated
from splitbrain.actors.real.http_replies import (
    READ_REDIRECTS,
    REDIRECTS,
    HttpReply,
    NoValue,
    beginning_of,
    host_in,
    is_good,
    result_of,
)
from splitbrain.actors.real.http_requests import PORT, HttpRequest, follows_redirects, request_for, template_of
from splitbrain.cluster.processes.clients.http_exchange import Exchange
from splitbrain.cluster.processes.clients.http_probe import HttpProbe
from splitbrain.cluster.processes.mistakes import WrongResult, as_value

HOSTS_FILE = "/etc/hosts"  # in a container, it has the names of the run


class HttpConnection(HttpProbe):
    """Sends an operation's requests to one server, all within the operation's time limit."""

    _is_reusable = False

    def invoke(self, function: str, key: str, value: Any) -> HttpResult | None:
        """The result of the last reply; None if a connection has ended before it."""
        deadline_s, port = time.monotonic() + self._timeout_s, self._client[PORT]
        relocated = value if isinstance(value, Relocated) else Relocated(value)
        first_request = request_for(self._client, function, {"key": key, "value": relocated.value})
        first_url = f"http://{self._address}:{port}{first_request.target}"
        is_read = relocated.value is None
        try:
            while True:
                self._exchange.send(_relocated_request(first_request, relocated))
                reply = self._exchange.receive()
                result = self._result_of(reply, function, key, is_read=is_read)
                if not self._is_followed(reply.status, function, is_read=is_read):
                    return result
                result = result._replace(body=beginning_of(f"Location: {reply.location}".encode()))
                url = _resolved(reply, relocated.urls[-1] if relocated.urls else first_url)
                if url is None or (host := host_in(url, port)) is None:
                    return result
                relocated, addresses = _followed(relocated, reply.status, url), _addresses_of(host)
                if self._address not in addresses:
                    return result._replace(redirect_host=addresses[0], relocated=relocated)
                if relocated.is_loop:
                    return result
                self._reconnect(deadline_s)
        except ConnectionError:
            return None

    def _result_of(self, reply: HttpReply, function: str, key: str, *, is_read: bool) -> HttpResult:
        try:
            result = result_of(reply, template_of(self._client, function), function, key=key, is_read=is_read)
        except NoValue as error:
            raise WrongResult(f"the server answered {function} with {beginning_of(reply.body)}; {error}") from None
        return result._replace(value=as_value(result.value))

    def _is_followed(self, status: int, function: str, *, is_read: bool) -> bool:
        is_final = is_good(status, template_of(self._client, function), is_read=is_read)
        is_redirect = status in REDIRECTS or (is_read and status in READ_REDIRECTS)
        return follows_redirects(self._client) and is_redirect and not is_final

    def _reconnect(self, deadline_s: float) -> None:
        self.close()  # or it would occupy a server that has one thread
        if (left_s := deadline_s - time.monotonic()) <= 0:
            raise TimeoutError("timed out")
        self._exchange = Exchange(self._address, self._client[PORT], left_s)


def _resolved(reply: HttpReply, base_url: str) -> str | None:
    """The URL that a reply's `Location` means; None if it is missing or malformed."""
    try:
        return urljoin(base_url, quote(reply.location, safe=punctuation)) if reply.location else None
    except ValueError:
        return None


def _addresses_of(host: str) -> list[str]:
    """The addresses of a name of the run; any other host as it is. A resolver would query name servers."""
    with open(HOSTS_FILE, encoding="utf-8") as lines:
        return [words[0] for line in lines if host in (words := line.lower().split())[1:]] or [host]


def _followed(relocated: Relocated, status: int, url: str) -> Relocated:
    return Relocated(
        relocated.value,
        (*relocated.urls, url),
        is_get=relocated.is_get or status == HTTPStatus.SEE_OTHER,
        may_have_run=relocated.may_have_run or status in READ_REDIRECTS,
    )


def _relocated_request(request: HttpRequest, relocated: Relocated) -> HttpRequest:
    """Only a 303 changes the method. A 301 or 302 may do so too, but a read by POST would then lose its query."""
    if not relocated.urls:
        return request
    url = urlsplit(relocated.urls[-1])
    target = url.path or "/"
    if url.query:
        target += f"?{url.query}"
    headers = {"Host": url.netloc.rpartition("@")[2]} | request.headers
    if not relocated.is_get or request.method == "HEAD":
        return HttpRequest(request.method, target, request.body, headers)
    headers = {name: text for name, text in headers.items() if not name.startswith("Content-")}
    return HttpRequest("GET", target, None, headers)
