"""Last writer wins: one value for each key, the one with the latest wall-clock time.

No conflict is ever seen: one of two concurrent writes is lost, and with skewed clocks so may a later write be. At equal
stamps a tombstone beats a value, and the larger value the smaller.
"""

from splitbrain.actors.message import Message
from splitbrain.actors.versions.content import Content, Writer, rank
from splitbrain.actors.versions.vector import Context, Dot

CLOCK = 0  # the only "actor" of these contexts: time itself


class LastWrite(Message, frozen=True):
    """The latest write known, and its stamp in ns."""

    stamp_ns: int = 0
    content: Content | None = None

    @property
    def siblings(self) -> tuple[Content, ...]:
        return (self.content,) if self.content is not None else ()

    @property
    def entries(self) -> int:
        return 1 if self.content is not None else 0

    def join(self) -> Context:
        """The context is the stamp, which only `update_hybrid` uses."""
        return Context(((CLOCK, self.stamp_ns),) if self.stamp_ns else ())

    def known(self, _: int) -> int:
        return 0

    def sync(self, other: LastWrite) -> LastWrite:
        """The later of two writes; `rank` breaks ties."""
        if self.content is None or other.content is None:
            return self if other.content is None else other
        mine, theirs = (self.stamp_ns, rank(self.content)), (other.stamp_ns, rank(other.content))
        return self if mine >= theirs else other


def update(clock: LastWrite, _: Context, content: Content, writer: Writer) -> tuple[LastWrite, Context]:
    """Stamp a write with the coordinator's wall clock; it loses if the stored write has a later stamp."""
    dot: Dot = (CLOCK, writer.now_ns)
    return clock.sync(LastWrite(writer.now_ns, content)), Context((dot,))


def update_hybrid(clock: LastWrite, seen: Context, content: Content, writer: Writer) -> tuple[LastWrite, Context]:
    """Stamp a write with a hybrid logical clock: later than all stamps that the client or this replica has seen.

    The stamp is one number, as in the paper cited in `actors/clocks/hybrid.py`: the time's last digits are the counter.
    """
    seen_ns = max((n for _, n in seen.vector), default=0)
    stamp_ns = max(writer.now_ns, seen_ns + 1, clock.stamp_ns + 1)
    return LastWrite(stamp_ns, content), Context(((CLOCK, stamp_ns),))
