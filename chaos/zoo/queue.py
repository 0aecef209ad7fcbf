"""Mutants of the queue that forget requests or ids too early, so that a message is duplicated."""

from splitbrain.actors.idle import Idle
from splitbrain.actors.message import Value
from splitbrain.actors.node import Actor
from splitbrain.actors.services.queue import Queue
from splitbrain.actors.settings import MS
from splitbrain.chaos.zoo.fact import Fact
from splitbrain.chaos.zoo.log import EFFECT


class ForgetsClients(Queue):
    """Forgets clients' requests while copies may still arrive: a message is duplicated."""

    def start(self) -> None:
        super().start()
        self.idle = Idle(10 * MS)


class ForgetsIds(Queue):
    """Forgets the ids of messages long before the deduplication window ends."""

    def expired(self, now_ns: int) -> dict[str, Value]:
        self.expire_ns = 0
        return super().expired(now_ns + 99 * self.settings.same_for_ns // 100)


QUEUE: dict[str, type[Actor]] = {"forgets-clients": ForgetsClients, "forgets-ids": ForgetsIds}
QUEUE_FACTS = {
    "forgets-clients": Fact(EFFECT, "general knowledge", hunted=False),
    "forgets-ids": Fact(EFFECT, "general knowledge", hunted=False),
}
