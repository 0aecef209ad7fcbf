"""Readers and writers of a log as docs/log.md of this release shows them."""

from splitbrain.actors.service import Service
from splitbrain.actors.services.log.consumer import Consumer
from splitbrain.actors.services.log.producer import Producer


class Billing(Service):
    """Reads orders, and writes a bill for each."""

    def start(self):
        self.orders = Consumer(self, "log", "billing")
        self.bills = Producer(self, "bills")
        self.spawn(self.work())

    async def work(self):
        while True:
            for order in await self.orders.poll():
                await self.bills.send(order.key, order.value)
            await self.orders.commit()
