"""What a design's users lacked over whole runs, with medians over its seeds. The verdict's sentence quotes that."""

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.results.harms.cells.medians import median_count
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.periods.run import RunPeriod, RunReader, users_in
from splitbrain.experiments.results.periods.unanswered import Unanswered, unanswered_in
from splitbrain.experiments.results.store.timeline import UserGroup


class Totals(NamedTuple):
    users: Sequence[UserGroup]
    failed: int  # requests of clients, so no deliveries
    refused: int
    longest: Unanswered | None  # of the times without answers that the same users have in all runs
    is_unharmed: bool  # no run has a failed request, or a time without answers


def totals_of(runs: Sequence[Run]) -> Totals | None:
    """None unless the requests of every run can be read."""
    counted = list(filter(None, map(RunReader(()).read, runs)))
    if not runs or len(counted) < len(runs):
        return None
    periods = [RunPeriod(run, [run.facts.span]) for run in counted]
    users = users_in(periods)
    clients = [group for group in users if group.function != DELIVERY]
    of_clients = [period.of(clients, period.run.requests) for period in periods]
    times = unanswered_in(periods)
    in_all_runs = [time for time in times if time.runs == len(runs) and not time.other_users]
    return Totals(
        users,
        failed=median_count(int(requests.failed.sum()) for requests in of_clients),
        refused=median_count(int(requests.refused.sum()) for requests in of_clients),
        longest=max(in_all_runs, key=lambda time: time.whole_ms, default=None),
        is_unharmed=not times and not any(run.requests.failed.any() for run in counted),
    )
