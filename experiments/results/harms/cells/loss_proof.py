"""What runs prove about lost writes, beyond the losses that they state.

*Final reads* read every key after the faults, to find lost writes. They can miss one in a *register*, which keeps only
its last value, since a later write covers the loss.
"""

from collections.abc import Sequence

from splitbrain.experiments.measure.metrics.reading import may_hide_losses
from splitbrain.experiments.results.harms.runs import Run


def has_all_writes(runs: Sequence[Run]) -> bool:
    """Whether the final reads of every run show that no write was lost."""
    return all(summary.impact and summary.impact.has_all_writes for _, summary in runs)


def hides_losses(run: Run) -> bool:
    """Whether a run's final reads show no loss, although later writes may have covered one."""
    plan, summary = run
    if not may_hide_losses("writes_lost", summary.metrics) or plan.final is None or summary.impact is None:
        return False
    return all(harm.kind != "lost" for harm in summary.impact.harms + summary.impact.usual_harms)


def checks_losses(runs: Sequence[Run]) -> bool:
    """Whether a lost write would show in every run."""
    return all(summary.impact.checks_losses for _, summary in runs if summary.impact)


def has_lost_records(run: Run) -> bool:
    """Whether a run's log is known to have lost committed records."""
    harms = run.impact.harms + run.impact.usual_harms
    return any(harm.kind == "lost" and harm.item == "record" for harm in harms)


def counts_lost_records(run: Run) -> bool:
    """False if a run did not record its log's events, or its harms leave the count out."""
    plan, summary = run
    if has_lost_records(run):
        return True
    return plan.record != "history" and summary.impact is not None and not summary.impact.hides_lost_records
