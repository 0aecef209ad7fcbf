"""A transactional store that is driven request by request: it has no network, and time passes when a test says so."""

from typing import Any

from support.fabrics.fake_node import FakeNode

from splitbrain.actors.caller import addressed
from splitbrain.actors.node import Stored
from splitbrain.actors.request import Command, Reply, TimedRequest
from splitbrain.actors.services.transactions.settings import TransactionSettings
from splitbrain.actors.services.transactions.transactions import Transactions
from splitbrain.actors.settings import MS

CLIENTS = 1  # the node of all clients
Name = tuple[int, int]
"""A request's process and serial."""


class DrivenStore:
    """One server. Requests are answered at once, or when what is in their way is gone."""

    sends = 0

    def __init__(self, level: str = "serializable", **settings: Any) -> None:
        self.settings = TransactionSettings(level=level, **settings)  # type: ignore[arg-type]
        self.answers: dict[Name, tuple[str | None, Any]] = {}
        self.serials: dict[int, int] = {}
        self.boot(0, Stored())

    def boot(self, incarnation: int, disk: Stored) -> None:
        """Start the server."""
        self.node = FakeNode(servers=1, clients=1, disk=disk)
        self.node.incarnation = incarnation
        self.disk = disk
        self.store = Transactions(self.node, self.settings)
        self.store.start()

    def restart(self) -> None:
        """Let the server crash, and come back with what is on its disk."""
        self.store.crashed()
        self.boot(self.node.incarnation + 1, self.disk)

    def ask(self, process: int, function: str, key: str = "", value: Any = None, *, left_ns: int = 500 * MS) -> Name:
        """Send a request, and do not wait for the answer."""
        self.serials[process] = self.serials.get(process, 0) + 1
        name = process, self.serials[process]
        self.send(name, function, key, value, left_ns=left_ns)
        return name

    def send(self, name: Name, function: str, key: str = "", value: Any = None, *, left_ns: int = 500 * MS) -> None:
        """Send a request that has this name, perhaps once more."""
        self.sends += 1  # a retry has less time left
        request = TimedRequest(Command(*name, function, key, value), left_ns - self.sends)
        self.store.handlers[TimedRequest](self.store, CLIENTS, addressed(request, self.node.incarnation))
        self.settle()

    def settle(self) -> None:
        """Carry out what the server has asked of its node."""
        for what, *given in self.node.stored():
            if what == "append":
                log, items = given
                self.disk.logs.setdefault(log, []).extend(items)
            elif what == "save":
                self.disk.facts |= given[0]
            else:
                self.disk.snapshot, log, drop = given
                del self.disk.logs[log][:drop]
        for _, reply in self.node.sent(Reply):
            self.answers[reply.process, reply.serial] = reply.error, reply.value
        self.node.forget()

    def told(self, process: int, function: str, key: str = "", value: Any = None) -> Any:
        """What a request is answered at once; of one that failed its error."""
        error, found = self.answers[self.ask(process, function, key, value)]
        return found if error is None else error

    def begin(self, process: int) -> str:
        """The number of a new transaction."""
        return str(self.told(process, "begin"))

    def wait(self, time_ns: int) -> None:
        """Let time pass."""
        until_ns = self.node.clock_ns + time_ns
        while due := [(at_ns, name) for name, at_ns in self.node.timers.items() if at_ns <= until_ns]:
            self.node.fire(self.store, min(due)[1])
            self.settle()
        self.node.clock_ns = until_ns

    def values(self) -> dict[str, Any]:
        """What is committed."""
        found = self.store.state()["values"]
        return {key: value for key, value in found.items() if value is not None}
