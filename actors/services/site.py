"""Servers that render the pages of a site. They are stateless, so any number of them can run."""

from typing import Annotated

from splitbrain.actors.message import Value
from splitbrain.actors.services.web import Web, WebSettings
from splitbrain.actors.settings import Most, Size


class SiteSettings(WebSettings, frozen=True):
    """The settings of the servers that make pages."""

    page_bytes: Annotated[Size, Most(10_000_000_000)] = 10_000  # the size of each page, and of each file

    def problems(self) -> list[tuple[str, str]]:
        return super().problems() + ([("page_bytes", "it must be above 0")] if self.page_bytes < 1 else [])


class Site(Web):
    """Renders pages from the service `cache`, or from `db` on a miss. Views go into a queue, to be counted later."""

    settings_type = SiteSettings
    settings: SiteSettings

    @classmethod
    def needs_services(cls, settings: WebSettings) -> tuple[str, ...]:
        return (*super().needs_services(settings), "queue")

    async def on_page(self, key: str) -> Value:
        """A page with the value of a key."""
        return f"{await self.on_read(key)}".ljust(self.settings.page_bytes)

    def on_file(self, key: str) -> Value:
        """A static file, such as a picture."""
        return key.ljust(self.settings.page_bytes)

    async def on_view(self, key: str, number: int) -> None:
        """Record a view: put it into the queue, without waiting for it to be counted."""
        await self.call("queue", "send", key, number)
