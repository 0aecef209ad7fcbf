"""The acknowledged writes that the final reads of their key lack.

A write is lost if all final reads lack it, or that of the last leader: a copy on a deposed primary, or on a standby
that followed it, will not last.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cached_property
from typing import Literal, TypeAlias, TypeVar

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.checkers.final_reads import why_too_early
from splitbrain.experiments.measure.checkers.linearizable.models.key_value import READS
from splitbrain.experiments.measure.metrics.missed_writes import Writes, keys_of, keys_of_piece
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import final_reads, final_servers
from splitbrain.experiments.measure.recording.leadership import Belief, beliefs
from splitbrain.experiments.measure.recording.long_history import LongHistory

WriteId = TypeVar("WriteId")
Fate: TypeAlias = Literal[
    "lost",  # the reads prove it
    "rolled back",  # the servers' own record shows that a promoted standby lacked it
    "overwritten",  # by a write that had not seen it, in a store that keeps the last write
    "unknown",  # a server whose final read failed may have it
    "early",  # the final reads would prove the loss, but the system had not settled
    "waiting",  # a message that consumers may still get
    "unread",  # its key has no final read that succeeded
]
Servers: TypeAlias = frozenset[NodeId]
Missing: TypeAlias = tuple[Operation, Fate | Servers]
"""A missing write with its fate; or, if it only lags, with the servers that lack it."""
Lacked: TypeAlias = Callable[[Sequence[Operation], Operation], Iterable[Operation]]
"""Gives those of some writes that a read lacks, although they were acknowledged before it and not overwritten."""


class FinalReads:
    """Finds the missing writes of one run."""

    def __init__(self, recording: Recording) -> None:
        self._recording = recording
        self._leaders = LastLeaders(recording)
        self._final_servers = final_servers(recording)

    def of_registers_and_sets(self, history: Sequence[Operation]) -> Iterator[Missing]:
        """The missing writes of one store. Raises NoValue, like `Writes`."""
        bound_ns = self._recording.clock_bound_ns
        keys: Iterable[tuple[Writes, Iterable[Operation]]]
        if isinstance(history, LongHistory):
            keys = (key for piece in history.pieces() for key in keys_of_piece(piece, bound_ns))
        else:
            keys = keys_of(history, bound_ns)
        fates: dict[tuple[str, int | None], list[Fate | Servers]] = defaultdict(list)  # by key and acknowledgement
        for writes, all_reads in keys:
            reads = self._final_ones(writes.shown_to(all_reads))
            for number, fate in self._fates(reads, [writes.all_missed_by(read) for read in reads]):
                acknowledged_ns = writes.ends_ns[number] - bound_ns  # `Writes` has added the clocks' bound
                fates[reads[0].key, acknowledged_ns].append(fate)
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
        reads = self._final_ones(read for read in operations if read.function in READS and read.outcome == "ok")
        if not reads:
            yield from ((write, "unread") for write in writes if write.outcome == "ok")
            return
        by_id = {(write.process, write.invoke_ns): write for write in writes}
        missed_by_read = [[(write.process, write.invoke_ns) for write in lacked(writes, read)] for read in reads]
        for write_id, fate in self._fates(reads, missed_by_read):
            yield by_id[write_id], fate

    def _fates(
        self, reads: Sequence[Operation], missed_by_read: Sequence[Iterable[WriteId]]
    ) -> Iterator[tuple[WriteId, Fate | Servers]]:
        """Each write that any of a key's final reads lacks."""
        lacking: dict[WriteId, list[Operation]] = defaultdict(list)
        for read, missed in zip(reads, missed_by_read, strict=True):
            for write_id in dict.fromkeys(missed):
                lacking[write_id].append(read)
        for write_id, its_reads in lacking.items():
            if any(map(self._is_of_last_leader, its_reads)):
                yield write_id, "lost" if self._had_settled else "early"
            elif len(its_reads) == len(reads):
                yield write_id, self._fate(reads)
            else:
                yield write_id, frozenset(self._final_servers[read.process] for read in its_reads)

    def _is_of_last_leader(self, read: Operation) -> bool:
        """Whether the last leader answered a final read. An old run may not record who answered."""
        return self._leaders.led(self._final_servers[read.process] if read.server is None else read.server, read)

    def _final_ones(self, reads: Iterable[Operation]) -> list[Operation]:
        return [read for read in reads if read.process in self._final_servers]

    def _fate(self, reads: Sequence[Operation]) -> Fate:
        """The fate of a write that all of these final reads lack."""
        servers = {self._final_servers[read.process] for read in reads}
        if not servers >= self._asked_finally[reads[0].workload]:
            return "unknown"
        return "lost" if self._had_settled else "early"

    @cached_property
    def _had_settled(self) -> bool:
        return not why_too_early(self._recording)

    @cached_property
    def _asked_finally(self) -> dict[str, set[NodeId]]:
        """The servers to which each workload sent final reads."""
        asked = defaultdict(set)
        for _, read in final_reads(self._recording):
            asked[read.workload].add(self._final_servers[read.process])
        return asked


class LastLeaders:
    """The leader with the highest term in each service. The other servers end up with its data, or are never read.

    A service with several groups has none, since a run does not record the group of a key.
    """

    def __init__(self, run: Recording) -> None:
        self._run = run

    def led(self, server: NodeId, read: Operation) -> bool:
        """Whether a server is a last leader, and was in office when a read ended."""
        belief = self._by_server.get(server)
        return belief is not None and belief.start_ns <= (read.return_ns or 0) <= belief.end_ns

    @cached_property
    def _by_server(self) -> dict[NodeId, Belief]:
        held = beliefs(self._run.events, self._run.end_ns)
        leaders = {}
        for servers in self._run.topology.services.values():
            of_service = [belief for belief in held if belief.node in servers]
            if len({belief.group for belief in of_service}) == 1:
                last = max(of_service, key=lambda belief: (belief.term, belief.start_ns))
                leaders[last.node] = last
        return leaders
