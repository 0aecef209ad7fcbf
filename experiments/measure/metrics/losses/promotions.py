"""The acknowledged writes that a promoted standby lacked, by the servers' own record.

A primary also confirms writes whose clients have given up. Its record names no request, so each confirmed entry is
matched with an acknowledged write that was open then. Surviving entries come first, so a doubt never adds a loss.
"""

import heapq
from collections.abc import Iterable, Iterator, Sequence

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.linearizable.models.key_value import READS
from splitbrain.experiments.measure.metrics.sample import Sample
from splitbrain.experiments.measure.metrics.standbys import confirmations, databases
from splitbrain.experiments.measure.metrics.stores import clients_of
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.services import sent_by


def lost_in_promotions(recording: Recording) -> Iterator[Operation]:
    """The acknowledged writes that match the entries which a primary confirmed, and its successor lacked."""
    for database in databases(Sample(recording, ())):
        service = recording.topology.service_of(database.servers[0])
        clients = clients_of(recording, {service})
        for primary, (kept_ns, lost_ns) in confirmations(database).items():
            if not lost_ns:
                continue
            # A write that went to another service may have reached this primary through that one.
            writes = [
                write
                for write in _acknowledged_writes(sent_by(recording.history, clients))
                if write.server == primary or write.server not in database.servers
            ]
            kept = set(_matched(writes, kept_ns, recording.clock_bound_ns))
            others = [write for index, write in enumerate(writes) if index not in kept]
            for index in _matched(others, lost_ns, recording.clock_bound_ns):
                yield others[index]


def _acknowledged_writes(history: Iterable[Operation]) -> Iterator[Operation]:
    for operation in history:
        if operation.outcome == "ok" and operation.function not in READS:
            yield operation


def _matched(writes: Sequence[Operation], times_ns: Iterable[int], clock_bound_ns: int) -> Iterator[int]:
    """For each time, the index of the open write that ends first, if one is left. Both come in order of time.

    Take writes from 10 to 100 ms and from 20 to 50 ms. The time 30 ms gets the second, and 70 ms gets the first.
    """
    next_index = 0
    open_writes: list[tuple[int, int]] = []  # a heap of each one's `return_ns` and index
    for at_ns in times_ns:
        while next_index < len(writes) and writes[next_index].invoke_ns <= at_ns + clock_bound_ns:
            heapq.heappush(open_writes, (writes[next_index].return_ns or 0, next_index))
            next_index += 1
        while open_writes:
            return_ns, index = heapq.heappop(open_writes)
            if return_ns >= at_ns - clock_bound_ns:  # one that has ended matches no later time either
                yield index
                break
