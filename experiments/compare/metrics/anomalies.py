"""What should never happen, such as a lost write or a doubled message, and how often it did in each run.

Losses are taken from a run's harms. Those have the counts of the metrics, and also say which losses are unproven.
"""

from collections.abc import Iterable, Iterator
from typing import Literal, NamedTuple

from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.metrics.reading import counts_all_losses
from splitbrain.experiments.results.harms.cells.loss_proof import counts_lost_records
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store import StoredRun, Summary
from splitbrain.experiments.results.store.harms import Harm

_ANOMALY_METRICS = [metric for metric in METRICS.values() if metric.is_anomaly]


class ItemHarm(NamedTuple):
    """What happened to which kind of item, such as lost writes or doubled messages."""

    kind: Literal["lost", "doubled"]
    item: str
    is_overwritten: bool = False

    @property
    def fate(self) -> str:
        """The word for it in titles."""
        if self.is_overwritten:
            return "overwritten"
        return "duplicated" if self.kind == "doubled" else self.kind


class AnomalyKind(NamedTuple):
    """A kind of anomaly, such as lost writes."""

    name: str  # that of its metric, if it has one; overwritten writes have that of lost ones
    title: str  # `lost writes`
    item_harm: ItemHarm | None = None  # if a run's harms count it, and not only its metrics


def item_harm_of(harm: Harm) -> ItemHarm | None:
    """The kind of loss or doubling that a harm is; None for any other harm."""
    match harm.kind:
        case "lost" | "doubled":
            return ItemHarm(harm.kind, harm.item, harm.is_overwritten)
    return None


def anomaly_of_metric(name: str) -> AnomalyKind | None:
    """The anomaly that a metric counts; None if it counts none."""
    metric = METRICS.get(name)
    if metric is None or not metric.is_anomaly:
        return None
    return anomaly_of_item_harm(ItemHarm(*metric.harm)) if metric.harm else AnomalyKind(name, title_of(name))


def anomalies_in(runs: Iterable[StoredRun]) -> list[AnomalyKind]:
    """The kinds of anomaly that some run has, or may have."""
    anomalies: list[AnomalyKind] = []
    for run in runs:
        if run.summary:
            anomalies += _anomalies_of(run.summary)
    return list(dict.fromkeys(anomalies))


def counts_of(anomaly: AnomalyKind, matched: Matched) -> tuple[list[float | None], list[float | None]]:
    """The count of each run of both sides; None for a run that can't show the anomaly."""
    all_looked_alike = len({_search_for_losses(run) for run in (*matched.a, *matched.b)}) == 1

    def count_in(run: StoredRun) -> float | None:
        if run.summary is None or (anomaly.item_harm and not is_counted(anomaly.item_harm, Run(run.plan, run.summary))):
            return None
        return _count(anomaly, run.summary, all_looked_alike=all_looked_alike)

    return [count_in(run) for run in matched.a], [count_in(run) for run in matched.b]


def is_counted(item_harm: ItemHarm, run: Run) -> bool:
    """False if a run has no count of this loss, although its harms were measured."""
    return item_harm != ItemHarm("lost", "record") or "records_lost" in run.summary.metrics or counts_lost_records(run)


def unproven_count(anomaly: AnomalyKind, run: StoredRun) -> int:
    """The items that a run may have lost; at least 1 if it can't tell."""
    harms = _harms(anomaly, run.summary) if run.summary else ()
    return sum(max(1, harm.count) for harm in harms if harm.is_unknown)


def anomaly_of_item_harm(item_harm: ItemHarm) -> AnomalyKind:
    names = [metric.name for metric in _ANOMALY_METRICS if metric.harm == (item_harm.kind, item_harm.item)]
    name = names[0] if len(names) == 1 else f"{item_harm.item}s_{item_harm.kind}"
    return AnomalyKind(name, f"{item_harm.fate} {item_harm.item}s", item_harm)


def _anomalies_of(summary: Summary) -> Iterator[AnomalyKind]:
    for metric in _ANOMALY_METRICS:
        if summary.metrics.get(metric.name):
            anomaly = anomaly_of_metric(metric.name)
            if anomaly and not (anomaly.item_harm and summary.impact):  # else the harms have its count
                yield anomaly
    for harm in _all_harms(summary):
        if item_harm := item_harm_of(harm):
            yield anomaly_of_item_harm(item_harm)


def _all_harms(summary: Summary) -> tuple[Harm, ...]:
    return (*summary.impact.harms, *summary.impact.usual_harms) if summary.impact else ()


def _search_for_losses(run: StoredRun) -> tuple[object, ...]:
    """How a run looked for losses. Runs that agree in this would show a loss equally well."""
    metrics = run.summary.metrics if run.summary else {}
    # The servers' own record makes a count exact, although the reads were no better than those of the other runs.
    is_bound = bool(metrics.get("writes_lost_is_bound") or metrics.get("confirmed_lost"))
    return run.plan.final is None, frozenset(run.plan.check), is_bound


def _harms(anomaly: AnomalyKind, summary: Summary) -> list[Harm]:
    if not anomaly.item_harm:
        return []
    return [harm for harm in _all_harms(summary) if item_harm_of(harm) == anomaly.item_harm]


def _count(anomaly: AnomalyKind, summary: Summary, *, all_looked_alike: bool) -> float | None:
    """How often a run has an anomaly: by its harms if they have it, else by its metrics. None if it can't tell."""
    impact = summary.impact
    if harms := _harms(anomaly, summary):
        proven_count = sum(harm.count for harm in harms if not harm.is_unknown)
        return proven_count or None  # with only unproven harms the count is unknown, and not 0
    if impact and anomaly.name in impact.proven_remnants:
        return impact.proven_remnants[anomaly.name] or None

    names = [metric.name for metric in _ANOMALY_METRICS if anomaly_of_metric(metric.name) == anomaly]
    by_metrics = max((summary.metrics[name] for name in names if name in summary.metrics), default=None)
    is_loss = anomaly.item_harm is not None and anomaly.item_harm.kind == "lost"
    if impact is None or not is_loss:
        return by_metrics
    if not impact.checks_losses:
        return None
    # That no loss was found means 0 only if the run would have shown all, or if no other run looked harder.
    if all_looked_alike or impact.has_all_writes or counts_all_losses(summary.metrics):
        return 0
    return None
