"""The web servers of shop.yaml. A function `read` is a method `on_read`."""

from splitbrain.nodes import Service


class Web(Service):
    """Responds from memory. Unknown keys are read from the database."""

    def start(self):
        self.known = {}

    async def on_read(self, key):
        if key not in self.known:
            self.known[key] = await self.call("db", "read", key)
        return self.known[key]

    async def on_write(self, key, value):
        await self.call("db", "write", key, value)
        self.known.pop(key, None)
