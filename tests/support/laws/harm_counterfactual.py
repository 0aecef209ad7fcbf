"""The law Counterfactual: the rows agree with a run of the same file and seed that lacks a later step.

Rows go by time. So a harm that goes on can hide what a step did, and its rows are then not judged by their counts.
"""

from support.laws.harm_agreement import cells_under_steps, harms_of_requests
from support.laws.harm_counts import is_of_deliveries

CLEARLY, BY_CHANCE = 2, 15  # a factor, and a number of requests
FAILED = "SELECT count(*) FROM requests WHERE NOT answered AND due_ms >= $begin AND due_ms < $end"
ANSWERS = "SELECT count(*) FROM requests WHERE workload = $name AND answered AND ended_ms >= $begin AND ended_ms < $end"
MEDIAN = "SELECT median(wait_ms), count(*) FROM requests WHERE answered AND due_ms >= $begin AND due_ms < $end"


def added_harms(run, other, begin_ms, end_ms):
    """Yields the ways in which a run is clearly worse than the other during some time."""

    def of_both(query, **values):
        return (side.history.rows(query, begin=begin_ms, end=end_ms, **values)[0] for side in (run, other))

    (failed,), (failed_without,) = of_both(FAILED)
    if failed >= CLEARLY * failed_without + BY_CHANCE:
        yield "failed"
    (median_ms, answers), (median_without_ms, answers_without) = of_both(MEDIAN)
    if min(answers, answers_without) >= BY_CHANCE and median_ms >= CLEARLY * median_without_ms + 10:
        yield "slow"
    for name in filter(run.is_closed, (workload["name"] for workload in run.file["workload"])):
        (answers,), (answers_without,) = of_both(ANSWERS, name=name)
        if answers_without >= CLEARLY * answers + BY_CHANCE:
            yield "throughput"


def _hides_later_step(run):
    """Whether the first step's total outage goes on as the second begins; or any harm of it, if it is healed then."""
    (_, healed_ms), (at_ms, _) = run.history.faults_ms
    harms = [harm for harm in run.impact.harms if harm.row == 1 and (harm.is_total or healed_ms <= at_ms)]
    return any(begin_ms < at_ms < end_ms for harm in harms for begin_ms, end_ms in harm.spans_ms)


def misattributed(run, other, added):
    """Yields the problems with the two rows of a run. The other lacks the second step, which added some harms."""
    _, (begin_ms, end_ms) = run.history.faults_ms
    _, cells = cells_under_steps(run)
    under_second = [cell for cell in cells if begin_ms <= cell.periods[0].extent.begin_ns / 1e6 < end_ms]
    if added and all(cell.is_as_usual for cell in under_second):
        yield f"the step adds {added}, and its periods say `no impact`"
    if _hides_later_step(run):
        return
    if added and not any(harm.row == 2 for harm in harms_of_requests(run)):
        yield f"the step adds {added}, and its row has no impact of its own"
    harms = [harm for harm in harms_of_requests(run) if harm.row == 1 and not is_of_deliveries(harm)]
    failed = sum(harm.count for harm in harms if harm.slot == "failed")
    ((failed_without,),) = other.history.rows(FAILED, begin=0, end=other.history.end_ms)
    if failed >= CLEARLY * failed_without + BY_CHANCE or (failed and not failed_without and "failed" in added):
        yield f"the first step has {failed} failures, and the run without the later step {failed_without}"
