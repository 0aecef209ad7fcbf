"""The wait for a free client in an open loop, and the warning that it, and not the system, decided a run's metrics."""

from collections.abc import Iterable, Mapping, Sequence

from splitbrain.actors.load import Backlog
from splitbrain.experiments.measure.metrics.once_per_run import once_per_run
from splitbrain.experiments.measure.metrics.sample import MS, Metric, Sample
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.text.plurals import counted

NOTICED = 0.01  # a smaller share of the mean latency is worth no warning
NAMED = 4  # the most variants in a warning
BY = ("region", "workload")
WAIT = "time from an operation's scheduled start until a client was free to send it"
MORE = "Latencies include this wait. Operations that were never sent count in `unsent` instead."
REMEDY = "Latency, availability and downtime include this; raise the workload's `clients` to measure the system alone"


def clients_ran_out(metrics: Mapping[str, float | None]) -> str:
    """A warning with the remedy if a run had too few clients for its rate; otherwise empty."""
    return f"clients ran out: {_shortage([metrics])}. {REMEDY}" if _is_short(metrics) else ""


def clients_ran_out_in(variants: Mapping[str, Sequence[Mapping[str, float | None]]]) -> str:
    """Like `clients_ran_out`, given the metrics of each run by the name of its variant."""
    short = [metrics for runs in variants.values() for metrics in runs if _is_short(metrics)]
    if not short:
        return ""
    where = f"{len(short)} of {counted(sum(map(len, variants.values())), 'run')}"
    if len(variants) > 1:
        names = [name for name, runs in variants.items() if any(map(_is_short, runs))]
        more = f" and {len(names) - NAMED} more" if names[NAMED:] else ""
        where += f" ({'; '.join(names[:NAMED])}{more})"
    return f"clients ran out in {where}: {_shortage(short)}. {REMEDY}"


def shortage_metrics(runs: Iterable[Mapping[str, float | None]]) -> tuple[str, ...]:
    """The metrics that a table of these runs adds if clients ran out in any."""
    return ("unsent", "client_wait_max_ms") if any(map(_is_short, runs)) else ()


def _is_short(metrics: Mapping[str, float | None]) -> bool:
    wait_ms, latency_ms = metrics.get("client_wait_mean_ms") or 0, metrics.get("latency_mean_ms") or 0
    return bool(metrics.get("unsent")) or wait_ms > NOTICED * latency_ms


def _shortage(runs: Sequence[Mapping[str, float | None]]) -> str:
    parts = []
    if unsent := sum(metrics.get("unsent") or 0 for metrics in runs):
        parts.append(f"{counted(int(unsent), 'operation')} {'was' if unsent == 1 else 'were'} never sent")
    if wait_ms := max(metrics.get("client_wait_max_ms") or 0 for metrics in runs):
        parts.append(f"{'others' if unsent else 'operations'} waited up to {wait_ms:,.1f} ms for a free client")
    return ", and ".join(parts)


@once_per_run
def _had_backlog(run: Recording) -> bool:
    """Whether an operation may have found no free client. In real time, all others start a little late too."""
    return bool(run.abandoned) or any(True for _ in of_kinds(run.events, Backlog))


def _mean_ms(sample: Sample) -> float | None:
    if not sample.counted.total:
        return None
    return sample.counted.waits.total_ns / sample.counted.total / MS if _had_backlog(sample.recording) else 0


def _max_ms(sample: Sample) -> float | None:
    if not sample.counted.total:
        return None
    return sample.counted.waits.longest_ns / MS if _had_backlog(sample.recording) else 0


CLIENT_WAITS = (
    Metric("client_wait_mean_ms", "ms", f"mean {WAIT}", _mean_ms, "lower", 0.1, labels=BY, more=MORE),
    Metric("client_wait_max_ms", "ms", f"longest {WAIT}", _max_ms, "lower", 0.2, labels=BY, more=MORE),
)
