"""Real PostgreSQL: one server, or a primary with streaming standbys.

The first server is the primary. If it stops responding, the next server, its successor, takes over, and the old primary
then clones the new one. `cluster/processes/postgres_supervisor.py` implements this. Nothing fences a primary that is
cut off: it serves reads and asynchronous writes until it learns of its successor.

The successor promotes itself only if it hears from half of the servers, itself included. While it is down, there is no
failover, and synchronous writes wait. A primary that restarts stays down until it hears that its successor has not
taken over. A planned stop is a fast shutdown, without a handover.

A transaction fails on a serialization error or a deadlock. Its outcome is unknown if the connection breaks during the
commit. Standbys accept no serializable transactions. The servers run with 300 connections and 32 MB of buffers, and
their lock waits and idle transactions end at the workload's `timeout`.
"""

import shlex
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import ClassVar, Literal

from splitbrain.actors.events.transactions import TriedAgain
from splitbrain.actors.real.container import Commands
from splitbrain.actors.real.requirements import Program
from splitbrain.actors.real.server import RealServer, RealSettings
from splitbrain.actors.settings import MS, SECOND, DurationNs

SUPERVISOR = Path(__file__).parents[2] / "cluster" / "processes" / "postgres_supervisor.py"
MIN_FAILOVER_AFTER_NS = 300 * MS  # three heartbeats of the supervisor


class PostgresSettings(RealSettings, frozen=True, kw_only=True):
    """How PostgreSQL replicates and fails over, and how its clients use it."""

    replication: Literal["asynchronous", "synchronous"] = "asynchronous"
    """With synchronous, commits wait for the successor."""
    failover: bool = True  # whether the primary's successor takes over
    failover_after_ns: DurationNs = 2 * SECOND  # how long the primary must have been silent
    level: Literal["read-committed", "repeatable-read", "serializable"] = "serializable"
    """The isolation level, unless the workload sets one."""
    reads: Literal["primary", "any"] = "primary"  # with any, reads go to the nearest server, which may be a standby
    config: tuple[str, ...] = ()  # more lines for postgresql.conf, such as deadlock_timeout = 50ms

    _not_waits = ("failover_after_ns",)  # see `Postgres.longest_wait_ns`

    @property
    def _wants_near_reads(self) -> bool:
        return self.reads == "any"

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.failover_after_ns < MIN_FAILOVER_AFTER_NS:
            problems.append(("failover_after_ns", "it must be at least 300ms, which is three heartbeats"))
        return problems


class Postgres(RealServer):
    """A PostgreSQL server: the primary or a standby."""

    client_choice = "leader"
    settings_type = PostgresSettings
    leader_names = ("primary",)
    events: ClassVar = (*RealServer.events, TriedAgain)  # metrics know a transactional store by this event
    libraries = ("psycopg",)
    logs_roles = True
    ignored_variables = "PG.*|LC_.*|LANG.*"

    @classmethod
    def longest_wait_ns(cls, settings: PostgresSettings) -> int:
        return max(super().longest_wait_ns(settings), settings.failover_after_ns if settings.failover else 0)

    @classmethod
    def commands(cls, settings: PostgresSettings, servers: Mapping[str, str]) -> Commands:
        supervisor = [sys.executable, "-IS", str(SUPERVISOR)]
        arguments = [*supervisor, *(f"--config={line}" for line in settings.config)]
        if settings.replication == "synchronous":
            arguments.append("--synchronous")
        if settings.failover:
            arguments.append(f"--failover-after-ms={settings.failover_after_ns // MS}")
        template = shlex.join([*supervisor, "--create-template"])
        variables = "" if settings.dirsync else "export SPLITBRAIN_SYNCS_NAMES=1; "
        return Commands("", (f"{variables}exec {shlex.join(arguments)} $NAME $SERVERS",), template)

    @classmethod
    def programs(cls, settings: PostgresSettings) -> tuple[Program, ...]:
        """`initdb` stands for all its programs, which are in one folder."""
        remedy = "install PostgreSQL, on Debian and Ubuntu with `apt install postgresql`"
        return (Program(("initdb",), remedy, "/usr/lib/postgresql/*/bin", ("pg_config", "--bindir")),)

    @classmethod
    def connection(cls, settings: PostgresSettings) -> str:
        return "splitbrain.cluster.processes.clients.postgres:PostgresConnection"

    @classmethod
    def version_command(cls, settings: PostgresSettings) -> str:
        return "postgres --version"
