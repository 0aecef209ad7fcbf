"""PromQL that gives data however far apart a run's samples are, so that a dashboard need not know the step.

Grafana derives `$__rate_interval` from the data source and the panel's width. That window may hold no sample, or one,
and Prometheus looks back only 5 minutes for a gauge. So each expression falls back on the last samples, of any age,
until the run has ended. The window after the end always holds the last sample, and so shows the last partial step.
"""

RUN = 'run=~"$run"'
WINDOW = "[$__rate_interval]"
ANY_AGE = "[400d]"  # longer than any run, and so than any gap between two samples
_RUNNING = f"on (run) (last_over_time(splitbrain_run_end_timestamp_seconds{{{RUN}}}{ANY_AGE}) >= time())"
ELAPSED = f"splitbrain_run_elapsed_seconds{{{RUN}}}"


def latest(series: str) -> str:
    """The last sample of each series of a selector."""
    return f"({series} or last_over_time({series}{WINDOW}) or last_over_time({series}{ANY_AGE}) and {_RUNNING})"


def per_second(counter: str) -> str:
    """The rate of each series of a selector.

    The rate is taken from the last sample before the window to the last one in it, since `rate` alone would miss what
    is counted between two windows. `rate` serves the first window, and `irate` a window without a sample.
    """
    seconds = f"max by (run) ({_increase(ELAPSED)} > 0)"
    exact = f"({_increase(counter)}) / on (run) group_left () {seconds}"
    return f"({exact} or rate({counter}{WINDOW}) or irate({counter}{ANY_AGE}) and {_RUNNING})"


def _increase(series: str) -> str:
    return f"last_over_time({series}{WINDOW}) - last_over_time({series}{ANY_AGE} offset $__rate_interval)"
