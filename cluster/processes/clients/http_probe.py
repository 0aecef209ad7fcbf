"""Probes a server whose `client` maps functions to HTTP requests."""

import select
from contextlib import ExitStack, closing
from typing import Any

from splitbrain.actors.real.connection import Connection, ErrorReply
from splitbrain.actors.real.http_replies import HttpReply, ReportedRole, beginning_of, is_good, role_in
from splitbrain.actors.real.http_requests import PORT, READY, ROLE, has_role_request, request_for, template_of
from splitbrain.cluster.processes.clients.http_exchange import Exchange

HEALTH_CHECKS = 3  # that are sent within a server's time limit, if none is answered


class HttpProbe(Connection):
    """Asks for a server's role and health. It executes no operations."""

    def __init__(self, address: str, settings: Any, timeout_s: float) -> None:
        self._address, self._settings, self._client = address, settings, settings.client
        self._timeout_s = timeout_s
        self._exchange = Exchange(address, self._client[PORT], timeout_s)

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
