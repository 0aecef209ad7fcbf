"""The web servers of a shop: they serve pages through a cache, take orders, and send a mail for each order."""

from typing import ClassVar

from splitbrain.actors.message import Value
from splitbrain.actors.services.web import Web, WebSettings
from splitbrain.actors.settings import SECOND, DurationNs

MAIL_HANGS = "mail-hangs"
"""The failure point where a mail is handed to its server: if it fails, that server does not answer."""
OFFERS = 5  # offers on each page, since version 2


class ShopFrontSettings(WebSettings, frozen=True):
    """The settings of a shop's web servers."""

    mail_timeout_ns: DurationNs = 2 * SECOND  # how long to wait for a mail server that does not respond


class ShopFront(Web):
    """A web server whose version 2 shows offers on each page, with one database query for each (N+1 queries)."""

    settings_type = ShopFrontSettings
    settings: ShopFrontSettings
    versions: ClassVar = 2

    async def on_read(self, key: str) -> Value:
        """Serve a page."""
        page = await super().on_read(key)
        if self.node.version >= 2:
            for number in range(OFFERS):
                await self.call("db", "read", f"offer {number}")
        return page

    async def on_write(self, key: str, value: Value) -> None:
        """Store an order and send its mail."""
        await super().on_write(key, value)
        await self.send_mail()

    async def send_mail(self) -> None:
        """Hand a mail to the mail server, which accepts it at once or hangs until `mail_timeout`."""
        if self.node.fails(MAIL_HANGS):
            await self.sleep(self.settings.mail_timeout_ns)
