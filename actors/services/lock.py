"""Named locks with leases and fencing tokens, on one server or replicated by Raft.

    token = await self.call("lock", "acquire", "order7", 500 * MS)   # Refused("held")
    await self.call("lock", "renew", "order7", token)                # Refused("not-holder")
    await self.call("lock", "release", "order7", token)              # Refused("not-holder")

A lease lasts at least the time that was asked for, from when the holder sent its `acquire` or `renew`. The server
keeps it a ninth longer, which allows each clock to drift by 5%. Wall clocks play no part. Grants are on disk and their
deadlines are not, so after a restart or a failover each lock that was not released is held for one more whole lease.

A paused holder does not notice that its lease has ended. So the resource that the lock protects must refuse tokens
below the highest that it has seen: see `Fence`.

Sources: Gray and Cheriton, "Leases", SOSP 1989; the sequencers of Burrows, "The Chubby lock service", OSDI 2006.
"""

from collections.abc import Mapping
from math import ceil
from typing import Any, ClassVar, NamedTuple

import msgspec

from splitbrain.actors.caller import Slot
from splitbrain.actors.fault_model import Bound
from splitbrain.actors.flow import Refused
from splitbrain.actors.message import Value
from splitbrain.actors.node import Growing, Node
from splitbrain.actors.services.replicas.lease import LEASE, RATES
from splitbrain.actors.services.rows import Name, RowsService, answer_row
from splitbrain.actors.settings import SECOND
from splitbrain.actors.settling import SettlingClient
from splitbrain.actors.workload import Call

GRANT = "grant/"  # lock -> its last `Grant`, until that is released
LAST_TOKEN = "token"  # one counter for all locks, so that a released lock needs no row
CLIENT_LEASE_NS = SECOND
DRIFT = msgspec.structs.replace(RATES, because="a lock's lease depends on clocks that run at nearly one rate")


class Grant(NamedTuple):
    """A successful `acquire`."""

    token: int
    lease_ns: int


class LockClient(SettlingClient):
    """Clients of the workload `calls`: a process asks for leases of 1s, and renews and releases with its last token."""

    volatile: ClassVar = {**SettlingClient.volatile, "tokens": dict[int, dict[str, int]]}

    def __init__(self, node: Node, settings: Any) -> None:
        super().__init__(node, settings)
        self.tokens: dict[int, dict[str, int]] = {}  # process -> lock -> token

    def next_call(self, slot: Slot) -> Call:
        call = super().next_call(slot)
        token = self.tokens.get(slot.process, {}).get(self.settings.prefix + call.key)
        return call._replace(value=CLIENT_LEASE_NS if call.function == "acquire" else token)

    def end(self, slot: Slot, error: str | None, value: Value) -> None:
        assert slot.open is not None
        if slot.open.function == "acquire" and error is None and isinstance(value, int):
            self.tokens.setdefault(slot.process, {})[slot.open.key] = value
        super().end(slot, error, value)


class Lock(RowsService):
    """A lock service. All copies of a request get the same answer, also after a restart or a failover."""

    client_type = LockClient
    calls_model: ClassVar = "fenced-lease"
    only_coordinates = True

    @classmethod
    def bounds(cls, settings: Any) -> tuple[Bound, ...]:
        return (*super().bounds(settings), DRIFT)

    def start(self) -> None:
        super().start()
        self.last_token = int(self.rows.get(LAST_TOKEN, 0))  # type: ignore[arg-type]
        self.grants = {lock: Grant(*grant) for lock, grant in self.under(GRANT)}
        self.expires_ns: dict[str, int] = {}  # lock -> when its grant ends, by this server's monotonic clock
        for lock in self.grants:
            self.extend(lock)  # it may have been renewed just before the crash

    async def on_acquire(self, lock: str, lease_ns: Value) -> Value:
        """Take a lock that is free or has expired. Returns: a token above all earlier ones."""
        if type(lease_ns) is not int or lease_ns <= 0:
            example = "500 ms are 500_000_000"
            raise TypeError(f"acquire of {lock!r} takes its lease in whole nanoseconds, not {lease_ns!r}: {example}")

        async def acquire(name: Name) -> int:
            if lock in self.grants and self.node.monotonic_ns() < self.expires_ns[lock]:
                raise Refused("held")
            self.last_token += 1
            grant = self.grants[lock] = Grant(self.last_token, lease_ns)
            self.extend(lock)
            self.write({GRANT + lock: tuple(grant), LAST_TOKEN: grant.token, **answer_row(name, grant.token)})
            return grant.token

        return await self.once(acquire)

    async def on_renew(self, lock: str, token: Value) -> Value:
        """Begin the lease again. An expired one can be renewed as long as nobody else has acquired the lock."""

        async def renew(name: Name) -> None:
            self.require_holder(lock, token)
            self.extend(lock)
            self.write(answer_row(name))  # a leader that was deposed can't commit this, so it renews nothing

        return await self.once(renew)

    async def on_release(self, lock: str, token: Value) -> Value:
        """Free a lock. The token of an earlier holder frees nothing."""

        async def release(name: Name) -> None:
            self.require_holder(lock, token)
            del self.grants[lock], self.expires_ns[lock]
            self.write({GRANT + lock: None, **answer_row(name)})

        return await self.once(release)

    def require_holder(self, lock: str, token: Value) -> None:
        """Raise Refused unless the token is that of the lock's grant."""
        if lock not in self.grants or self.grants[lock].token != token:
            raise Refused("not-holder")

    def extend(self, lock: str) -> None:
        """Let a lock's grant last for its whole lease from now, and the margin for drift."""
        self.expires_ns[lock] = self.node.monotonic_ns() + ceil(self.grants[lock].lease_ns / LEASE)

    def check(self) -> None:
        tokens = {grant.token for grant in self.grants.values()}
        assert len(tokens) == len(self.grants), "two locks were granted with the same token"
        assert max(tokens, default=0) <= self.last_token, "the next token is not above one that was granted"

    def grows(self) -> Mapping[Growing, int]:
        return {"the last token": self.last_token}
