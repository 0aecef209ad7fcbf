"""The edge of a content delivery network: servers near the users that cache a site's static files."""

from splitbrain.actors.message import Value
from splitbrain.actors.services.balancer import Balancer


class Edge(Balancer):
    """One edge server. It fetches each file once, and then serves it from memory."""

    def start(self) -> None:
        self.files: dict[str, Value] = {}

    async def on_file(self, key: str, value: Value = None) -> Value:
        """Serve a file, fetching it from the backend on the first request."""
        if key not in self.files:
            self.files[key] = await self.on_page(key)
        return self.files[key]
