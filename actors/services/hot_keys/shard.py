"""Shards: each server counts the likes of a subset of the keys."""

from typing import ClassVar

from splitbrain.actors.flow import Promise, Refused
from splitbrain.actors.message import NodeId
from splitbrain.actors.services.overload.service import ProtectedService
from splitbrain.actors.settings import SECOND

SALTED, MOVED = "salted/", "moved/"
RELIEF_TIMEOUT_NS = 10 * SECOND  # timeout of calls that relieve a hot shard, since they wait in its queue


class Shard(ProtectedService):
    """One shard. A key that it has not counted yet has 0 likes."""

    logs: ClassVar = {"rows": tuple[str, int]}

    def start(self) -> None:
        self.rows: dict[str, int] = dict(self.node.load().logs.get("rows", []))
        self.moving: dict[str, Promise] = {}

    def write(self, key: str, number: int) -> None:
        """Store a row in memory and on disk."""
        self.rows[key] = number
        self.node.append("rows", [(key, number)])

    async def on_add(self, key: str, count: int) -> None:
        """Add `count` likes to a key."""
        await self.stays(key)
        self.write(key, self.rows.get(key, 0) + count)

    async def on_count(self, key: str) -> tuple[int, bool]:
        """This shard's count of a key, and whether other servers count it too."""
        await self.stays(key)
        return self.rows.get(key, 0), SALTED + key in self.rows

    def on_salt(self, key: str) -> None:
        """Mark a key as salted: other shards now count it too, so readers must query them all."""
        self.write(SALTED + key, 1)

    async def on_move(self, key: str, to: NodeId) -> NodeId:
        """Hand a key over to another server; requests for it wait meanwhile. Returns its new home."""
        if key in self.moving:
            await self.moving[key]
        elif to != self.node.id and MOVED + key not in self.rows:
            self.moving[key] = self.promise()
            try:
                await self.call("shard", "take", key, self.rows.get(key, 0), to=to, timeout_ns=RELIEF_TIMEOUT_NS)
                self.write(MOVED + key, to)
            finally:
                self.moving.pop(key).end()
        return self.rows.get(MOVED + key, self.node.id)

    def on_take(self, key: str, count: int) -> None:
        """Take over a key with its count."""
        self.write(key, count)

    async def stays(self, key: str) -> None:
        """Wait for a key's move to end, and raise Refused with the new home if it has moved."""
        if key in self.moving:
            await self.moving[key]
        if (home := self.rows.get(MOVED + key)) is not None:
            raise Refused("moved", home)
