"""How producers and consumers find the broker that leads a partition."""

from typing import Any

from splitbrain.actors.flow import Failed
from splitbrain.actors.message import NodeId
from splitbrain.actors.service import Service
from splitbrain.actors.settings import MS

KEEPER = "keeper"  # the default name of the coordinator service
PAUSE_NS = 20 * MS  # pause before a retry


class Route:
    """The leaders of a log's partitions, as far as a service knows them."""

    def __init__(self, service: Service, log: str) -> None:
        self.service = service
        self.log = log
        self.leaders: tuple[NodeId, ...] = ()
        self.partitions = 0  # their number; 0 until a broker has answered

    async def find(self) -> None:
        """Request the partitions' leaders from brokers until one knows them."""
        while not self.leaders:
            try:
                self.leaders, _ = await self.service.call(self.log, "leads")
                self.partitions = len(self.leaders)
            except Failed:
                await self.service.sleep(PAUSE_NS)

    async def ask(self, function: str, partition: int, value: Any, *, timeout_ns: int = 0) -> Any:
        """Call a partition's leader once. A failure that may mean a new leader is raised only after a pause."""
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
