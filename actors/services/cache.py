"""A cache: values in memory, each with a lifetime. Its readers fill it, and may take turns by locks or leases.

Facebook's memcached hands out a lease with a miss: the right to write the value, for one reader at a time, until the
value is dropped. So if two readers refill a key, the one that read an old row can't overwrite the newer value. Source:
Nishtala et al., "Scaling Memcache at Facebook", 2013, §3.2.1.
"""

from typing import NamedTuple

from splitbrain.actors.events.caches import DROPPED
from splitbrain.actors.message import Value
from splitbrain.actors.services.overload.service import ProtectedService, ProtectedSettings
from splitbrain.actors.settings import SECOND, DurationNs, Share


class CacheSettings(ProtectedSettings, frozen=True):
    """The settings of a cache."""

    lifetime_ns: DurationNs = 5 * SECOND  # how long a value is kept
    jitter: Share = 0.0  # each lifetime is shorter by up to this share of itself, drawn anew
    lease_ns: DurationNs = 10 * SECOND  # a lock or lease expires after this time; the paper's figure

    def problems(self) -> list[tuple[str, str]]:
        found = [(name, "it must be above 0") for name in ("lifetime_ns", "lease_ns") if getattr(self, name) <= 0]
        return super().problems() + found


class Found(NamedTuple):
    """The result of a look-up. It includes an expired value, for readers that would rather not wait."""

    value: Value = None
    left_ns: int = 0  # of its lifetime; 0: over, or there never was a value
    version: int = 0  # unique among the key's values; 0 or below: it was dropped, or there is none since this restart

    @property
    def fresh(self) -> bool:
        """Whether its lifetime is not over."""
        return self.left_ns > 0


class Entry(NamedTuple):
    """A value that is kept."""

    value: Value
    until_ns: int
    version: int


class Cache(ProtectedService):
    """Values, and the tokens to refill them. A crash empties it."""

    settings_type = CacheSettings
    settings: CacheSettings

    def start(self) -> None:
        self.entries: dict[str, Entry] = {}
        self.tokens: dict[str, tuple[int, int]] = {}  # the token of the key's refiller, and its expiry
        server = self.node.peers.index(self.node.id) << 32  # so that no two servers give the same version
        self.numbers = (self.node.incarnation << 40) + server  # given to values and tokens so far
        self._empty = -(self.node.incarnation + server)  # the version of a key that has had no value
        self._dropped: dict[str, int] = {}  # the version of a key whose value or token was dropped
        self.lifetimes = self.node.random("lifetimes")

    def on_read(self, key: str) -> Value:
        """The value of a key; None if there is none, or its lifetime is over."""
        found = self.on_look(key)
        return found.value if found.fresh else None

    def on_look(self, key: str) -> Found:
        """A key's value, remaining lifetime and version."""
        entry = self.entries.get(key)
        if entry is None:
            return Found(version=self._dropped.get(key, self._empty))
        return Found(entry.value, max(0, entry.until_ns - self.node.monotonic_ns()), entry.version)

    def on_write(self, key: str, value: Value) -> None:
        """Keep a value for a lifetime."""
        lifetime_ns = self.settings.lifetime_ns
        if self.settings.jitter:
            lifetime_ns -= int(lifetime_ns * self.settings.jitter * self.lifetimes.random())
        self.entries[key] = Entry(value, self.node.monotonic_ns() + lifetime_ns, self.new_number())
        self._dropped.pop(key, None)

    def on_drop(self, key: str) -> None:
        """Drop a value, since the database has a newer one, and its token, whose holder may have read the old one."""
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
        """Give a token back. If it has expired and another reader holds the lock, that reader keeps it."""
        if token and self.tokens.get(key, (0, 0))[0] == token:
            del self.tokens[key]

    def on_lease(self, key: str) -> tuple[Found, int]:
        """Look a key up, and if its value is not fresh also ask for a token to refill it."""
        found = self.on_look(key)
        return found, 0 if found.fresh else self.on_lock(key)

    def on_fill(self, key: str, given: tuple[int, Value]) -> bool:
        """Keep a value if the token that comes with it is still good, and take the token back."""
        token, value = given
        if not token or self.tokens.get(key, (0, 0))[0] != token:
            return False
        del self.tokens[key]
        self.on_write(key, value)
        return True

    def new_number(self) -> int:
        """A number that no incarnation has given before."""
        self.numbers += 1
        return self.numbers
