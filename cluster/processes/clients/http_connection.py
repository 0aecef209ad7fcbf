"""The connection of a `client` that maps functions to HTTP requests. `http_client.py` serves earlier defaults."""

import select
from contextlib import ExitStack, closing
from typing import Any

from splitbrain.actors.real.agent_messages import HttpResult
from splitbrain.actors.real.connection import Connection, ErrorReply
from splitbrain.actors.real.http_replies import HttpReply, NoValue, beginning_of, is_good, result_of
from splitbrain.actors.real.http_requests import PORT, READY, request_for, template_of
from splitbrain.cluster.processes.clients.http_exchange import Exchange
from splitbrain.cluster.processes.mistakes import WrongResult, as_value

HEALTH_CHECKS = 3  # that are sent within a server's time limit, if none is answered


class StrictHttpConnection(Connection):
    """Sends one request, and follows no redirect."""

    _is_reusable = False

    def __init__(self, address: str, settings: Any, timeout_s: float) -> None:
        self._address, self._settings, self._client = address, settings, settings.client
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
        return result._replace(value=as_value(result.value))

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
