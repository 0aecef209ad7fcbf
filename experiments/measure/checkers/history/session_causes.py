"""The versions that a reader must see once it has seen a write: those that its writer wrote or read before."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from splitbrain.experiments.measure.checkers.history.versions import Accesses, Step, new_items


class RequiredRead(NamedTuple):
    """A read that must return the version of `cause`, or a newer one."""

    cause: Step
    effect: Step  # a later write of the same process, which the reader has seen
    read: Step


class Causes:
    """The writes of each process, or its reads, by key."""

    def __init__(self, accessed: Accesses, *, writes: bool) -> None:
        self._writers = accessed.writers
        self._steps: dict[tuple[int, str], list[Step]] = defaultdict(list)
        for step in accessed.steps:
            if step.writes == writes and step.return_ns is not None:
                self._steps[step.process, step.version[0]].append(step)

    def last(self, write: Step) -> Step | None:
        """The last of these steps on the write's key that precedes the write in its process."""
        steps, count = self._before(write, write.version[0])
        return steps[count - 1] if count else None

    def _before(self, write: Step, key: str) -> tuple[Sequence[Step], int]:
        """The steps of the write's process on a key, and how many of them precede the write."""
        steps = self._steps.get((write.process, key), ())
        # A compare-and-set reads before it writes, at the same history index.
        return steps, bisect_left(steps, (write.place, True), key=lambda step: (step.place, step.writes))

    def owed(self, session: Sequence[Step]) -> Iterator[RequiredRead]:
        """For each cause of a write that the session saw, yield the session's next read of the cause's key."""
        seen: dict[int, tuple[int, Step]] = {}  # writer -> (when, its latest write that was seen), the newest last
        last_read: dict[str, tuple[int, Step]] = {}  # key -> (when, its last read)
        covered: dict[tuple[int, str], int] = {}  # (writer, key) -> how many of those steps were covered
        for number, read in enumerate(step for step in session if not step.writes):
            key = read.version[0]
            since, earlier = last_read.get(key, (-1, None))
            # A list read must already reflect the causes of its own items. A single value constrains only later reads.
            self._see(seen, 2 * number, [self._writers[key, item] for item in new_items(read, earlier)])
            for when, effect in reversed(seen.values()):
                if when <= since:
                    break
                steps, count = self._before(effect, key)
                first = covered.get((effect.process, key), 0)
                if count > first:
                    causes = steps[first if read.items is not None else count - 1 : count]
                    yield from (RequiredRead(cause, effect, read) for cause in causes)
                    covered[effect.process, key] = count
            last_read[key] = 2 * number, read
            if read.items is None and read.version[1] is not None:
                self._see(seen, 2 * number + 1, [self._writers[read.version]])

    @staticmethod
    def _see(seen: dict[int, tuple[int, Step]], when: int, writes: Sequence[Step]) -> None:
        for write in writes:
            latest = seen.get(write.process)
            if latest is None or latest[1].place < write.place:
                seen.pop(write.process, None)
                seen[write.process] = when, write
