"""Counts what the final reads of only some servers show: writes that they lack, and items that they have again."""

from collections import Counter
from collections.abc import Iterator

from msgspec.structs import replace

from splitbrain.experiments.measure.checkers.final_reads import final_reads_differ
from splitbrain.experiments.measure.metrics.losses.account import losses_in
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.store.harms import Impact, Lacking


def with_differing_reads(impact: Impact, recording: Recording) -> Impact:
    """Adds `lacking` and `items_back`."""
    if not final_reads_differ(recording):
        return impact
    from splitbrain.experiments.results.harms.losses.remnants import items_back  # lazy: most replicas have converged

    return replace(impact, lacking=tuple(_lacking(recording)), items_back=items_back(recording))


def _lacking(recording: Recording) -> Iterator[Lacking]:
    """An entry for each kind of item of which some servers lack any, while others have them."""
    for item, losses in losses_in(recording).items():
        if losses.lagging:
            counts = Counter(server for _, servers in losses.lagging for server in servers)
            by_server = {recording.topology.name(server): counts[server] for server in sorted(counts)}
            yield Lacking(item=item, count=len(losses.lagging), by_server=by_server)
