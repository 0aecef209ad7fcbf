"""Probes a server whose `client` has both the requests `ready` and `role`.

Some systems answer `role` with an error status on all servers but the leader. The health check says whether they work.
"""

from contextlib import closing

from splitbrain.actors.real.http_replies import ReportedRole, beginning_of, is_good, role_in
from splitbrain.actors.real.http_requests import PORT, ROLE, request_for
from splitbrain.cluster.processes.clients.http_exchange import Exchange
from splitbrain.cluster.processes.clients.http_probe import HttpProbe


class HealthCheckedHttpProbe(HttpProbe):
    """An error status in reply to `role` means that the server has no role, and does not keep it from being ready."""

    def role(self) -> ReportedRole | None:
        self.close()  # or it would occupy a server that has one thread
        with closing(Exchange(self._address, self._client[PORT], self._timeout_s)) as exchange:
            exchange.send(request_for(self._client, ROLE, {}))
            reply = exchange.receive()
        if is_good(reply.status, self._client[ROLE], is_read=True):
            self._role_error = ""
            return role_in(reply, self._client[ROLE])
        self._role_error = f"`role` got HTTP {reply.status} {beginning_of(reply.body)}".strip()
        return None
