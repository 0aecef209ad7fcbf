"""Counts what the final reads of only some servers show: writes that they lack, and items that they have again."""

from collections import Counter
from collections.abc import Iterator
from itertools import chain

from msgspec.structs import replace

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.checkers.final_reads import final_reads_differ
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.harms.losses.items import ITEMS, JudgedRun, Metrics
from splitbrain.experiments.results.harms.losses.lost_writes import UNREADABLE
from splitbrain.experiments.results.store.harms import Impact, Lacking


def with_differing_reads(impact: Impact, plan: Plan, recording: Recording, metrics: Metrics) -> Impact:
    """Adds `lacking` and `items_back`. No metric can rule them out, since most go by the last read alone."""
    if not final_reads_differ(recording):
        return impact
    from splitbrain.experiments.results.harms.losses.remnants import items_back  # lazy: most replicas have converged

    judged = JudgedRun(plan, recording, metrics, has_check_found_loss=False)
    return replace(impact, lacking=tuple(_lacking(judged)), items_back=items_back(recording))


def _lacking(judged: JudgedRun) -> Iterator[Lacking]:
    """An entry for each kind of item of which some servers lack any, while others have them."""
    for item in ITEMS:
        if not item.is_written_in(judged.recording):
            continue
        try:
            servers_by_write = [fate for _, fate in item.missing(judged) if isinstance(fate, frozenset)]
        except UNREADABLE:
            continue
        if servers_by_write:
            counts = Counter(chain.from_iterable(servers_by_write))
            by_server = {judged.recording.topology.name(server): counts[server] for server in sorted(counts)}
            yield Lacking(item=item.name, count=len(servers_by_write), by_server=by_server)
