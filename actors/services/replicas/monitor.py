"""The monitor of databases with standbys: it chooses the primary, on one server or on several by Raft.

Each server regularly reports the end of its log. Each response renews the primary's lease. When the primary has been
silent for longer than its lease, a new term begins without a primary. Servers that know this term reject the old
primary's entries, so their logs stop growing. Then the server with the most advanced log is promoted. Both steps are on
the monitor's disk before they are announced, so no term ever has two primaries.

A server that returns with a new disk may lack writes that it has confirmed. So a new term begins, and the server does
not count in a promotion until it has an entry of that term or a later one: all confirmed writes precede such an entry.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.fault_model import Bound
from splitbrain.actors.flow import Failed, Promise
from splitbrain.actors.message import NodeId, Value
from splitbrain.actors.services.heartbeats import Heartbeats, HeartbeatSettings
from splitbrain.actors.services.replicas.lease import RATES
from splitbrain.actors.services.replicas.write_ahead_log import NOBODY

LEAD = "primary/"  # database -> `Lead`
DISK = "disk/"  # server -> (its `disk_id`, the term that began when that disk was new), once it has had a new one


class Lead(NamedTuple):
    """The primary of a term; NOBODY until that is decided."""

    term: int
    primary: NodeId


class Report(NamedTuple):
    """A server's report to the monitor."""

    term: int  # the latest that it knows: it rejects entries from primaries of earlier ones
    last_term: int  # the term of its last entry
    position: int  # the end of its log
    enough: int  # any set of this many servers has every confirmed entry
    knows: NodeId  # the primary, as far as it knows
    hears: bool  # whether it got an answer recently; only then may the next answer give it a lease
    disk: int = 0  # its `disk_id`
    is_stopping: bool = False  # whether a planned stop has begun, so that it is promoted only for a longer log
    is_first: bool = False  # whether it should be the primary of the first term


class Monitor(Heartbeats):
    """The monitor: a single server, or the leader of several."""

    settings_type = HeartbeatSettings
    only_coordinates = True

    @classmethod
    def bounds(cls, settings: Any) -> tuple[Bound, ...]:
        return (*super().bounds(settings), RATES)

    def start(self) -> None:
        super().start()
        self.leads = {database: Lead(*lead) for database, lead in self.under(LEAD)}
        self.reports: dict[str, dict[NodeId, Report]] = defaultdict(dict)
        self.news: dict[str, Promise] = {}
        self.spawn(self.look_after())

    async def on_beat(self, database: str, value: Any) -> Value:
        """Take a heartbeat from a server of a database.

        Args:
            value: its `Report`.

        Returns: the `Lead`, and the session, from which the primary computes its lease.
        """
        server, report = self.request.client, Report(*value)
        if report.disk < self.disk_of(server)[0]:
            raise Failed("forgotten")  # a late duplicate, about a log that is lost
        self.reports[database][server] = report
        if report.hears:  # else it is no use as a primary, and must not delay the choice of another one
            self.hear(database, server)
        if database not in self.leads or self.leads[database].term < report.term:  # first report, or this disk was lost
            self.decide(database, Lead(report.term + 1, NOBODY))
        if report.disk > self.disk_of(server)[0]:
            self.take_new_disk(database, server, report.disk)
        self.look(database)
        if self.leads[database] == (report.term, report.knows):
            news = self.news.setdefault(database, self.promise())
            await self._engine.without_worker(self.first([news, self.sleep(self.settings.beat_every_ns)]))
        self.confirm()
        return (*self.leads[database], self.settings.session_ns)

    def disk_of(self, server: NodeId) -> tuple[int, int]:
        """A server's (`disk_id`, term): an entry of that term or a later one shows that its log is complete."""
        row: Any = self.rows.get(f"{DISK}{server}", (0, 0))
        return row  # type: ignore[no-any-return]

    def take_new_disk(self, database: str, server: NodeId, disk: int) -> None:
        """Begin a new term because a server has lost its log. The primary stays, unless it is that server."""
        lead, term = self.leads[database], 0
        if lead != (1, NOBODY):  # else nothing was ever written
            self.decide(database, Lead(lead.term + 1, NOBODY if lead.primary == server else lead.primary))
            term = lead.term + 1 if len(self.node.services[database]) > 1 else 0  # a sole server can't be restored
        self.write({f"{DISK}{server}": (disk, term)})

    def hear(self, database: str, server: NodeId) -> None:
        """Note that a server is alive. If all were silent, that may be the monitor's fault: all get time to return."""
        now_ns = self.node.monotonic_ns()
        if not self.alive(database):
            self.heard_ns |= dict.fromkeys(self.node.services[database], now_ns)
        self.heard_ns[server] = now_ns

    async def look_after(self) -> None:
        """Check regularly for silent primaries."""
        while True:
            await self.sleep(self.settings.beat_every_ns)
            for database in self.leads:
                self.look(database)

    def look(self, database: str) -> None:
        """Begin a term if the primary is silent, and promote a server in a term without one."""
        lead = self.leads[database]
        if lead.primary == NOBODY:
            best = self.furthest(database, lead.term)
            if best is not None:
                self.decide(database, Lead(lead.term, best))
        elif not self.was_heard(lead.primary) and self.alive(database):
            self.decide(database, Lead(self.term_after(lead), NOBODY))

    def furthest(self, database: str, term: int) -> NodeId | None:
        """The server to promote; None until all live servers know the term, and there are enough of them."""
        alive = self.alive(database)
        reports = {server: self.reports[database].get(server) for server in alive}
        candidates = {
            server: report for server, report in reports.items() if report is not None and report.term == term
        }
        emptied = [server for server, report in candidates.items() if report.last_term < self.disk_of(server)[1]]
        candidates = {server: report for server, report in candidates.items() if server not in emptied}
        if not candidates or not self.is_enough(candidates, [server for server in alive if server not in emptied]):
            return None
        ranks = {
            server: (one.last_term, one.position, not one.is_stopping, one.is_first)
            for server, one in candidates.items()
        }
        return max(ranks, key=lambda server: (ranks[server], -server))

    def is_enough(self, known: Mapping[NodeId, Report], alive: Sequence[NodeId]) -> bool:
        """Whether all live servers have reported, and they are enough to include every confirmed entry."""
        return len(known) == len(alive) and len(known) >= max(report.enough for report in known.values())

    def term_after(self, lead: Lead) -> int:
        """The term in which another server replaces a silent primary."""
        return lead.term + 1

    def alive(self, database: str) -> list[NodeId]:
        """The servers of a database whose session has not expired."""
        return [server for server in self.node.services[database] if self.was_heard(server)]

    def decide(self, database: str, lead: Lead) -> None:
        """Save and announce a new term, or its primary."""
        self.leads[database] = lead
        self.write({f"{LEAD}{database}": lead})
        if database in self.news:
            self.news.pop(database).end()
