"""A database on one machine: an index, row locks, a buffer pool over a disk, and a slow-query log.

A query finds its row by the index; without one it scans all rows. Rows that are not in memory are read from the disk,
one at a time. A write locks its row until it has done its work. Queries share the cores.
"""

from collections import deque
from typing import ClassVar

from splitbrain.actors.events.queries import SlowQuery
from splitbrain.actors.flow import Promise
from splitbrain.actors.message import Value
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.cores import Cores, problems_of
from splitbrain.actors.settings import MS, DurationNs

NO_INDEX = "no-index"
"""The failure point in the planner: if it fails, the planner has no statistics, and scans all rows."""
LEFT_OPEN = "left-open"
"""The failure point before a commit: if it fails, the client leaves the transaction open for a while."""


class RelationalSettings(ServiceSettings, frozen=True):
    """The settings of the database. `workers` are its connections; without it, any number of queries run at once."""

    cores: int = 4  # queries that it works on at once
    query_ns: DurationNs = 1 * MS  # CPU time of a query with an index: to parse it, plan it and join a few rows
    rows: int = 100_000  # the rows in the table; a query without an index scans them all
    row_ns: DurationNs = 200  # CPU time to scan a row without an index: five million rows a second and core
    rows_in_memory: int = 10_000  # rows that fit in memory; fewer if a fault takes memory away
    read_ns: DurationNs = 12 * MS  # the time to read a row: a seek, and half a turn of a hard disk
    left_open_ns: DurationNs = 500 * MS  # how long a forgotten transaction keeps its lock
    slow_query_ns: DurationNs = 50 * MS  # time above which a query is logged

    def problems(self) -> list[tuple[str, str]]:
        problems = [("rows_in_memory", "it needs room for at least one row")] if self.rows_in_memory < 1 else []
        return super().problems() + problems_of(self.cores) + problems


class Query:
    """The measurements of a running query."""

    def __init__(self, function: str, key: str, now_ns: int) -> None:
        self.function = function
        self.key = key
        self.began_ns = now_ns
        self.locked_ns = self.read_ns = self.rows = 0


class Relational(Service):
    """Executes every query, even if its caller no longer waits for the answer."""

    settings_type = RelationalSettings
    settings: RelationalSettings
    events: ClassVar = (*Service.events, SlowQuery)
    logs: ClassVar = {"rows": tuple[str, Value]}

    def start(self) -> None:
        self.values: dict[str, Value] = dict(self.node.load().logs.get("rows", []))
        self.in_memory: dict[str, None] = {}  # keys of the cached rows, least recently used first
        self.cores = Cores(self, self.settings.cores)
        self.row_locks: dict[str, deque[Promise]] = {}  # the waiters for each locked row
        self.disk: deque[Promise] | None = None  # queued reads; None: the disk is idle

    async def on_read(self, key: str) -> Value:
        """The value of a key, None if it was never written."""
        query = Query("read", key, self.node.monotonic_ns())
        await self.find(query)
        self.log(query)
        return self.values.get(key)

    async def on_write(self, key: str, value: Value) -> None:
        """Store a value under its row's lock. The reply leaves once it is on disk."""
        query = Query("write", key, self.node.monotonic_ns())
        await self.lock(key)
        query.locked_ns = self.node.monotonic_ns() - query.began_ns
        await self.find(query)
        if self.node.fails(LEFT_OPEN):
            await self.sleep(self.settings.left_open_ns)
        self.values[key] = value
        self.node.append("rows", [(key, value)])
        self.unlock(key)
        self.log(query)

    async def find(self, query: Query) -> None:
        """Look up a query's row."""
        query.rows = self.settings.rows if self.node.fails(NO_INDEX) else 1
        if query.key not in self.in_memory:
            began_ns = self.node.monotonic_ns()
            await self.read_disk()
            query.read_ns = self.node.monotonic_ns() - began_ns
        self.remember(query.key)
        await self.cores.work(self.settings.query_ns + (query.rows - 1) * self.settings.row_ns)

    def remember(self, key: str) -> None:
        """Keep a row in memory, evicting the least recently used ones."""
        self.in_memory.pop(key, None)
        self.in_memory[key] = None
        room = max(1, int(self.settings.rows_in_memory * self.node.memory_left))
        while len(self.in_memory) > room:
            del self.in_memory[next(iter(self.in_memory))]

    async def read_disk(self) -> None:
        """Read a row from the disk, in order of arrival."""
        if self.disk is None:
            self.disk = deque()
        else:
            turn = self.promise("disk read")
            self.disk.append(turn)
            await turn
        await self.sleep(self.settings.read_ns, "disk read")
        if self.disk:
            self.disk.popleft().end()
        else:
            self.disk = None

    async def lock(self, key: str) -> None:
        """Lock a row, in order of arrival."""
        if key in self.row_locks:
            turn = self.promise("lock")
            self.row_locks[key].append(turn)
            await turn
        else:
            self.row_locks[key] = deque()

    def unlock(self, key: str) -> None:
        """Release a row's lock, or pass it to the next waiter."""
        if self.row_locks[key]:
            self.row_locks[key].popleft().end()
        else:
            del self.row_locks[key]

    def log(self, query: Query) -> None:
        """Emit `SlowQuery` if the query took `slow_query` or longer."""
        took_ns = self.node.monotonic_ns() - query.began_ns
        if took_ns >= self.settings.slow_query_ns:
            self.node.emit(SlowQuery(query.function, query.key, took_ns, query.locked_ns, query.read_ns, query.rows))
