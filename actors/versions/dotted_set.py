"""The dotted version vector set: one vector for all siblings of a key.

An entry (actor, n, live) means that the actor's events 1..n are known. `live` covers the last `len(live)` of them:
those with a content are siblings. All other events are superseded. So a sibling needs no vector of its own.

The paper's set keeps an actor's siblings without a gap, which suits clients that read before each write: their contexts
are vectors. A client that continues from its own write knows a dot beyond what it has seen, and may supersede that dot
while an older sibling stays. The entry then has a hole at that dot. If this replica lacks the actor's events up to the
dot, the dot is kept in `ahead` until they arrive. Holes and dots ahead disappear with later changes. So the set has
exactly the same information as dotted version vectors.

Source: Almeida, Baquero, Gonçalves, Preguiça, Fonte, "Scalable and accurate causality tracking for eventually
consistent stores", 2014, §6 (compact sets); holes and dots ahead as in its §5 (causal contexts with gaps).
"""

from collections.abc import Iterator, Mapping

from splitbrain.actors.message import Message
from splitbrain.actors.versions.content import Content, Writer
from splitbrain.actors.versions.vector import ActorId, Context, Dot, counter


class DottedEntry(Message, frozen=True):
    """All events of an actor up to n. `live` has the newest ones, newest first, with None for a superseded one."""

    actor: ActorId
    n: int
    live: tuple[Content | None, ...] = ()  # ends with a sibling, if there is any

    def siblings(self) -> Iterator[tuple[Dot, Content]]:
        """The siblings with their dots, oldest first."""
        first = self.n - len(self.live) + 1
        for n, content in enumerate(reversed(self.live), first):
            if content is not None:
                yield (self.actor, n), content


class DottedSet(Message, frozen=True):
    """Entries sorted by actor; and superseded dots beyond a gap, sorted."""

    actors: tuple[DottedEntry, ...] = ()
    ahead: tuple[Dot, ...] = ()

    @property
    def siblings(self) -> tuple[Content, ...]:
        return tuple(content for _, content in self.dotted())

    @property
    def entries(self) -> int:
        return len(self.actors) + len(self.ahead)

    def dotted(self) -> Iterator[tuple[Dot, Content]]:
        """The siblings with their dots, sorted by dot."""
        for entry in self.actors:
            yield from entry.siblings()

    def join(self) -> Context:
        return Context(tuple((entry.actor, entry.n) for entry in self.actors), self.ahead)

    def known(self, actor: ActorId) -> int:
        ahead = (n for other, n in self.ahead if other == actor)
        return max(counter(self.join().vector, actor), *ahead, 0)

    def sync(self, other: DottedSet) -> DottedSet:
        """Merge two sets; siblings are those that both have, or that one has and the other doesn't cover."""
        if self == other:
            return self
        mine, theirs = dict(self.dotted()), dict(other.dotted())
        my_context, their_context = self.join(), other.join()
        live = {dot: content for dot, content in mine.items() if dot in theirs or not their_context.covers(dot)}
        live |= {dot: content for dot, content in theirs.items() if dot not in mine and not my_context.covers(dot)}
        return _compact(my_context.join(their_context), live)


def update(clock: DottedSet, context: Context, content: Content, writer: Writer) -> tuple[DottedSet, Context]:
    """Drop the siblings that the context covers, and add the write as the replica's next event."""
    live = {dot: other for dot, other in clock.dotted() if not context.covers(dot)}
    known = clock.join().join(context)
    dot = (writer.replica, counter(known.vector, writer.replica) + 1)
    return _compact(known.plus(dot), {**live, dot: content}), context.plus(dot)


def _compact(known: Context, live: Mapping[Dot, Content]) -> DottedSet:
    """The compact set of the `live` siblings, all of which `known.vector` must cover."""
    oldest: dict[ActorId, int] = {}
    for actor, n in live:
        oldest[actor] = min(n, oldest.get(actor, n))
    entries = tuple(
        DottedEntry(
            actor,
            n,
            tuple([live.get((actor, counter_value)) for counter_value in range(n, oldest.get(actor, n + 1) - 1, -1)]),
        )
        for actor, n in known.vector
    )
    return DottedSet(entries, known.dots)
