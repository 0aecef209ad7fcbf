"""Counts the stale reads of a run's registers and sets, in one pass over its history."""

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import TypeAlias

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.metrics.columns import resolution_ns
from splitbrain.experiments.measure.metrics.missed_writes import MODELS, UnknownValue, Writes, keys_of, keys_of_piece
from splitbrain.experiments.measure.metrics.once_per_run import once_per_history
from splitbrain.experiments.measure.metrics.sample import NoValue
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.connected import connected_parts
from splitbrain.experiments.measure.recording.long_history import ENDLESS_NS, LongHistory
from splitbrain.experiments.measure.recording.services import of_workloads, sent_by

EDGES_MS = (0, 10, 20, 40, 80, 160)  # the edges of the age bins; older reads are left out
_UPPER_EDGES_NS = [edge_ms * 1_000_000 for edge_ms in EDGES_MS[1:]]
MOMENTS = 200  # the equal parts of a run, of which each keeps one stale read

Arrival: TypeAlias = tuple[NodeId, str, str, int]


def arrival_of(read: Operation, step_ns: int) -> Arrival:
    """A read's node, workload, function and due time, which is rounded down to a multiple of the step."""
    return read.node, read.workload, read.function, read.intended_ns // step_ns * step_ns


@dataclass
class StaleReads:
    """What the reads of registers and sets missed. Counts of reads leave out the warm-up."""

    stale: int = 0
    age_max_ns: int = 0
    reads_by_age: list[int] = field(default_factory=lambda: [0] * len(EDGES_MS))  # of the key's last write
    stale_by_age: list[int] = field(default_factory=lambda: [0] * len(EDGES_MS))  # those that miss that write
    examples: dict[int, tuple[Operation, int]] = field(default_factory=dict)  # by part of the run, with the age in ns
    by_arrival: Counter[Arrival] = field(default_factory=Counter)  # the stale reads
    is_tested: bool = False  # whether any read began after a write to its key was acknowledged
    missed_finally: int = 0  # writes that a final read misses
    why_incomplete: str = ""  # the first reason why some read could not be judged

    @property
    def reads(self) -> int:
        """How many reads succeeded."""
        return sum(self.reads_by_age)

    def add(self, run: Recording, history: Sequence[Operation]) -> None:
        """Count the reads of one store. Raises NoValue if its history does not show what they miss."""
        if not isinstance(history, LongHistory):
            for writes, reads in keys_of(history, run.clock_bound_ns):
                self._add_key(run, writes, reads)
            return
        from splitbrain.experiments.measure.metrics.fresh_registers import (
            fresh_reads_by_age,  # lazy: few histories are long
        )

        for piece in history.pieces():
            if counts := fresh_reads_by_age(piece, run, _UPPER_EDGES_NS):
                self.reads_by_age = [sum(pair) for pair in zip(self.reads_by_age, counts, strict=True)]
                self.is_tested = True
            else:
                for key in keys_of_piece(piece, run.clock_bound_ns):
                    self._add_key(run, *key)

    def _add_key(self, run: Recording, writes: Writes, reads: Iterable[Operation]) -> None:
        """Count the reads of one key, given in order of invocation."""
        final_ns = (run.final and run.final.wait_from_ns) or ENDLESS_NS
        ends_ns, missed_finally = writes.ends_ns, set()
        due, step_ns = 0, resolution_ns(run)
        for read in reads:
            due = bisect_left(ends_ns, read.invoke_ns, due)
            try:
                missed = writes.missed_by(read, due)
            except UnknownValue as reason:
                self.why_incomplete, missed = self.why_incomplete or str(reason), None
            except TypeError as error:  # it can't be hashed
                raise NoValue(f"a read of {read.key} returned a value that holds a dict or a set") from error
            age_bin = bisect_right(_UPPER_EDGES_NS, read.invoke_ns - ends_ns[due - 1]) if due else -1
            if is_counted := read.intended_ns >= run.warm_up_ns:
                self.reads_by_age[age_bin] += 1
            if missed is None:
                continue
            first, misses_last = missed
            age_ns = read.invoke_ns - ends_ns[first]
            self.examples.setdefault(read.invoke_ns * MOMENTS // max(run.end_ns, 1), (read, age_ns))
            if is_counted:
                self.stale += 1
                self.by_arrival[arrival_of(read, step_ns)] += 1
                self.stale_by_age[age_bin] += misses_last
                self.age_max_ns = max(self.age_max_ns, age_ns)
            if read.invoke_ns >= final_ns:
                missed_finally.update(writes.all_missed_by(read))
        self.is_tested |= due > 0
        self.missed_finally += len(missed_finally)


def stale_reads(run: Recording) -> StaleReads | None:
    """None without a workload of registers or sets. Raises NoValue if the history does not show what reads miss."""
    found = _counted(run)
    if found and found.why_incomplete:
        raise NoValue(found.why_incomplete)
    return found


def proven_stale_arrivals(run: Recording) -> Counter[Arrival]:
    """The reads that are known to be stale, even if others can't be judged."""
    return Counter(found.by_arrival if (found := _counted(run)) else ())


@once_per_history
def _counted(run: Recording) -> StaleReads | None:
    if not has_registers_or_sets(run):
        return None
    found = StaleReads()
    try:
        for history in histories_by_store(run):
            found.add(run, history)
    except NoValue as reason:
        return StaleReads(why_incomplete=found.why_incomplete or str(reason))
    return found


def has_registers_or_sets(run: Recording) -> bool:
    """Whether clients use registers, sets or lists. Calls by services don't count: a cache may forget what it got."""
    return any(model in MODELS and name in (run.whole or run).models for name, model in run.models.items())


def histories_by_store(run: Recording) -> Iterator[Sequence[Operation]]:
    """The operations on registers and sets, apart for services that share no data."""
    names, topology = [name for name, model in run.models.items() if model in MODELS], run.topology
    history = run.history if len(names) == len(run.models) else of_workloads(run.history, names)
    targets = tuple(dict.fromkeys(topology.asked))
    if topology.focus or len(targets) < 2:
        yield history
        return
    parts: Iterable[tuple[str, ...]] = [(target,) for target in targets]
    if run.known_of and all(service.shows_calls for service in run.known_of.values()):
        parts = connected_parts(run) or [targets]
    for services in parts:
        yield sent_by(history, [node for node in topology.clients if topology.service_of(node) in services])
