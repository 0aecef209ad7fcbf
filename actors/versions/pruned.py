"""Version vectors by client that a replica truncates to their newest entries, as Dynamo did to bound their size.

An entry's counter is the time of its client's last write, so the oldest entry has the smallest counter. If a replica
holds an older version with an entry that the newer one has lost, the two look concurrent, although one replaced the
other: a false conflict. A write is sent in full and truncated where it is stored, so only replicas that missed writes
see false conflicts.

Source: DeCandia and others, "Dynamo: Amazon's highly available key-value store", 2007, §4.4 (clock truncation).
"""

from splitbrain.actors.versions.content import Content, Writer
from splitbrain.actors.versions.vector import Context, Vector
from splitbrain.actors.versions.vector_siblings import VectorSiblings, VectorVersion, written

MOST_ENTRIES = 10


def update(clock: VectorSiblings, context: Context, content: Content, writer: Writer) -> tuple[VectorSiblings, Context]:
    """Add a write as an event of its client. Its counter is the time, raised above all that the client had seen."""
    seen_ns = max((n for _, n in context.vector), default=0)
    dot = writer.client, max(writer.now_ns, seen_ns + 1, clock.known(writer.client) + 1)
    return written(clock, context, content, dot)


def cut(clock: VectorSiblings) -> VectorSiblings:
    """The part of a clock that a replica stores: the newest entries of each version."""
    if all(len(version.vector) <= MOST_ENTRIES for version in clock.versions):
        return clock
    versions = {_newest(version.vector): version.content for version in clock.versions}
    return VectorSiblings(tuple(VectorVersion(vector, versions[vector]) for vector in sorted(versions)))


def _newest(vector: Vector) -> Vector:
    by_age = sorted(vector, key=lambda dot: (dot[1], dot[0]))
    return tuple(sorted(by_age[-MOST_ENTRIES:]))
