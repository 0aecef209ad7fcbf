"""Version vectors, one for each sibling, with an entry for each client or for each server that wrote.

By client they distinguish concurrent writes, but grow with every client that ever wrote. By server they stay small, but
lose writes: a server's counter doesn't show *which* of two writes through it a client had seen, so the second write by
a client that saw nothing replaces the first (the mutant `vector-by-server`).

Source: DeCandia and others, "Dynamo: Amazon's highly available key-value store", 2007, §4.4; Preguiça and others,
"Dotted version vectors: efficient causality tracking for distributed key-value stores", 2012, §3.
"""

from splitbrain.actors.message import Message
from splitbrain.actors.versions.content import Content, Writer, rank
from splitbrain.actors.versions.vector import EMPTY, ActorId, Context, Dot, Vector, counter, descends, joined, raised


class VectorVersion(Message, frozen=True):
    """One sibling, and the events that its writer is assumed to have seen, its own included."""

    vector: Vector
    content: Content


class VectorSiblings(Message, frozen=True):
    """Concurrent versions: none descends from another; sorted by vector."""

    versions: tuple[VectorVersion, ...] = ()

    @property
    def siblings(self) -> tuple[Content, ...]:
        return tuple(version.content for version in self.versions)

    @property
    def entries(self) -> int:
        return sum(len(version.vector) for version in self.versions)

    def join(self) -> Context:
        vector = EMPTY
        for version in self.versions:
            vector = joined(vector, version.vector)
        return Context(vector)

    def known(self, actor: ActorId) -> int:
        return max((counter(version.vector, actor) for version in self.versions), default=0)

    def sync(self, other: VectorSiblings) -> VectorSiblings:
        """All versions but those that another one descends from."""
        if self == other:
            return self
        best: dict[Vector, VectorVersion] = {}
        for version in (*self.versions, *other.versions):
            rival = best.get(version.vector)
            if rival is None or rank(version.content) > rank(rival.content):
                best[version.vector] = version  # two contents under one vector: an actor's counter was used twice
        kept = [
            version
            for vector, version in best.items()
            if not any(later != vector and descends(later, vector) for later in best)
        ]
        return VectorSiblings(tuple(sorted(kept, key=lambda version: version.vector)))


def update_by_client(
    clock: VectorSiblings, context: Context, content: Content, writer: Writer
) -> tuple[VectorSiblings, Context]:
    """Add a write as the next event of its client."""
    return written(clock, context, content, (writer.client, latest(clock, context, writer.client) + 1))


def update_by_server(
    clock: VectorSiblings, context: Context, content: Content, writer: Writer
) -> tuple[VectorSiblings, Context]:
    """Add a write as the next event of the replica that coordinates it."""
    return written(clock, context, content, (writer.replica, latest(clock, context, writer.replica) + 1))


def latest(clock: VectorSiblings, context: Context, actor: ActorId) -> int:
    """The last event of an actor that the replica or the client knows."""
    return max(counter(context.vector, actor), clock.known(actor))


def written(clock: VectorSiblings, context: Context, content: Content, dot: Dot) -> tuple[VectorSiblings, Context]:
    """Add a write as event `dot`, replacing the versions that its client had seen."""
    vector = raised(context.vector, dot)
    return clock.sync(VectorSiblings((VectorVersion(vector, content),))), Context(vector)
