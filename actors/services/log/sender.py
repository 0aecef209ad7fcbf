"""Servers that write clients' records to a log, and read back the effects of its consumers."""

from typing import Any, ClassVar, Literal

from splitbrain.actors.alternatives import Alternative, Alternatives
from splitbrain.actors.message import Value
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.log.producer import Producer
from splitbrain.actors.services.log.route import KEEPER
from splitbrain.actors.settings import SECOND, DurationNs, MutantName
from splitbrain.actors.settling import SettlingClient


class SenderSettings(ServiceSettings, frozen=True):
    """The settings of servers that write to a log."""

    log: str = "log"  # the service that they write to
    acks: Literal["none", "leader", "all"] = "all"  # which replicas must have a record before the reply
    idempotent: bool = True  # whether brokers detect duplicate batches; needs acks: all
    patience_ns: DurationNs = 5 * SECOND  # how long a batch is retried
    effects: str = "inbox"  # the service that `read` calls
    mutant: MutantName | None = None

    _alternatives: ClassVar[Alternatives] = (
        Alternative({"acks": "all"}, ("lost", "check")),
        Alternative({"acks": "leader", "idempotent": "false"}, ("failed", "slow", "too_few_replicas")),
    )


class Sender(Service):
    """One server, whose requests all share one producer."""

    settings_type = SenderSettings
    settings: SenderSettings
    client_type = SettlingClient

    @classmethod
    def needs_services(cls, settings: SenderSettings) -> tuple[str, ...]:
        keeper = (KEEPER,) if settings.idempotent and settings.acks == "all" else ()
        effects = () if settings.effects == "inbox" else (settings.effects,)  # needed only if clients read
        return settings.log, *keeper, *effects

    def start(self) -> None:
        settings = self.settings
        self.producer = Producer(
            self, settings.log, acks=settings.acks, idempotent=settings.idempotent, patience_ns=settings.patience_ns
        )

    async def on_send(self, key: str, value: Value) -> tuple[int, int]:
        """Write a record of (the name of this request, the value). Returns: (partition, offset).

        The request may arrive twice, even across a restart of the server. Its name lets readers detect the duplicate.
        """
        record: Any = (self.request.name, value)
        return await self.producer.send(key, record)

    async def on_read(self, _: str) -> Value:
        """The effects of the records, as the service `effects` reports them."""
        effects: Value = await self.call(self.settings.effects, "read")
        return effects
