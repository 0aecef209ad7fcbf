"""A place with accounts by itself."""

from typing import Any

from support.fabrics.fake_node import FakeNode, tell

from splitbrain.actors.node import Stored
from splitbrain.actors.request import Command, Reply, TimedRequest
from splitbrain.actors.services.distributed.accounts import Accounts, AccountsSettings
from splitbrain.actors.settings import MS, SECOND

COORDINATOR, CLIENT = 1, 2


class Place:
    """A service with accounts on a node of a test, which plays those who ask it. A crash keeps its disk."""

    def __init__(self, kind: type[Accounts] = Accounts) -> None:
        self.kind = kind
        self.records: list[Any] = []
        self.asked = 0
        self.begin()

    def begin(self) -> None:
        self.node = FakeNode(0, servers=1, clients=2, disk=Stored(logs={"rows": self.records}))
        self.node.services = {"east": (0,), "bank": (COORDINATOR,)}
        self.accounts = self.kind(self.node, AccountsSettings(ask_after_ns=50 * MS))
        self.accounts.start()

    def crash(self) -> None:
        self.records = self.records + [item for what in self.node.stored() for item in what[2]]
        self.begin()

    def ask(self, function: str, key: str = "", value: Any = None, *, process: int = 99) -> tuple[str | None, Any]:
        """The answer, as (error, value)."""
        self.asked += 1
        self.node.asked = [what for what in self.node.asked if what[0] != "send"]
        tell(self.accounts, CLIENT, TimedRequest(Command(process, self.asked, function, key, value), SECOND))
        ((_, reply),) = self.node.sent(Reply)
        return reply.error, reply.value

    def money(self) -> int:
        """What is on the account, whoever holds it."""
        _, ((_, balance),) = self.ask("look", value=("east/a",))
        return int(balance)
