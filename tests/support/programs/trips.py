"""A saga that must tell a refusal from an unknown outcome."""

from splitbrain.nodes import Failed, Refused, Service


class Trips(Service):
    """Books a hotel and a flight, or neither."""

    async def on_book(self, trip):
        done = []
        for service in ("hotel", "flight"):
            try:
                await self.call(service, "reserve", self.request.name)
            except Refused:
                return await self.take_back(done)
            except Failed:  # perhaps it is reserved
                return await self.take_back([*done, service])
            done.append(service)
        return "booked"

    async def take_back(self, done):
        for service in done:
            while True:
                try:
                    await self.call(service, "cancel", self.request.name)
                    break
                except Failed:
                    await self.sleep(100_000_000)
        raise Refused("no trip")


class Seller(Service):
    """Has 100 places. Who cancels first gets none later."""

    def start(self):
        self.trips = dict(self.node.load().logs.get("trips", []))

    logs = {"trips": tuple[str, str]}

    def on_reserve(self, name):
        if self.trips.get(name) == "cancelled" or list(self.trips.values()).count("reserved") >= 100:
            raise Refused("sold out")
        self.note(name, "reserved")

    def on_cancel(self, name):
        self.note(name, "cancelled")

    def note(self, name, what):
        self.trips[name] = what
        self.node.append("trips", [(name, what)])
