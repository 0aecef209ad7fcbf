"""The share of time in which a closed loop was served.

Its clients send nothing while they wait, so the share of answered requests hides an outage: six seconds of ten without
answers may cost six requests of 800.
"""

from collections.abc import Iterable, Sequence

from splitbrain.experiments.compare.designs.worst_seed import worst_seed_text
from splitbrain.experiments.compare.sides.pairing import is_closed_loop
from splitbrain.experiments.compare.users.stored_tables import classified_table
from splitbrain.experiments.define.plan.actors import workloads_of
from splitbrain.experiments.measure.over_seeds import over_seeds
from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.results.overview.readings import ANSWERED
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.derived import remembered
from splitbrain.experiments.results.store.lag import with_lag_bound
from splitbrain.experiments.text.amounts import share_text

TITLE = "time served"


def time_served_share(run: StoredRun) -> float | None:
    """The share of a run's time in which its closed loops were served, as the verdict measures it.

    None if the run has no closed loop, or if its files are missing or can't be read.
    """
    if not is_closed_loop(run) or run.summary is None or not run.path.exists():
        return None
    try:
        return remembered([run.path], "time served", float | None, lambda: _measured(run))
    except StoreError:  # the comparison has a note on such runs
        return None


def time_served_text(runs: Sequence[StoredRun]) -> str:
    """The median of some runs' `time_served_share`, with a far lower one: `40% (worst seed 12%)`; empty without any."""
    summaries = [run.summary for run in runs if run.summary]
    shares = with_lag_bound(over_seeds(map(time_served_share, runs)), "uptime", summaries)
    if shares is None:
        return ""
    text = shares.median_text(share_text)
    worst = worst_seed_text(ANSWERED, shares)
    return f"{text} (worst seed {worst})" if worst else text


def replaced_metrics(runs: Iterable[StoredRun]) -> list[str]:
    """The metrics that a view leaves out beside the time served: the availability, unless some workload has a rate."""
    return [] if any(map(has_open_loop, runs)) else [ANSWERED]


def has_open_loop(run: StoredRun) -> bool:
    return any(workload.is_open for workload in workloads_of(run.plan))


def _measured(run: StoredRun) -> float | None:
    table = classified_table(run)
    groups = [group for group in table.groups() if group.workload in table.closed_loops and group.function != DELIVERY]
    return table.cell(groups, [table.span]).served_share
