from collections import Counter

from splitbrain.nodes import Failed, Service


class Shop(Service):
    async def on_pay(self, key, number):
        try:
            await self.call("bank", "charge", f"order{number}", timeout_ns=100_000_000)
        except Failed:
            self.node.count("second_tries")
            await self.call("bank", "charge", f"order{number}")


class Bank(Service):
    def start(self):
        self.charges = Counter()

    def on_charge(self, order):
        self.charges[order] += 1
        self.node.gauge("orders", len(self.charges))
