"""A shop on an event store as docs/event-sourcing.md of this release shows it."""

from splitbrain.actors.service import Refused, Service
from splitbrain.actors.services.events.projection import Projection, Rows
from splitbrain.actors.services.events.states import States
from splitbrain.actors.services.events.streams import Streams
from splitbrain.actors.services.events.upcasters import Upcasters

FORMS = Upcasters({"sold": lambda items: ("moved", -items)})


def stock(items, kind, data):
    return items + data


class Shop(Service):
    """Sells what is there."""

    def start(self):
        self.stock = States(Streams(self, "events", FORMS), stock, first=50, snapshot_every=20)

    async def on_buy(self, item):
        def decide(left):
            if not left:
                raise Refused("sold out")
            return [("moved", -1)]

        return (await self.stock.change(item, decide)).value


class Sales(Service):
    """How many pieces of each item were sold."""

    logs = {"sales": Rows}

    def start(self):
        self.sales = Projection(Streams(self, "events", FORMS), self.node.load(), "sales", sold)
        self.spawn(self.sales.follow())

    def on_sold(self, item):
        return self.sales.row(item) or 0


def sold(row, event):
    return {event.stream: (row(event.stream) or 0) - event.data}
