"""Dotted version vectors: each sibling has a dot of its own, beside the context that its writer had seen.

The dot identifies the write itself, so two writes through one server stay distinct, and the context grows only with the
servers that coordinate writes of this key.

Source: Preguiça, Baquero, Almeida, Fonte, Gonçalves, "Dotted version vectors: efficient causality tracking for
distributed key-value stores", 2012, §4-5.
"""

from operator import attrgetter

from splitbrain.actors.message import Message
from splitbrain.actors.versions.content import Content, Writer
from splitbrain.actors.versions.vector import ActorId, Context, Dot, counter, union

_DOT, _PAST = attrgetter("dot"), attrgetter("past")


class DottedVersion(Message, frozen=True):
    """One sibling, its own event, and the events before it."""

    dot: Dot
    past: Context
    content: Content

    def knows(self, dot: Dot) -> bool:
        return dot == self.dot or self.past.covers(dot)


class DottedSiblings(Message, frozen=True):
    """Concurrent versions: none is in another's past; sorted by dot."""

    versions: tuple[DottedVersion, ...] = ()

    @property
    def siblings(self) -> tuple[Content, ...]:
        return tuple([version.content for version in self.versions])

    @property
    def entries(self) -> int:
        return sum([1 + len(version.past.vector) + len(version.past.dots) for version in self.versions])

    def join(self) -> Context:
        return union(map(_PAST, self.versions), map(_DOT, self.versions))

    def known(self, actor: ActorId) -> int:
        last = 0
        for version in self.versions:
            for other, n in (version.dot, *version.past.vector, *version.past.dots):
                if other == actor and n > last:
                    last = n
        return last

    def sync(self, other: DottedSiblings) -> DottedSiblings:
        """All versions but those in the past of another one (§5.1).

        A version that both have is concurrent with all others, so only the differing ones are compared.
        """
        if self is other or self == other:
            return self
        if len(self.versions) == 1 == len(other.versions):  # most merges replace one version by a later one
            (old,), (new,) = self.versions, other.versions
            if new.past.covers(old.dot) and not old.knows(new.dot):
                return other
        only_mine = {version.dot: version for version in self.versions}
        kept, only_theirs = [], []
        for version in other.versions:
            if only_mine.get(version.dot) == version:
                kept.append(only_mine.pop(version.dot))
            else:
                only_theirs.append(version)
        if not only_theirs:
            return self
        if not only_mine:
            return other
        mine, theirs = list(only_mine.values()), only_theirs
        for rival in only_theirs:
            mine = [version for version in mine if not rival.past.covers(version.dot)]
        for rival in only_mine.values():
            theirs = [version for version in theirs if not rival.knows(version.dot)]
        return DottedSiblings(tuple(sorted(kept + mine + theirs, key=_DOT)))


def update(clock: DottedSiblings, context: Context, content: Content, writer: Writer) -> tuple[DottedSiblings, Context]:
    """Drop the versions that the client had seen, and add its write under the replica's next dot (§5.2)."""
    own_counters = [n for actor, n in context.dots if actor == writer.replica]
    n = max(clock.known(writer.replica), counter(context.vector, writer.replica), *own_counters, 0) + 1
    dot = (writer.replica, n)
    kept = [version for version in clock.versions if not context.covers(version.dot)]
    versions = sorted((*kept, DottedVersion(dot, context, content)), key=_DOT)
    return DottedSiblings(tuple(versions)), context.plus(dot)
