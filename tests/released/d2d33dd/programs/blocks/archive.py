"""Reads a log with retention, and keeps the last record of each key in another one."""

from splitbrain.actors.service import Service
from splitbrain.actors.services.log.consumer import Consumer, GroupSettings
from splitbrain.actors.services.log.producer import Producer


class Archive(Service):
    """Goes on where the log begins if records were removed before it had read them."""

    def start(self):
        self.orders = Consumer(self, "log", "archive", GroupSettings(faster=100))
        self.latest = Producer(self, "latest")
        self.spawn(self.work())

    async def work(self):
        while True:
            for order in await self.orders.poll():
                await self.latest.send(order.key, order.value)
            await self.orders.commit()
