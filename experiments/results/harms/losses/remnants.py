"""Counts *remnants*: values that a final read shows although a write had removed them.

A replica that only lags returns such values too. So if the final reads of a run differ, a remnant is proven only if
every server returns it. It is found like a lost write: the removal is the write that all final reads lack.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.final_state.carts import cart_outcomes
from splitbrain.experiments.measure.checkers.final_state.write_anomalies import judge_siblings
from splitbrain.experiments.measure.metrics.losses.items import UNREADABLE, missing_of_keys
from splitbrain.experiments.measure.metrics.losses.missing_writes import Lacked
from splitbrain.experiments.measure.recording import Recording


def proven_remnants(recording: Recording, metrics: Mapping[str, float]) -> dict[str, int]:
    """For each metric that counts remnants: how many removals are missing from all final reads of their key."""
    counts = {}
    for name, (model, lacked) in _REMOVALS.items():
        if metrics.get(name):
            with suppress(*UNREADABLE):
                fates = [fate for _, fate in missing_of_keys(recording, model, lacked)]
                counts[name] = min(fates.count("lost") + fates.count("early"), int(metrics[name]))
    return counts


def items_back(recording: Recording) -> int:
    """How many removed items of carts any final read shows."""
    with suppress(*UNREADABLE):
        removals = missing_of_keys(recording, "carts", _lacked_cart_removals)
        return len({(removal.key, removal.value) for removal, fate in removals if fate != "unread"})
    return 0


def _lacked_deletes(writes: Sequence[Operation], read: Operation) -> Iterator[Operation]:
    return (finding.write for finding in judge_siblings([*writes, read]).resurrected)


def _lacked_overwrites(writes: Sequence[Operation], read: Operation) -> Iterator[Operation]:
    return (finding.write for finding in judge_siblings([*writes, read]).false_siblings)


def _lacked_cart_removals(writes: Sequence[Operation], read: Operation) -> Iterator[Operation]:
    outcomes = cart_outcomes([*writes, read])
    returned = {item for _, item in outcomes.returned} if outcomes else set()
    removals = (write for write in writes if write.function == "remove" and write.result is True)
    return (removal for removal in removals if removal.value in returned)


_REMOVALS: Mapping[str, tuple[str, Lacked]] = {
    "resurrected": ("siblings", _lacked_deletes),
    "siblings_false": ("siblings", _lacked_overwrites),
    "items_returned": ("carts", _lacked_cart_removals),
}
"""For each such metric, the model of its workloads and the removals that a read lacks."""
