"""Anti-entropy: replicas compare their partitions' Merkle trees and exchange the keys that differ.

Source: Dynamo §4.7. Every period a node picks another owner of its partitions. They first compare the roots of all
shared partitions, and go down level by level only where these differ. `full` compares every key of every partition
instead. Each exchange has one batch of keys; the next one finds the remaining differences.
"""

from typing import ClassVar

from splitbrain.actors.events.replicas import Background
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.dynamo.hints import HintedHandoff
from splitbrain.actors.protocols.dynamo.messages import Compare, CompareKeys, CompareRoots, Copy, Repair
from splitbrain.actors.protocols.dynamo.replica import encode
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.state.ring import Ring

WHOLE = -1  # a leaf number that means all keys of the partition


class AntiEntropy(HintedHandoff):
    """The layer that compares and repairs replicas in the background."""

    def __init__(self, node: Node, settings: DynamoSettings) -> None:
        super().__init__(node, settings)
        self._sharing: tuple[Ring, dict[NodeId, tuple[int, ...]]] | None = None

    def start(self) -> None:
        super().start()
        self.partners = self.node.random("anti-entropy")
        if self.settings.anti_entropy != "none":
            self.node.set_timer("anti_entropy", 1 + self.partners.randrange(self.settings.anti_entropy_every_ns))

    def sharing(self) -> dict[NodeId, tuple[int, ...]]:
        """The partitions that this node shares with each other node."""
        if self._sharing is None or self._sharing[0] is not self.ring:
            shared: dict[NodeId, list[int]] = {}
            for partition in self.ring.owned_by(self.node.id):
                for owner in self.ring.owners(partition):
                    if owner != self.node.id:
                        shared.setdefault(owner, []).append(partition)
            self._sharing = self.ring, {owner: tuple(partitions) for owner, partitions in sorted(shared.items())}
        return self._sharing[1]

    def on_anti_entropy_due(self) -> None:
        """Compare with one other owner, drawn at random from the healthy ones."""
        self.node.set_timer("anti_entropy", self.settings.anti_entropy_every_ns)
        sharing = self.sharing()
        healthy = [peer for peer in sharing if self.is_up(peer)]
        if not healthy or not self.knows_ring():
            return
        peer = self.partners.choice(healthy)
        if self.settings.anti_entropy == "full":
            for partition in sharing[peer]:
                keys = tuple(sorted((key, self.fingerprints[key]) for key in self.tree(partition)))
                self.say(peer, CompareKeys(partition, (WHOLE,), keys))
        else:
            self.say(peer, CompareRoots(tuple((partition, self.tree(partition).root) for partition in sharing[peer])))

    def say(self, peer: NodeId, message: Message, keys: int = 0) -> None:
        """Send an anti-entropy message, and record its size.

        Sends nothing while this node's ring may be outdated. After a pause, its inbox may hold requests from before it
        was removed. The other nodes have collected tombstones since, and would mistake its copies for new writes.
        """
        if self.knows_ring():
            self.node.send(peer, message)
            self.node.emit(Background("anti-entropy", keys, len(encode(message))))

    def on_compare_roots(self, peer: NodeId, compare: CompareRoots) -> None:
        """Compare the next level where the roots differ."""
        for partition, root in compare.roots:
            tree = self.tree(partition)
            if tree.root != root:
                self.say(peer, Compare(partition, 0, (0,), tuple(tree.children(0, (0,)).items())))

    def on_compare(self, peer: NodeId, compare: Compare) -> None:
        """Descend one level where the hashes differ; at the leaves, compare the keys."""
        tree = self.tree(compare.partition)
        below = tuple(tree.differing(compare.level, compare.nodes, dict(compare.hashes)))
        level = compare.level + 1
        if not below:
            return
        if level < tree.depth:
            hashes = tuple(tree.children(level, below).items())
            self.say(peer, Compare(compare.partition, level, below, hashes))
        else:
            keys = tuple(pair for leaf in below for pair in tree.bucket(leaf))
            self.say(peer, CompareKeys(compare.partition, below, keys))

    def on_compare_keys(self, peer: NodeId, compare: CompareKeys) -> None:
        """Send the copies that differ on the peer, and request those that differ here."""
        tree, theirs = self.tree(compare.partition), dict(compare.keys)
        if compare.leaves == (WHOLE,):
            mine = {key: self.fingerprints[key] for key in tree}
        else:
            mine = {key: fingerprint for leaf in compare.leaves for key, fingerprint in tree.bucket(leaf)}
        differing = sorted(key for key in mine.keys() | theirs.keys() if mine.get(key) != theirs.get(key))
        if differing:
            batch = differing[: self.settings.batch]
            copies = self.copies([key for key in batch if key in mine])
            self.say(peer, Repair(copies, tuple(key for key in batch if key in theirs)), len(copies))

    def copies(self, keys: list[str]) -> tuple[Copy, ...]:
        return tuple((key, self.store[key].clock) for key in keys if key in self.store)

    def on_repair(self, peer: NodeId, repair: Repair) -> None:
        """Merge the peer's copies, and send those that it requested."""
        for key, clock in repair.copies:
            self.merge(key, clock)
        copies = self.copies(list(repair.wanted))
        if copies:
            self.say(peer, Repair(copies), len(copies))

    handlers: ClassVar = {
        **HintedHandoff.handlers,
        CompareRoots: on_compare_roots,
        Compare: on_compare,
        CompareKeys: on_compare_keys,
        Repair: on_repair,
    }
    timers: ClassVar = {**HintedHandoff.timers, "anti_entropy": on_anti_entropy_due}
