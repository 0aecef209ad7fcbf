"""Cures of overload as docs/overload.md of this release shows them, and one of one's own."""

from splitbrain.actors.services.overload.breaker import Breaker
from splitbrain.actors.services.overload.cure import Cure
from splitbrain.actors.services.overload.deadlines import Deadlines
from splitbrain.actors.services.overload.service import ProtectedService


class AtMost(Cure):
    """Takes no request while so many are there."""

    refusal = "too-many"

    def __init__(self, most):
        self.most = most

    def admits(self, asked, working, waiting, now_ns):
        return working + waiting < self.most


class Shop(ProtectedService):
    """Asks the database for each item."""

    def start(self):
        self.protect(Deadlines(), Breaker(failures=5, rest_ns=500_000_000), AtMost(15))

    async def on_look(self, item):
        return await self.call("db", "read", item)
