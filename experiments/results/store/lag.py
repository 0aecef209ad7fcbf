"""What a run's metrics would be without the machine's lag. `harms/evidence/lag_effect.py` has measured its effect.

Each metric of performance is a range, from the measured value to the *best* one, which it could have had without lag.
The lag *leaves it open* if the two differ by a change that matters. An open value is shown as a bound.
"""

from collections.abc import Iterable, Mapping, Sequence
from math import inf
from statistics import median
from typing import NamedTuple

from splitbrain.cluster.fabric import TOO_LATE_NS
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import Metric, metric_definition
from splitbrain.experiments.measure.over_seeds import ABOUT, AT_LEAST, UNDER, OverSeeds
from splitbrain.experiments.measure.users.constants import EXPLAINS
from splitbrain.experiments.results.store.harms import Impact
from splitbrain.experiments.results.store.summary import Expected, Summary

WAKE_UPS = 8  # about as many as one request waits for, however long it takes
IDLE_LAG_MS = 2.5  # of a request; on two idle cores, the hosts of a run make each other wait about that long
LATE_NS = round(2 * IDLE_LAG_MS * 1e6)  # a request with so much lag shows a busy machine
STALE_SHARE = "stale_reads_share"
HOST_LAG = "host_lag_p99_ms"
OF_ANSWERS = ("availability", "uptime", "downtime_ms")  # what timeouts change
_MS_PER_UNIT = {"ms": 1, "s": 1_000}


class Lag(NamedTuple):
    """What the machine's lag can have done to the metrics of one run."""

    metrics: Mapping[str, float]
    factors: Mapping[str, float]  # by metric, the most by which the lag has multiplied it
    margin_ms: float  # the most that it has added to a time without a factor
    is_large: bool  # the machine was late or too small
    hides_answers: bool  # it may have failed any number of requests
    is_by_request: bool  # false: the requests' own lags don't explain how late the handlers ran

    def best(self, name: str) -> float:
        """A metric's value without the lag; the best that any run can have if the effect is unknown."""
        value, parsed, metric = self.metrics[name], MetricName.parse(name), metric_definition(name)
        if not metric.of_performance or parsed.metric in (HOST_LAG, "downtime_is_bound", "outage_is_bound"):
            return value
        if self.hides_answers and parsed.metric in OF_ANSWERS:
            return _ideal(metric)
        factor = self.factors.get(name, 0)  # 0: not known
        if self.hides_answers and parsed.metric == "throughput_ops_s":
            # The factor has those failures already that the requests' own lags explain.
            explained = self.factors.get(str(parsed._replace(metric="availability"))) or 1
            factor *= min(1, self._share_answered(parsed) / explained) if value else 0
        if factor:
            return min(1.0, value / factor) if metric.unit == "share" else value / factor
        if not self.is_large:
            return value
        if metric.unit in _MS_PER_UNIT:
            return max(0.0, value - self.margin_ms / _MS_PER_UNIT[metric.unit])
        return _ideal(metric)

    def _share_answered(self, name: MetricName) -> float:
        """Of the requests that a metric's labels select, or of their time, whichever is less."""
        return min(self.metrics.get(str(name._replace(metric=share)), 1) for share in ("availability", "uptime"))

    def best_values(self) -> dict[str, float]:
        """The best value of each metric that has another than the measured one."""
        return {name: best for name, value in self.metrics.items() if (best := self.best(name)) != value}


def _ideal(metric: Metric) -> float:
    if metric.unit == "ops/s":
        return inf
    return 1.0 if metric.better == "higher" else 0.0


def lag_in(impact: Impact, metrics: Mapping[str, float], *, too_small: bool) -> Lag:
    """The lag of a run, from the parts of its summary.

    Handlers can be late with too little lag on record: the emulator itself was too slow, or no host measured the lag.
    Every wait may then have been that much too long, once for each wake-up.
    """
    host_lag_ms = metrics.get(HOST_LAG, 0)
    if host_lag_ms * 1e6 <= TOO_LATE_NS:  # in real time on the simulator, the metric lacks what made the run too late
        host_lag_ms = inf
    factors, margin_ms, nears_timeout = impact.lag_factors, impact.lag_margin_ms, impact.lag_nears_timeout
    if margin_ms is None:  # it was not measured, and at most some of the factors were
        margin_ms, nears_timeout = inf if factors or impact.machine_late else 0, True
        factors = _for_all_labels(factors, metrics)
    if too_small and margin_ms < EXPLAINS * host_lag_ms:
        return Lag(metrics, {}, WAKE_UPS * host_lag_ms, is_large=True, hides_answers=True, is_by_request=False)
    return Lag(
        metrics,
        factors,
        margin_ms,
        is_large=too_small or bool(impact.machine_late),
        hides_answers=too_small and nears_timeout,
        is_by_request=True,
    )


def _for_all_labels(factors: Mapping[str, float], names: Iterable[str]) -> dict[str, float]:
    """The factors of a whole run, for its metrics with any labels. An open loop's throughput follows its answers."""
    by_metric = {"throughput_ops_s": factors.get("availability"), **factors}
    return {name: factor for name in names if (factor := by_metric.get(MetricName.parse(name).metric))}


def lag_of(summary: Summary) -> Lag:
    return lag_in(summary.impact or Impact(), summary.metrics, too_small=summary.too_small)


def as_group_run(summary: Summary, variant: str | None, pairing: tuple[object, ...] = ()) -> expect.GroupRun:
    """What expectations see of a stored run."""
    best = lag_of(summary).best_values() if summary.too_small else {}
    is_partial = bool(summary.why_partial)
    return expect.GroupRun(variant, pairing, summary.metrics, summary.verdicts, is_partial, without_lag=best)


def has_lag(summary: Summary) -> bool:
    """Whether the machine's lag may have delayed any request."""
    return has_large_lag(summary) or (summary.impact is not None and bool(summary.impact.lag_factors))


def has_large_lag(summary: Summary) -> bool:
    return summary.too_small or summary.was_late


def lost_throughput_to_lag(summary: Summary) -> bool:
    """Whether lag explains the time of a closed loop's clients, however short each of their waits was."""
    factors = summary.impact.lag_factors if summary.impact else {}
    return 1 - factors.get("throughput_ops_s", 1) >= EXPLAINS


def best_value(name: str, summary: Summary) -> float | None:
    """None if the run lacks the metric. So it is for most counts of a late run, which lag can change either way."""
    metric = metric_definition(name)
    if name not in summary.metrics or (summary.was_late and not metric.of_performance and not metric.is_anomaly):
        return None
    return lag_of(summary).best(name)


def is_unmet_by_lag(summary: Summary, line: Expected) -> bool:
    """Whether an expectation fails, and might hold without the lag."""
    if line.holds is not False or not has_lag(summary):
        return False
    parsed = expect.parse(line.text)
    if expect.limited_latencies(parsed.claim):  # it counts the failed requests, of which lag may explain none
        holds, _ = expect.judge(parsed, summary.metrics, {}, without_lag=lag_of(summary).best_values())
    else:
        best = {name: best_value(name, summary) for name in summary.metrics}
        holds, _ = expect.judge(parsed, best, summary.verdicts)
    return holds is not False


class LagRange(NamedTuple):
    """The two ends of a metric's range."""

    name: str
    measured: float
    best: float
    is_late: bool = False  # the machine was, so that even a lag that an idle one has too is stated

    @property
    def is_open(self) -> bool:
        """Whether lag can have changed the value by what matters, and by more than on an idle machine.

        A late machine moves a share of stale reads either way, by an amount that can't be computed.
        """
        metric, lag = metric_definition(self.name), abs(self.best - self.measured)
        if metric.is_stale_share or metric.name == STALE_SHARE:
            return self.is_late and self.measured > 0
        if not self.is_late and metric.unit in _MS_PER_UNIT and lag * _MS_PER_UNIT[metric.unit] < IDLE_LAG_MS:
            return False
        return lag > (metric.least if metric.least_is == "absolute" else metric.least * self.measured)

    @property
    def bound(self) -> str:
        """The word before a measured value that is open: UNDER, AT_LEAST or ABOUT. Empty for any other."""
        if not self.is_open:
            return ""
        if self.best == self.measured:
            return ABOUT
        return UNDER if self.best < self.measured else AT_LEAST

    @property
    def text(self) -> str:
        """`250 to 360 ms`; or the measured value as a bound, `under 12 ms`, if the other says nothing or the same."""
        from splitbrain.experiments.measure.metric_titles import short_value  # lazy: few runs have lag to state

        measured, is_upper_end = short_value(self.name, self.measured), self.best < self.measured
        if round(self.best, 2) in (0, inf) or (best := short_value(self.name, self.best)) == measured:
            return f"{self.bound or (UNDER if is_upper_end else AT_LEAST)} {measured}"
        low, high = (best, measured) if is_upper_end else (measured, best)
        _, _, unit = high.partition(" ")
        return f"{low.removesuffix(f' {unit}')} to {high}"


def lag_range(name: str, summaries: Iterable[Summary]) -> LagRange | None:
    """A metric's medians over some runs; None if none has it."""
    known = [summary for summary in summaries if name in summary.metrics]
    if not known:
        return None
    measured = median(summary.metrics[name] for summary in known)
    best = median(lag_of(summary).best(name) for summary in known)
    return LagRange(name, measured, best, is_late=any(map(has_large_lag, known)))


def lag_bound(name: str, summaries: Sequence[Summary]) -> str:
    """The `LagRange.bound` of a metric's median over some runs."""
    ends = lag_range(name, summaries) if any(map(has_lag, summaries)) else None
    return ends.bound if ends else ""


def with_lag_bound(values: OverSeeds | None, name: str, summaries: Sequence[Summary]) -> OverSeeds | None:
    """A metric over some runs, marked if lag leaves its median open."""
    return values._replace(lag_bound=lag_bound(name, summaries)) if values else None


def exact_metrics(summary: Summary) -> Mapping[str, float]:
    """The metrics to compute with. On a machine that was too small, those that its lag leaves open are missing."""
    if not summary.too_small:
        return summary.metrics
    lag = lag_of(summary)
    ranges = (LagRange(name, value, lag.best(name)) for name, value in summary.metrics.items())
    return {ends.name: ends.measured for ends in ranges if not ends.is_open}
