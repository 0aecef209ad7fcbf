"""A client of PostgreSQL, which keeps all keys in the table `kv`, with their values as JSON."""

import errno
import os
from contextlib import suppress
from typing import Any, ClassVar

from splitbrain.actors.election import Role
from splitbrain.actors.flow import Busy, Refused
from splitbrain.actors.real.connection import CompareFailed, Connection, NotHere
from splitbrain.actors.real.postgres import PostgresSettings

with suppress(
    ModuleNotFoundError
):  # `from splitbrain.servers import *` needs no extra; `preflight.py` reports its lack
    import psycopg
    from psycopg import errors
    from psycopg.pq import TransactionStatus
    from psycopg.types.json import Jsonb

LEVELS = {
    "read-uncommitted": "read uncommitted",
    "read-committed": "read committed",
    "repeatable-read": "repeatable read",
    "snapshot": "repeatable read",
    "serializable": "serializable",
}
READ = "select value from kv where key = %s"
RANGE = "select key, value from kv where key >= %s and key < %s order by key"
INSERT = "insert into kv values (%s, %s) on conflict (key) do "
WRITE = INSERT + "update set value = excluded.value"
APPEND = INSERT + "update set value = kv.value || excluded.value"
CREATE = INSERT + "nothing returning true"
REPLACE = "update kv set value = %s where key = %s and value = %s returning true"
ADD = """
    insert into kv select %(key)s, to_jsonb(%(more)s::numeric)
    where (%(more)s::numeric - %(limit)s) * %(sign)s <= 0 or exists (select from kv where key = %(key)s)
    on conflict (key) do update set value = to_jsonb(kv.value::numeric + %(more)s)
    where (kv.value::numeric + %(more)s - %(limit)s) * %(sign)s <= 0 returning value"""
PRIMARY = "select pg_is_in_recovery(), (select sender_host from pg_stat_wal_receiver)"
ROLE = """
    select pg_is_in_recovery(), case when pg_is_in_recovery() then
    greatest((pg_control_checkpoint()).timeline_id, (pg_control_recovery()).min_recovery_end_timeline)
    else ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int end"""
IS_READY = "select not pg_is_in_recovery() or exists (select from pg_stat_wal_receiver where status = 'streaming')"


class NotReplicated(Exception):
    """A commit's wait for the synchronous standby was cancelled. PostgreSQL reports success, with a warning."""


def _connect(**options: Any) -> psycopg.Connection[Any]:
    """Raises ConnectionRefusedError if nothing listens, by which the probe notices that a primary has stopped."""
    try:
        return psycopg.connect(**options)
    except psycopg.OperationalError as error:
        if os.strerror(errno.ECONNREFUSED) in str(error):
            raise ConnectionRefusedError(str(error)) from None
        raise


class PostgresConnection(Connection):
    """Stores JSON values in the table `kv`. A single operation is one statement, at PostgreSQL's default level."""

    functions: ClassVar[tuple[str, ...]] = ("read", "write", "cas", "append", "add", "txn")
    levels = tuple(LEVELS)

    def __init__(self, address: str, settings: PostgresSettings, timeout_s: float) -> None:
        self._settings = settings
        self._warning: str | None = None
        timeout_ms = max(1, int(timeout_s * 1000))
        # The server ends what the client has given up, so that its locks are released. Nothing cancels a statement:
        # that would make a commit visible before the synchronous standby has it.
        self._database = _connect(
            host=address,
            port=5432,
            user="postgres",
            dbname="postgres",
            options=f"-c lock_timeout={timeout_ms} -c idle_in_transaction_session_timeout={timeout_ms}",
            autocommit=True,
            prepare_threshold=None,  # preparing takes a round trip
            connect_timeout=2,
            tcp_user_timeout=timeout_ms,
            keepalives_idle=1,
            keepalives_interval=1,
            sslmode="disable",
            gssencmode="disable",
        )
        self._database.add_notice_handler(self._note)

    def invoke(self, function: str, key: str, value: Any) -> Any:
        if function != "read" or self._settings.reads == "primary":
            self.require_primary()
        if function == "cas":
            return self._compare_and_set(key, *value)
        return self.step({"read": "r", "write": "w", "append": "append", "add": "append"}[function], key, value)

    def begin(self, level: str | None) -> None:
        self.require_primary()
        self.begin_read_only(level)

    def begin_read_only(self, level: str | None) -> None:
        level = LEVELS[level or self._settings.level]
        if self._settings.reads == "primary" or level == "serializable":  # standbys don't offer that level
            self.require_primary()
        self.execute(f"begin isolation level {level}")

    def step(self, function: str, key: Any, value: Any) -> Any:
        if function == "r":
            return self._value(READ, key)
        if function == "lock":
            return self._value(READ + " for update", key)
        if function == "range":
            return self.execute(RANGE, key)
        if function == "add":
            return self._add(key, *value)
        if function == "append":
            return self._value(APPEND, key, Jsonb([value]))
        if function != "w":
            raise Refused("no such step")
        if value is None:
            return self._value("delete from kv where key = %s", key)
        return self._value(WRITE, key, Jsonb(value))

    def commit(self) -> None:
        self.execute("commit")

    def abort(self) -> None:
        if self._database.info.transaction_status != TransactionStatus.IDLE:
            self.execute("rollback")

    def role(self) -> tuple[Role, int]:
        """The term is the timeline, which each promotion raises by one."""
        [(is_standby, timeline)] = self.execute(ROLE)
        return "follower" if is_standby else "leader", timeline

    def is_ready(self) -> bool:
        return bool(self._value(IS_READY))

    def close(self) -> None:
        self._database.close()

    def require_primary(self) -> None:
        """Raise NotHere on a standby. A primary has said what it is on connecting, so it costs no round trip."""
        if self._database.info.parameter_status("in_hot_standby") != "off":
            [(is_standby, primary)] = self.execute(PRIMARY)
            if is_standby:
                raise NotHere(primary)

    def _compare_and_set(self, key: str, old: Any, new: Any) -> Any:
        if self._value(CREATE, key, Jsonb(new)) if old is None else self._value(REPLACE, Jsonb(new), key, Jsonb(old)):
            return new
        if (found := self._value(READ, key)) == old:
            raise Refused("conflict")  # the value has changed between the two statements
        raise CompareFailed(found)

    def _add(self, key: str, more: float, limit: float) -> tuple[float, float]:
        """Add to a number, unless that takes it beyond a limit. Returns what it was, and what it is now."""
        if rows := self.execute(ADD, {"key": key, "more": more, "limit": limit, "sign": 1 if more > 0 else -1}):
            return rows[0][0] - more, rows[0][0]
        unchanged = self._value(READ, key) or 0
        return unchanged, unchanged

    def _value(self, statement: str, *parameters: Any) -> Any:
        """The first value of a statement's result; None if it has no row."""
        rows = self.execute(statement, parameters)
        return rows[0][0] if rows else None

    def execute(self, statement: str, parameters: Any = None) -> list[tuple[Any, ...]]:
        """A statement's rows. Only errors that certainly roll back its transaction become `Refused` or `NotHere`."""
        self._warning = None
        try:
            cursor = self._database.execute(statement, parameters)
        except errors.SerializationFailure:
            raise Refused("not serializable") from None
        except errors.DeadlockDetected:
            raise Refused("deadlock") from None
        except errors.LockNotAvailable:
            raise Busy("lock timeout") from None
        if self._warning is not None:
            raise NotReplicated(self._warning)
        return cursor.fetchall() if cursor.description else []

    def _note(self, notice: errors.Diagnostic) -> None:
        if notice.source_function == "SyncRepWaitForLSN":  # its text depends on the server's language
            self._warning = notice.message_primary
