"""For tests that end a run with `stop_when` in order not to wait for a fixed time. Such a run is never ok."""

from splitbrain.experiments.results.store.summary import SCHEDULE, Summary


def is_only_stopped(summary: Summary | None) -> bool:
    """Whether `stop_when` ended a run in which no expectation failed and all checks passed."""
    if summary is None or summary.stopped is None or any(line.holds is False for line in summary.expect):
        return False
    return all(verdict.valid is True for name, verdict in summary.verdicts.items() if name != SCHEDULE)
