"""An in-memory cache whose values expire. Readers refill it after a miss, and may coordinate by locks or leases.

Facebook's memcached hands out a lease with a miss: the right to write the value, for one reader at a time, until the
value is dropped. So if two readers refill a key, the one that read an old row can't overwrite the newer value.

Source: Nishtala et al., "Scaling Memcache at Facebook", 2013, §3.2.1.
"""

from typing import NamedTuple

from splitbrain.actors.events.caches import DROPPED
from splitbrain.actors.message import Value
from splitbrain.actors.services.overload.service import ProtectedService, ProtectedSettings
from splitbrain.actors.settings import SECOND, DurationNs, Share


class CacheSettings(ProtectedSettings, frozen=True):
    """The settings of a cache."""

    lifetime_ns: DurationNs = 5 * SECOND  # how long a value is kept
    jitter: Share = 0.0  # each lifetime is shortened by a random percentage, up to this one
    lease_ns: DurationNs = 10 * SECOND  # a lock or lease expires after this time; the paper's value

    _not_waits = ("lifetime_ns",)

    def problems(self) -> list[tuple[str, str]]:
        problems = [(name, "it must be above 0") for name in ("lifetime_ns", "lease_ns") if getattr(self, name) <= 0]
        return super().problems() + problems


class Lookup(NamedTuple):
    """The result of a lookup. It includes an expired value, for readers that prefer a stale value to waiting."""

    value: Value = None
    left_ns: int = 0  # remaining lifetime; 0: expired, or there never was a value
    version: int = 0  # unique among the key's values; 0 or below: dropped, or not written since the last restart

    @property
    def fresh(self) -> bool:
        """Whether the value has not expired."""
        return self.left_ns > 0


class Entry(NamedTuple):
    """A cached value, with its expiry time and version."""

    value: Value
    until_ns: int
    version: int


class Cache(ProtectedService):
    """Holds values, and issues the tokens (locks, leases) for refilling them. A crash empties it."""

    settings_type = CacheSettings
    settings: CacheSettings

    def start(self) -> None:
        self.entries: dict[str, Entry] = {}
        self.tokens: dict[str, tuple[int, int]] = {}  # the token of the key's refiller, and its expiry
        server = self.node.peers.index(self.node.id) << 32  # so that no two servers give the same version
        self.numbers = (self.node.incarnation << 40) + server  # the last version or token issued
        self._empty = -(self.node.incarnation + server)  # the version of a key that has had no value
        self._dropped: dict[str, int] = {}  # the version of a key whose value or token was dropped
        self.lifetimes = self.node.random("lifetimes")

    def on_read(self, key: str) -> Value:
        """The value of a key; None if it is missing or expired."""
        lookup = self.on_look(key)
        return lookup.value if lookup.fresh else None

    def on_look(self, key: str) -> Lookup:
        """A key's value, remaining lifetime and version."""
        entry = self.entries.get(key)
        if entry is None:
            return Lookup(version=self._dropped.get(key, self._empty))
        return Lookup(entry.value, max(0, entry.until_ns - self.node.monotonic_ns()), entry.version)

    def on_write(self, key: str, value: Value) -> None:
        """Store a value, and start its lifetime."""
        lifetime_ns = self.settings.lifetime_ns
        if self.settings.jitter:
            lifetime_ns -= int(lifetime_ns * self.settings.jitter * self.lifetimes.random())
        self.entries[key] = Entry(value, self.node.monotonic_ns() + lifetime_ns, self.new_number())
        self._dropped.pop(key, None)

    def on_drop(self, key: str) -> None:
        """Invalidate a value after a database write, and revoke its token: the holder may have read the old row."""
        entry, (token, _) = self.entries.pop(key, None), self.tokens.pop(key, (0, 0))
        if number := token or (entry.version if entry else 0):
            self._dropped[key] = -(DROPPED + number)

    # locks and leases for refilling

    def on_lock(self, key: str) -> int:
        """A token for refilling a key; 0 while another reader holds one."""
        _, until_ns = self.tokens.get(key, (0, 0))
        if self.node.monotonic_ns() < until_ns:
            return 0
        token = self.new_number()
        self.tokens[key] = token, self.node.monotonic_ns() + self.settings.lease_ns
        return token

    def on_unlock(self, key: str, token: int) -> None:
        """Release a token. If it has expired and another reader holds the lock, that reader keeps it."""
        if token and self.tokens.get(key, (0, 0))[0] == token:
            del self.tokens[key]

    def on_lease(self, key: str) -> tuple[Lookup, int]:
        """Look up a key, and on a miss try to get a token for refilling it. Returns (lookup, token or 0)."""
        lookup = self.on_look(key)
        return lookup, 0 if lookup.fresh else self.on_lock(key)

    def on_fill(self, key: str, given: tuple[int, Value]) -> bool:
        """Store the value of (token, value) if the token is still valid, and release it. Returns whether it was."""
        token, value = given
        if not token or self.tokens.get(key, (0, 0))[0] != token:
            return False
        del self.tokens[key]
        self.on_write(key, value)
        return True

    def new_number(self) -> int:
        """A version or token that is unique across incarnations."""
        self.numbers += 1
        return self.numbers
