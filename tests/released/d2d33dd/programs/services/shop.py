"""A service as docs/services.md of this release shows it."""

from splitbrain.actors.service import Failed, Refused, Service


class Web(Service):
    """Answers from memory. What it does not know it asks the database."""

    def start(self):
        self.known = {}

    async def on_read(self, key):
        if key not in self.known:
            self.known[key] = await self.call("db", "read", key)
        return self.known[key]

    async def on_write(self, key, value):
        try:
            await self.call("db", "write", key, value)
        except Refused:
            raise
        except Failed:
            await self.sleep(1_000_000)
            await self.call("db", "write", key, value)
        self.known[key] = value
