"""Merkle trees over a partition's keys: two replicas find differing keys by comparing a few hashes.

A leaf is a bucket of keys; its hash is the exclusive or of its keys' hashes, so that a change costs one leaf and the
path above it, and the order of changes doesn't matter. The hashes above the keys are computed when they are read.

Source: Merkle, "A digital signature based on a conventional encryption function", 1987; Dynamo §4.7.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping

from splitbrain.actors.state.ring import SPACE, hash_of

FANOUT = 16


class Merkle:
    """A tree of `depth` levels below its root, with FANOUT children a node. Nodes are numbered level by level."""

    def __init__(self, depth: int = 2) -> None:
        self.depth = depth
        self._mask: int = FANOUT**depth - 1
        self._levels: list[list[int]] = []  # built when first needed: most trees of a large ring stay empty
        self._hashes: dict[str, int] = {}
        self._buckets: defaultdict[int, set[str]] = defaultdict(set)
        self._pending: dict[str, int] = {}  # changed keys -> the fingerprint that the levels still have

    @property
    def root(self) -> int:
        """0 if there are no keys."""
        if self._pending:  # tested here, because anti-entropy reads many unchanged roots
            self._apply_pending()
        return self._levels[0][0] if self._levels else 0

    def __len__(self) -> int:
        return len(self._hashes)

    def __iter__(self) -> Iterator[str]:
        """The keys, in the order in which they were added."""
        return iter(self._hashes)

    def items(self) -> tuple[tuple[str, int], ...]:
        """Each key with its fingerprint, in the order of their last changes."""
        return tuple(self._hashes.items())

    def put(self, key: str, fingerprint: int) -> None:
        """Set the fingerprint of a key's content; 0 removes the key."""
        self._pending.setdefault(key, self._hashes.pop(key, 0))
        if fingerprint:
            self._hashes[key] = fingerprint

    def _apply_pending(self) -> None:
        """Apply the changes since the last read."""
        if not self._levels:
            self._levels = [[0] * FANOUT**level for level in range(self.depth + 1)]
        for key, former in self._pending.items():
            key_hash, fingerprint = hash_of(key), self._hashes.get(key, 0)
            bucket = key_hash & self._mask
            if fingerprint:
                self._buckets[bucket].add(key)
            elif former:
                self._buckets[bucket].discard(key)
            change = share_of(key_hash, former) ^ share_of(key_hash, fingerprint)
            for level in reversed(self._levels):
                level[bucket] ^= change
                bucket //= FANOUT
        self._pending.clear()

    def children(self, level: int, nodes: Iterable[int]) -> dict[int, int]:
        """The hashes one level below some nodes, except those that are 0 (empty)."""
        self._apply_pending()
        below = self._levels[level + 1]
        return {
            child: below[child] for node in nodes for child in range(node * FANOUT, (node + 1) * FANOUT) if below[child]
        }

    def differing(self, level: int, nodes: Iterable[int], theirs: Mapping[int, int]) -> list[int]:
        """The children of these nodes with another hash on the peer."""
        mine = self.children(level, nodes)
        return sorted(child for child in mine.keys() | theirs.keys() if mine.get(child) != theirs.get(child))

    def bucket(self, number: int) -> Iterator[tuple[str, int]]:
        """The keys of a leaf with their fingerprints, in order."""
        self._apply_pending()
        for key in sorted(self._buckets.get(number, ())):
            yield key, self._hashes[key]


def share_of(place: int, fingerprint: int) -> int:
    """A key's term in its leaf's hash; 0 if absent. It is a product, so it changes if two keys swap contents."""
    return (place | 1) * fingerprint % SPACE
