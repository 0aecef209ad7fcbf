"""How producers and consumers find the broker that leads a partition."""

from typing import Any

from splitbrain.actors.flow import Failed
from splitbrain.actors.message import NodeId
from splitbrain.actors.service import Service
from splitbrain.actors.settings import MS

KEEPER = "keeper"  # the service that knows producers and groups
PAUSE_NS = 20 * MS  # pause before a retry


class Route:
    """The leaders of a log's partitions, as far as a service knows them."""

    def __init__(self, service: Service, log: str) -> None:
        self.service = service
        self.log = log
        self.leaders: tuple[NodeId, ...] = ()
        self.partitions = 0  # their number, once any broker was asked

    async def find(self) -> None:
        """Ask brokers for the leaders until one knows them."""
        while not self.leaders:
            try:
                self.leaders, _ = await self.service.call(self.log, "leads")
                self.partitions = len(self.leaders)
            except Failed:
                await self.service.sleep(PAUSE_NS)

    async def ask(self, function: str, partition: int, value: Any, *, timeout_ns: int = 0) -> Any:
        """Ask a partition's leader, once. After a failure the leader is looked up anew, a little later."""
        await self.find()
        try:
            return await self.service.call(
                self.log, function, str(partition), value, to=self.leaders[partition], timeout_ns=timeout_ns
            )
        except Failed as why:
            if why.kind != "refused" or why.error == "not-leader":
                self.leaders = ()
                await self.service.sleep(PAUSE_NS)
            raise
