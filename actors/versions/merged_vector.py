"""One version vector by server for all siblings of a key, as in Riak before it had dots.

No write is lost. But the vector doesn't show which sibling came from which event, so a write replaces all siblings or
none. While clients interleave, every context is out of date and every write adds a sibling: sibling explosion.

Source: github.com/ricardobcl/Dotted-Version-Vectors, README, "Server IDs #2 - Merge VV".
"""

from splitbrain.actors.message import Message
from splitbrain.actors.versions.content import Content, Writer, rank
from splitbrain.actors.versions.vector import EMPTY, ActorId, Context, Vector, counter, descends, joined, raised


class MergedVector(Message, frozen=True):
    """The known events of a key, and its siblings sorted by `rank`."""

    vector: Vector = EMPTY
    siblings: tuple[Content, ...] = ()

    @property
    def entries(self) -> int:
        return len(self.vector)

    def join(self) -> Context:
        return Context(self.vector)

    def known(self, actor: ActorId) -> int:
        return counter(self.vector, actor)

    def sync(self, other: MergedVector) -> MergedVector:
        """The later of two clocks; if neither is later, the siblings of both.

        The order of merges decides which replaced values remain, so equal vectors may come with different siblings.
        Their union makes replicas converge all the same.
        """
        if self == other:
            return self
        vector = joined(self.vector, other.vector)
        if self.vector != other.vector and vector in (self.vector, other.vector):
            return self if vector == self.vector else other
        return MergedVector(vector, _distinct(*self.siblings, *other.siblings))


def update(clock: MergedVector, context: Context, content: Content, writer: Writer) -> tuple[MergedVector, Context]:
    """Replace all siblings if the client has seen them all; otherwise add one.

    In that case the client keeps its context: any vector that covers its write also covers unseen siblings.
    """
    known = joined(clock.vector, context.vector)
    vector = raised(known, (writer.replica, counter(known, writer.replica) + 1))
    if descends(context.vector, clock.vector):
        return MergedVector(vector, (content,)), Context(vector)
    return MergedVector(vector, _distinct(*clock.siblings, content)), context


def _distinct(*contents: Content) -> tuple[Content, ...]:
    by_rank = {rank(content): content for content in contents}
    return tuple(by_rank[key] for key in sorted(by_rank))
