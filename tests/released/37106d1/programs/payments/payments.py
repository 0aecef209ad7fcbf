"""An API that charges orders at a bank. It has a bug, which `pytest` finds."""

from splitbrain.nodes import Failed, Service


class Api(Service):
    """Tries a charge up to three times."""

    async def on_pay(self, key, order):
        for attempt in range(3):
            token = f"{order}/{attempt}"  # The bug. The fix: token = f"{order}"
            try:
                return await self.call("bank", "charge", token, order)
            except Failed:  # there was no response, but the bank may have charged
                continue
        raise Failed("no-answer")


class Bank(Service):
    """Charges once for each token, and keeps its charges on disk."""

    logs = {"charges": tuple[str, int]}

    def start(self):
        self.charges = dict(self.node.load().logs.get("charges", []))  # token -> order

    def on_charge(self, token, order):
        if token not in self.charges:
            self.charges[token] = order
            self.node.append("charges", [(token, order)])
        return "paid"

    def check(self):
        orders = list(self.charges.values())
        assert len(orders) == len(set(orders)), "no order is charged twice"


def paid_orders_are_charged(run):
    charged = set(run.server("bank1").charges.values())
    for operation in run.history:
        if operation.outcome == "ok":
            assert operation.value in charged, f"order {operation.value} is paid, but not charged"
