"""What should never happen, such as a lost write or a doubled message, and how often each run proves that it did.

A metric of losses may also count a copy that only lags, so losses are taken from the run's harms, which need a proof.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Literal, NamedTuple

from splitbrain.experiments.compare.sides import Matched
from splitbrain.experiments.metric_titles import title_of
from splitbrain.experiments.metrics import METRICS
from splitbrain.experiments.store import StoredRun, Summary
from splitbrain.experiments.store.harms import Harm, Impact

_DECLARED = [metric for metric in METRICS.values() if metric.is_anomaly]


class Stated(NamedTuple):
    """A loss or a doubling, as the cells of the table of harms tell them apart."""

    kind: Literal["lost", "doubled"]
    item: str
    is_overwritten: bool = False

    @property
    def fate(self) -> str:
        return "overwritten" if self.is_overwritten else self.kind


class Anomaly(NamedTuple):
    """One kind of them."""

    name: str  # that of its metric, if it has one
    title: str  # `lost writes`
    stated: Stated | None = None  # if cells have a phrase for it


def stated_by(harm: Harm) -> Stated | None:
    """None unless it is a loss or a doubling."""
    match harm.kind:
        case "lost" | "doubled":
            return Stated(harm.kind, harm.item, harm.is_overwritten)
    return None


def anomaly_of_metric(name: str) -> Anomaly | None:
    """What a metric declares that it counts."""
    metric = METRICS.get(name)
    if metric is None or not metric.is_anomaly:
        return None
    return _of_cells(Stated(*metric.harm)) if metric.harm else Anomaly(name, title_of(name))


def anomalies_in(runs: Iterable[StoredRun]) -> list[Anomaly]:
    """Those that some run has, or may have."""
    return list(dict.fromkeys(anomaly for run in runs if run.summary for anomaly in _anomalies_of(run.summary)))


def counts_of(anomaly: Anomaly, matched: Matched) -> tuple[list[float | None], list[float | None]]:
    """The count of each run of both sides; None for a run that can't show it."""
    ways_to_look = {(run.plan.final is None, frozenset(run.plan.check)) for run in (*matched.a, *matched.b)}
    all_look_alike = len(ways_to_look) == 1

    def counts(runs: Sequence[StoredRun]) -> list[float | None]:
        return [_count(anomaly, run.summary, all_look_alike=all_look_alike) if run.summary else None for run in runs]

    return counts(matched.a), counts(matched.b)


def _of_cells(stated: Stated) -> Anomaly:
    name = f"{stated.item}s_{stated.fate}"
    if name not in METRICS and not stated.is_overwritten:
        name = next((metric.name for metric in _DECLARED if metric.harm == (stated.kind, stated.item)), name)
    return Anomaly(name, f"{stated.fate} {stated.item}s", stated)


def _anomalies_of(run: Summary) -> Iterator[Anomaly]:
    for metric in _DECLARED:
        is_in_harms = metric.harm and run.impact
        if run.metrics.get(metric.name) and not is_in_harms and (anomaly := anomaly_of_metric(metric.name)):
            yield anomaly
    for harm in _harms(run.impact or Impact()):
        if stated := stated_by(harm):
            yield _of_cells(stated)


def _harms(impact: Impact) -> tuple[Harm, ...]:
    return *impact.harms, *impact.usual_harms


def _count(anomaly: Anomaly, run: Summary, *, all_look_alike: bool) -> float | None:
    """`all_look_alike`: all runs have the same final reads and checks, so a loss would show in each as well."""
    if run.impact is None or anomaly.stated is None or anomaly.stated.kind != "lost":
        names = (metric.name for metric in _DECLARED if anomaly_of_metric(metric.name) == anomaly)
        return max((run.metrics[name] for name in names if name in run.metrics), default=None)
    harms = [harm for harm in _harms(run.impact) if stated_by(harm) == anomaly.stated]
    if proven := sum(harm.count for harm in harms if not harm.is_unknown):
        return proven
    return None if harms or not (all_look_alike or run.impact.checks_losses) else 0
