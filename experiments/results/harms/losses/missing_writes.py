"""The acknowledged writes that all deciding reads of their key lack.

The *deciding* reads of a key are its final reads, or without those its last read. That one may have met the only
replica that lacks a write, so it proves nothing by itself.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cached_property
from typing import Literal, TypeAlias

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.checkers.linearizable.models.key_value import READS
from splitbrain.experiments.measure.metrics.missed_writes import Writes, keys_of, keys_of_piece
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import final_reads, final_servers
from splitbrain.experiments.measure.recording.long_history import LongHistory

Fate: TypeAlias = Literal[
    "lost",  # every server's final read lacks it, or there is another proof
    "overwritten",  # by a write that had not seen it, in a store that keeps the last write
    "unknown",  # a server whose final read failed may have it
    "unproven",  # only an ordinary read lacks it
]
Missing: TypeAlias = tuple[Operation, Fate]
Lacked: TypeAlias = Callable[[Sequence[Operation], Operation], Iterable[Operation]]
"""Gives those of some writes that a read lacks, although they were acknowledged before it and not overwritten."""


class LastReads:
    """Finds the missing writes of one run."""

    def __init__(self, recording: Recording) -> None:
        self._recording = recording
        self._final_servers = final_servers(recording)

    def of_registers_and_sets(self, history: Sequence[Operation]) -> Iterator[Missing]:
        """The missing writes of one store. Raises NoValue, like `Writes`."""
        bound_ns = self._recording.clock_bound_ns
        keys: Iterable[tuple[Writes, Iterable[Operation]]]
        if isinstance(history, LongHistory):
            keys = (key for piece in history.pieces() for key in keys_of_piece(piece, bound_ns))
        else:
            keys = keys_of(history, bound_ns)
        fates: dict[tuple[str, int | None], list[Fate]] = defaultdict(list)  # by key and time of acknowledgement
        for writes, all_reads in keys:
            reads = self._deciding(writes.shown_to(all_reads))
            if not reads:
                continue
            missed_by_all = set.intersection(*(set(writes.all_missed_by(read)) for read in reads))
            for number in missed_by_all:
                acknowledged_ns = writes.ends_ns[number] - bound_ns  # `Writes` has added the clocks' bound
                fates[reads[0].key, acknowledged_ns].append(self._fate(reads))
        if not fates:
            return
        # `Writes` knows a write only by its number and its times, so a second pass finds the operations.
        for write in history:
            if write.outcome == "ok" and write.function not in READS:
                unassigned_fates = fates.get((write.key, write.return_ns))
                if unassigned_fates:
                    yield write, unassigned_fates.pop()

    def of_object(self, operations: Sequence[Operation], lacked: Lacked) -> Iterator[Missing]:
        """The missing writes among all operations on something that each read returns whole."""
        writes = [write for write in operations if write.function not in READS]
        reads = self._deciding(read for read in operations if read.function in READS and read.outcome == "ok")
        if not reads:
            return
        missed_by_read = []
        for read in reads:
            missed_by_read.append({(write.process, write.invoke_ns): write for write in lacked(writes, read)})
        for write_id, write in missed_by_read[0].items():
            if all(write_id in missed for missed in missed_by_read):
                yield write, self._fate(reads)

    def _deciding(self, reads: Iterable[Operation]) -> list[Operation]:
        """The deciding ones among a key's successful reads, which come in order of invocation."""
        final, last = [], []
        for read in reads:
            if read.process in self._final_servers:
                final.append(read)
            last = [read]
        return final or last

    def _fate(self, reads: Sequence[Operation]) -> Fate:
        """The fate of a write that all of these deciding reads lack."""
        if reads[0].process not in self._final_servers:
            return "unproven"
        servers = {self._final_servers[read.process] for read in reads}
        return "lost" if servers >= self._asked_finally[reads[0].workload] else "unknown"

    @cached_property
    def _asked_finally(self) -> dict[str, set[NodeId]]:
        """The servers to which each workload sent final reads."""
        asked = defaultdict(set)
        for _, read in final_reads(self._recording):
            asked[read.workload].add(self._final_servers[read.process])
        return asked
