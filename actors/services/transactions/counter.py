"""A counter in front of the transactional store: one server sells from memory, and updates the store later.

It needs no locks, because it handles one request at a time, and no buyer waits for the store. Sales since the last
update are in its memory only, unless it writes each sale to its own disk first.
"""

from typing import Any, ClassVar

from splitbrain.actors.flow import Busy, Failed, Refused
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.settings import MS, DurationNs

SOLD, ORDER = "sold/", "order/"
MAX_ORDERS = 500  # the most orders in one transaction


class CounterSettings(ServiceSettings, frozen=True):
    """The settings of a counter."""

    stock: int = 50  # items of each product
    reconcile_ns: DurationNs = 500 * MS  # how often it writes its sales to the store
    durable: bool = False  # whether each sale is on its own disk before it is acknowledged

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.stock < 1:
            problems.append(("stock", "at least 1 item is needed"))
        if self.reconcile_ns <= 0:
            problems.append(("reconcile_ns", "it must be above 0"))
        return problems


class Counter(Service):
    """Sells the items of each product one by one. It reconciles with the service `db`."""

    settings_type = CounterSettings
    settings: CounterSettings
    logs: ClassVar = {"sales": tuple[str, int, str]}  # product, item, request

    @classmethod
    def needs_services(cls, settings: CounterSettings) -> tuple[str, ...]:
        return ("db",)

    def start(self) -> None:
        """Resume from the sales in the store and on the local disk."""
        self.sold: dict[str, int] = {}
        self.stored_sales: dict[str, int] = {}  # product -> the sales that the store has
        self.answers: dict[str, int] = {}  # request -> the item that it got
        self.open = False
        self.spawn(self.work())

    async def work(self) -> None:
        """Recover the sales so far, open for business, and reconcile with the store periodically."""
        logged = self.node.load().logs.get("sales", [])
        counts = await self.ask((("range", all_of(SOLD), None),))
        self.stored_sales = {key.removeprefix(SOLD): count for key, count in counts}
        self.sold = dict(self.stored_sales)
        for product, item, request in logged:
            self.sold[product] = max(item, self.sold.get(product, 0))
            self.answers[request] = item
        self.open = True
        while True:
            await self.sleep(self.settings.reconcile_ns)
            await self.reconcile()

    async def ask(self, steps: Any) -> Any:
        """Run a transaction on the store, retrying until it succeeds. Returns: what its last step has read."""
        while True:
            try:
                done = await self.call("db", "txn", "", steps)
            except Failed:
                await self.sleep(self.settings.retry_pause_ns)
            else:
                return done[-1][2]

    async def reconcile(self) -> None:
        """Write all new sales to the store. The writes are idempotent."""
        for product, sold in list(self.sold.items()):
            while (first := self.stored_sales.get(product, 0)) < sold:
                last = min(sold, first + MAX_ORDERS)
                orders = tuple(("w", f"{ORDER}{product}/{item}", item) for item in range(first + 1, last + 1))
                await self.ask((*orders, ("w", SOLD + product, last)))
                self.stored_sales[product] = last

    def on_buy(self, key: str) -> int:
        """Sell one item of a product. Returns: its number."""
        if not self.open:
            raise Busy("starting")
        name = self.request.name
        if name not in self.answers:
            item = self.sold.get(key, 0) + 1
            if item > self.settings.stock:
                raise Refused("sold out")
            self.sold[key] = self.answers[name] = item
            if self.settings.durable:
                self.node.append("sales", [(key, item, name)])
        return self.answers[name]


def all_of(kind: str) -> tuple[str, str]:
    """The range of all keys with a prefix such as `sold/`."""
    return kind, kind[:-1] + chr(ord(kind[-1]) + 1)
