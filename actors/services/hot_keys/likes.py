"""Servers that count likes on shards. Each detects hot keys, and applies the mitigation that `cure` selects.

`salt` spreads a key's count over all shards, so each read queries them all. `split` moves the key to a spare server,
which helps only if one server is enough for it. `cache` keeps the count for `lifetime`, and `coalesce` lets concurrent
reads share one request; both may return a slightly stale count, and neither reduces writes.
"""

from typing import Any, ClassVar, Literal

from splitbrain.actors.draws import one_of
from splitbrain.actors.events.hot_keys import FoundHot
from splitbrain.actors.flow import Flow, Refused
from splitbrain.actors.message import NodeId, Value
from splitbrain.actors.services.hot_keys.heavy_hitters import HeavyHitters
from splitbrain.actors.services.hot_keys.shard import RELIEF_TIMEOUT_NS
from splitbrain.actors.services.overload.service import ProtectedService, ProtectedSettings
from splitbrain.actors.settings import MS, DurationNs, MutantName, Share
from splitbrain.actors.state.ring import hash_of

COUNTERS = 20  # size of the sketch, whose error is then at most 5% of the requests
WINDOW = 100  # requests after which the sketch is reset


class LikesSettings(ProtectedSettings, frozen=True):
    """The settings of servers that count likes."""

    cure: Literal["none", "salt", "split", "cache", "coalesce"] = "none"  # what is done about a hot key
    hot: Share = 0.1  # a key with more than this percentage of a server's requests is hot
    lifetime_ns: DurationNs = 100 * MS  # how long `cure: cache` keeps a count
    mutant: MutantName | None = None

    _not_waits = ("lifetime_ns",)

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.hot <= 0:
            problems.append(("hot", "it must be above 0"))
        if self.lifetime_ns <= 0:
            problems.append(("lifetime_ns", "it must be above 0"))
        return problems


class Counter:
    """The strategy without mitigation: each key is counted on one home shard, chosen by its hash."""

    def __init__(self, likes: Likes) -> None:
        self.likes = likes
        *shards, self.spare = likes.node.services["shard"]
        self.shards = shards or [self.spare]
        self.moved: dict[str, NodeId] = {}

    def home(self, key: str) -> NodeId:
        """The server that counts a key."""
        return self.moved.get(key) or self.shards[hash_of(key) % len(self.shards)]

    async def ask(self, function: str, key: str, value: Value = None, *, timeout_ns: int = 0) -> Any:
        """Call the home of a key; if the key has moved, call its new home."""
        try:
            return await self.likes.call("shard", function, key, value, to=self.home(key), timeout_ns=timeout_ns)
        except Refused as why:
            if why.error != "moved":
                raise
            self.moved[key] = why.value  # type: ignore[assignment]
            return await self.likes.call("shard", function, key, value, to=self.home(key))

    async def like(self, key: str) -> None:
        await self.ask("add", key, 1)

    async def read(self, key: str) -> int:
        count, _ = await self.ask("count", key)
        return int(count)


class Salted(Counter):
    """Writes to a hot key are spread over all shards. A read must query them all, and add up the parts."""

    def __init__(self, likes: Likes) -> None:
        super().__init__(likes)
        self.salted = set[str]()
        self.draws = likes.node.random("salts")

    async def like(self, key: str) -> None:
        if key not in self.salted and key in self.likes.hot:
            await self.ask("salt", key, timeout_ns=RELIEF_TIMEOUT_NS)  # readers query the home shard first
            self.salted.add(key)
        if key in self.salted:
            await self.likes.call("shard", "add", key, 1, to=one_of(self.draws, self.shards))
        else:
            await super().like(key)

    async def read(self, key: str) -> int:
        count, is_salted = await self.ask("count", key)
        if is_salted:
            others = [shard for shard in self.shards if shard != self.home(key)]
            calls = [self.likes.call("shard", "count", key, to=shard) for shard in others]
            count += sum([(await call)[0] for call in calls])
        return int(count)


class Split(Counter):
    """Moves a hot key to the spare server. That relieves its old shard, and the key too if one server suffices."""

    async def like(self, key: str) -> None:
        if key in self.likes.hot and key not in self.moved:
            self.moved[key] = self.home(key)  # so that this server requests the move only once
            self.moved[key] = await self.ask("move", key, self.spare, timeout_ns=RELIEF_TIMEOUT_NS)
        await super().like(key)


class Cached(Counter):
    """The count of a hot key is cached for `lifetime`, and may be that stale."""

    def __init__(self, likes: Likes) -> None:
        super().__init__(likes)
        self.kept: dict[str, tuple[int, int]] = {}  # key -> (its count, when that expires)

    async def read(self, key: str) -> int:
        if key not in self.likes.hot:
            return await super().read(key)
        count, until_ns = self.kept.get(key, (0, 0))
        if self.likes.node.monotonic_ns() >= until_ns:
            count = await super().read(key)
            self.kept[key] = count, self.likes.node.monotonic_ns() + self.likes.settings.lifetime_ns
        return count


class Coalesced(Counter):
    """Concurrent reads of a key on this server share one call."""

    def __init__(self, likes: Likes) -> None:
        super().__init__(likes)
        self.asking: dict[str, Flow] = {}

    async def read(self, key: str) -> int:
        flow = self.asking.get(key)
        if flow is None or flow.done:
            flow = self.asking[key] = self.likes.spawn(super().read(key))
        return int(await flow)


CURES: dict[str, type[Counter]] = {
    "none": Counter,
    "salt": Salted,
    "split": Split,
    "cache": Cached,
    "coalesce": Coalesced,
}


class Likes(ProtectedService):
    """Counts likes and reads the counts. The last server of `shard` is a spare, which has no keys at first."""

    settings_type = LikesSettings
    settings: LikesSettings
    events: ClassVar = (*ProtectedService.events, FoundHot)
    hot_key_cures: ClassVar = CURES

    @classmethod
    def needs_services(cls, settings: LikesSettings) -> tuple[str, ...]:
        return ("shard",)

    def start(self) -> None:
        self.hitters = HeavyHitters(COUNTERS)
        self.hot: list[str] = []
        self.counter = self.hot_key_cures[self.settings.cure](self)

    async def on_like(self, key: str) -> None:
        """Add a like to a key."""
        self.watch(key)
        await self.counter.like(key)

    async def on_read(self, key: str) -> int:
        """The number of likes of a key."""
        self.watch(key)
        return await self.counter.read(key)

    def watch(self, key: str) -> None:
        """Count a request in the sketch, and update the hot keys at the end of each window."""
        self.hitters.add(key)
        if self.hitters.total == WINDOW:
            before, self.hot = self.hot, self.hitters.above(self.settings.hot)
            self.hitters = HeavyHitters(COUNTERS)
            for hot_key in self.hot:
                if hot_key not in before:
                    self.node.emit(FoundHot(hot_key))
