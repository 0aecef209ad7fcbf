"""PromQL that gives data however far apart a run's samples are, so that a dashboard need not know the step.

Grafana derives `$__interval` from the time range and the panel's width. That window may hold no sample, or one, and
Prometheus looks back only 5 minutes for a gauge. So each expression falls back on the last samples until the run has
ended. The window after the end always holds the last sample, and so shows the last partial step.
"""

from typing import NamedTuple

from splitbrain.experiments.views.exporters.openmetrics import escaped

RUN = 'run=~"$run"'
WINDOW = "[$__interval]"
MAX_LOOKBACK_S = 7 * 86_400  # hosted services refuse a query that reads more than about 30 days
ANY_AGE = f"[{MAX_LOOKBACK_S}s]"  # longer than any gap between two samples; `Scope` shortens it
ELAPSED = f"splitbrain_run_elapsed_seconds{{{RUN}}}"
_END = f"last_over_time(splitbrain_run_end_timestamp_seconds{{{RUN}}}{ANY_AGE})"
_RUNNING = f"on (run) ({_END} >= time() or {ELAPSED} unless on (run) {_END})"  # a live run's end is not known
_ONCE = "max without (job, instance)"  # a run may be both scraped and written


class Scope(NamedTuple):
    """The series that a dashboard reads, and the labels by which it names their runs."""

    push: str = ""  # the label of shifted series; those at their true wall time have none
    lookback_s: int = MAX_LOOKBACK_S
    variant_labels: tuple[str, ...] = ()  # labels of `splitbrain_run_info` that distinguish the variants
    has_repeats: bool = False  # whether runs may share both variant and seed
    first_points: tuple[str, ...] = ()  # the values of the label `matrix` that are selected at first; by default all

    @property
    def variant_legend(self) -> str:
        return " ".join(f"{{{{{label}}}}}" for label in self.variant_labels)

    @property
    def run_legend(self) -> str:
        return f"{self.variant_legend} seed {{{{seed}}}} {'{{run}}' if self.has_repeats else ''}".strip()

    def narrowed(self, expression: str) -> str:
        """An expression that reads only these series, and no further back than the runs need."""
        return expression.replace(RUN, f"{RUN}, push={quoted(self.push)}").replace(ANY_AGE, f"[{self.lookback_s}s]")


def quoted(text: str) -> str:
    """A label's value as a PromQL string, in which Grafana finds no variable: neither `$name` nor `[[name]]`."""
    return '"' + escaped(text).replace("$", r"\x24").replace("[[", r"\x5b\x5b") + '"'


def named(expression: str, window: str = ANY_AGE) -> str:
    """An expression's series of the selected runs, with the labels that name their variant and seed."""
    info = f"max by (run, variant, matrix, seed) (last_over_time(splitbrain_run_info{{{RUN}}}{window}))"
    return f"({expression}) * on (run) group_left (variant, matrix, seed) {info}"


def last(series: str, window: str) -> str:
    """The last sample in a window of each series of a selector."""
    return f"{_ONCE} (last_over_time({series}{window}))"


def latest(series: str) -> str:
    """The last sample of each series of a selector, while its run lasts."""
    return f"({last(series, WINDOW)} or {last(series, ANY_AGE)} and {_RUNNING})"


def per_second(counter: str) -> str:
    """The rate of each series of a selector.

    The rate is taken from the last sample before the window to the last one in it, since `rate` would miss what is
    counted between two windows. `irate` serves a window without a sample.
    """
    exact = f"({_increase(counter)}) / on (run) group_left () max by (run) ({_increase(ELAPSED)} > 0)"
    return f"({_ONCE} ({exact} or irate({counter}{ANY_AGE}) and {_RUNNING}))"


def _increase(series: str) -> str:
    """A live run's series appears with its first count, so it was 0 before."""
    now = f"last_over_time({series}{WINDOW})"
    return f"{now} - (last_over_time({series}{ANY_AGE} offset $__interval) or 0 * {now})"
