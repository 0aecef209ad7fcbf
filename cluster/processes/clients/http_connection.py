"""The connection of a `client` that maps functions to HTTP requests. `http_client.py` serves earlier defaults."""

import select
from contextlib import ExitStack, closing
from typing import Any

from splitbrain.actors.real.agent_messages import HttpResult
from splitbrain.actors.real.connection import Connection, ErrorReply
from splitbrain.actors.real.http_replies import (
    REDIRECTS,
    HttpReply,
    NoValue,
    ReportedRole,
    beginning_of,
    host_in,
    is_good,
    result_of,
    role_in,
)
from splitbrain.actors.real.http_requests import (
    PORT,
    READY,
    ROLE,
    follows_redirects,
    has_role_request,
    request_for,
    template_of,
)
from splitbrain.cluster.processes.clients.http_exchange import Exchange
from splitbrain.cluster.processes.mistakes import WrongResult, as_value

HEALTH_CHECKS = 3  # that are sent within a server's time limit, if none is answered
HOSTS_FILE = "/etc/hosts"  # in a container, it has the names of the run


class StrictHttpConnection(Connection):
    """Probes a server, or sends it one request. With `whole_redirects`, `http_redirects.py` replaces `invoke`."""

    _is_reusable = False

    def __init__(self, address: str, settings: Any, timeout_s: float) -> None:
        self._address, self._settings, self._client = address, settings, settings.client
        self._timeout_s = timeout_s
        self._exchange = Exchange(address, self._client[PORT], timeout_s)

    def invoke(self, function: str, key: str, value: Any) -> HttpResult | None:
        """The result of the whole reply; None if the connection has ended before it."""
        try:
            self._exchange.send(request_for(self._client, function, {"key": key, "value": value}))
            reply = self._exchange.receive()
        except ConnectionError:
            return None
        try:
            result = result_of(reply, template_of(self._client, function), function, key=key, is_read=value is None)
        except NoValue as error:
            raise WrongResult(f"the server answered {function} with {beginning_of(reply.body)}; {error}") from None
        if result.error and reply.status in REDIRECTS and follows_redirects(self._client):
            host, quoted = host_in(reply.location, self._client[PORT]), f"Location: {reply.location}".encode()
            return result._replace(body=beginning_of(quoted), redirect_host=host and _listed_address(host))
        return result._replace(value=as_value(result.value))

    def role(self) -> ReportedRole | None:
        if not has_role_request(self._client):
            return None
        self.close()  # or it would occupy a server that has one thread
        with closing(Exchange(self._address, self._client[PORT], self._timeout_s)) as exchange:
            exchange.send(request_for(self._client, ROLE, {}))
            return role_in(exchange.receive(), self._client[ROLE])

    def is_ready(self) -> bool:
        self.close()  # or it would occupy a server that has one thread
        if READY in self._client:
            reply = self._check_health()
            if not is_good(reply.status, template_of(self._client, READY), is_read=True):
                raise ErrorReply(f"HTTP {reply.status} {beginning_of(reply.body)}".strip())
        return True

    def close(self) -> None:
        self._exchange.close()

    def _check_health(self) -> HttpReply:
        """The first reply to the health check, however slow. A starting server may ignore one, so more follow."""
        shorter_s, longer_s = sorted((self._settings.ready_within_ns / 1e9, self._settings.restart_within_ns / 1e9))
        pause_s = shorter_s / HEALTH_CHECKS
        waiting: list[Exchange] = []
        with ExitStack() as stack:
            while len(waiting) * pause_s < longer_s:
                waiting.append(stack.enter_context(closing(Exchange(self._address, self._client[PORT], longer_s))))
                waiting[-1].send(request_for(self._client, READY, {}))
                if answered := select.select(waiting, (), (), pause_s)[0]:
                    return answered[0].receive()
        raise TimeoutError("the health check got no reply")


def _listed_address(host: str) -> str:
    """The only address of a name of the run; any other host as it is."""
    addresses = addresses_of(host)
    return addresses[0] if len(addresses) == 1 else host


def addresses_of(host: str) -> list[str]:
    """The addresses of a name of the run; any other host as it is. A resolver would query name servers."""
    with open(HOSTS_FILE, encoding="utf-8") as lines:
        return [words[0] for line in lines if host in (words := line.lower().split())[1:]] or [host]
