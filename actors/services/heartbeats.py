"""The base of coordinators: services that receive heartbeats from other servers and choose a leader among them."""

from typing import ClassVar

from splitbrain.actors.alternatives import HALF, Alternative, Alternatives
from splitbrain.actors.message import NodeId
from splitbrain.actors.services.rows import RowsService, RowsSettings
from splitbrain.actors.settings import MS, SECOND, DurationNs


class HeartbeatSettings(RowsSettings, frozen=True):
    """The settings of services that get heartbeats."""

    session_ns: DurationNs = 1 * SECOND  # a server that is silent for this long stops being the leader
    beat_every_ns: DurationNs = 100 * MS  # a heartbeat is answered after this long if nothing has changed

    _alternatives: ClassVar[Alternatives] = (
        Alternative({"session_ns": HALF, "beat_every_ns": HALF}, ("failed", "slow", "no_leader")),
    )

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.beat_every_ns < MS:
            problems.append(("beat_every_ns", "it must be at least 1ms"))
        if self.session_ns < 3 * self.beat_every_ns:
            problems.append(("session_ns", "it must be at least 3 times `beat_every`, to survive one late message"))
        return problems


class Heartbeats(RowsService):
    """Tracks which servers sent a heartbeat recently."""

    settings: HeartbeatSettings

    def start(self) -> None:
        super().start()
        self.heard_ns: dict[NodeId, int] = {}
        self.began_ns = self.node.monotonic_ns()

    def was_heard(self, server: NodeId) -> bool:
        """Whether a server sent a heartbeat within `session`. This service's start counts as one from every server."""
        return self.node.monotonic_ns() - self.heard_ns.get(server, self.began_ns) < self.settings.session_ns
