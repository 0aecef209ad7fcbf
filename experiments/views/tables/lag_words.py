"""The words on the machine's lag. A screen has them once, below its table.

*Lag* is the delay that a busy machine adds to a run in real time. It *leaves a number open* if the value without that
lag is known only as a wide range.
"""

from collections.abc import Iterator, Mapping, Sequence

from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.results.store.lag import STALE_SHARE, has_lag, has_large_lag, lag_range
from splitbrain.experiments.results.store.summary import Summary

# The metrics that a screen shows for a design without faults.
USUAL_NUMBERS = ("availability", "throughput_ops_s", "latency_p50_ms", "latency_p99_ms", STALE_SHARE)
MOST_WITH_RANGES = 2  # designs; more are only counted


def lag_line(summaries: Sequence[Summary], by_design: Mapping[str, Sequence[Summary]]) -> str:
    """`Scheduling delay makes latency p99 (under 171 ms) uncertain.`, and when the machine was overloaded; or empty.

    Args:
        summaries: all runs of the table.
        by_design: each design's runs from which the screen takes the `USUAL_NUMBERS`.
    """
    if not any(map(has_lag, summaries)):
        return ""
    left_open = "; ".join(_left_open(by_design))
    late_runs = [summary for summary in summaries if has_large_lag(summary)]
    if not late_runs:
        return f"Scheduling delay makes {left_open} uncertain." if left_open else ""
    in_runs = f" in {len(late_runs)} of {len(summaries)} runs" if len(late_runs) < len(summaries) else ""
    sentence = f"The machine was overloaded{_when(late_runs)}{in_runs}."
    return f"{sentence} Scheduling delay makes {left_open} uncertain." if left_open else sentence


def _when(summaries: Sequence[Summary]) -> str:
    """` between 4.1 and 5.9 s`; empty if the lag explains no time in particular."""
    spans_ms = [time.span_ms for summary in summaries if summary.impact for time in summary.impact.machine_late]
    if not spans_ms:
        return ""
    begins_ms, ends_ms = zip(*spans_ms, strict=True)
    begin, end = (f"{at_ms / 1e3:.1f}".removesuffix(".0") for at_ms in (min(begins_ms), max(ends_ms)))
    return f" at {begin} s" if begin == end else f" between {begin} and {end} s"


def _left_open(by_design: Mapping[str, Sequence[Summary]]) -> Iterator[str]:
    """For each usual number with a range that matters: `latency p50 (raft 250 to 360 ms, dynamo under 12 ms)`."""
    for name in USUAL_NUMBERS:
        texts = []
        for design, summaries in by_design.items():
            if (bounds := lag_range(name, summaries)) and bounds.is_open:
                texts.append(f"{design} {bounds.text}" if len(by_design) > 1 else bounds.text)
        if len(texts) > MOST_WITH_RANGES:
            yield f"{title_of(name)} ({len(texts)} designs)"
        elif texts:
            yield f"{title_of(name)} ({', '.join(texts)})"
