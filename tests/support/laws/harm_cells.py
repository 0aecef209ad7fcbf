"""The laws of cells: each step has its row, no long outage is missed, and no lost throughput is drawn as fine."""

from itertools import pairwise
from pathlib import Path

from splitbrain.experiments.results.harms.evidence.stored import stored_evidence
from splitbrain.experiments.results.harms.series import series_in
from splitbrain.experiments.views.strips.marks import FINE, marks_of

WINDOW_MS = 2_000
LONG_PAUSE_MS = 1_500
STEPS = """SELECT begin_ms, (SELECT count(*) FROM faults earlier
                             WHERE earlier.begin_ms < later.begin_ms AND earlier.end_ms > later.begin_ms)
           FROM faults later GROUP BY ALL ORDER BY ALL"""
OF_USERS = "workload = $name AND region LIKE $region"
ANSWERS = f"SELECT ended_ms FROM requests WHERE {OF_USERS} AND answered AND ended_ms < $end_ms ORDER BY 1"
WAITING = f"SELECT count(*), min(due_ms) FROM requests WHERE {OF_USERS} AND ended_ms > $begin AND due_ms < $end"
SERVED = """SELECT count(*) FROM requests WHERE list_contains($users, users) AND answered AND NOT is_refused
            AND ended_ms >= $begin AND ended_ms < $end"""


def misplaced_rows(run):
    """A row for each time at which steps began, which names those that were still in force. No step repeats."""
    expected = run.history.rows(STEPS)
    if [(row.begin_ms, len(row.in_force)) for row in run.impact.rows] != expected:
        yield f"the rows are {run.impact.rows}, and the steps {expected}"


def served_ops_s(run, users, begin_ms, end_ms):
    ((count,),) = run.history.rows(SERVED, users=list(map(" ".join, users)), begin=begin_ms, end=end_ms)
    return count * 1e3 / (end_ms - begin_ms)


def unstated_outages(run):
    """The longest time in which a workload waited for any answer is stated. That of a region is, within a second."""
    stated_ms = max((harm.length_ms for harm in run.harms if harm.is_total), default=0)
    for name, region in run.history.rows("SELECT DISTINCT workload, unnest([region, '%']) FROM requests"):
        users, margin_ms = {"name": name, "region": region}, 0 if region == "%" else 1_000
        answers_ms = [at_ms for (at_ms,) in run.history.rows(ANSWERS, **users, end_ms=run.history.end_ms)]
        for begin_ms, end_ms in pairwise([*answers_ms, run.history.end_ms]):
            if end_ms - max(begin_ms, run.disturbed_ms) < LONG_PAUSE_MS:
                continue
            ((waiting, first_ms),) = run.history.rows(WAITING, **users, begin=begin_ms, end=end_ms)
            if (waiting >= 10 or run.is_closed(name)) and stated_ms + margin_ms < 0.85 * (
                end_ms - max(begin_ms, first_ms)
            ):
                yield f"{users} got no answer from {begin_ms} to {end_ms} ms, and cells state {stated_ms} ms"


def lost_throughput_drawn_as_fine(run):
    """No window in which a closed loop got a third fewer answers than in any usual one is drawn as fine."""
    begin_ms, end_ms = run.history.begin_ms, run.history.end_ms
    series = series_in(
        stored_evidence(Path(run.summary.dir)), run.summary.impact, int((end_ms - begin_ms) // WINDOW_MS)
    )
    window_ms = (end_ms - begin_ms) / series.answers.shape[1]
    for name in filter(run.is_closed, (workload["name"] for workload in run.file["workload"])):
        groups = {index: group for index, group in enumerate(series.facts.users) if group.workload == name}
        groups = {index: group for index, group in groups.items() if group.function != "delivery"}
        usual_ms = range(int(begin_ms), int(run.disturbed_ms - window_ms) + 1, 500)
        usual = min(served_ops_s(run, groups.values(), at_ms, at_ms + window_ms) for at_ms in usual_ms)
        marks, _ = marks_of(series, run.impact, groups)
        for index, mark in enumerate(marks):
            at_ms = begin_ms + index * window_ms
            rate = served_ops_s(run, groups.values(), at_ms, at_ms + window_ms)
            if mark == FINE and rate < min(2 / 3 * usual, usual - 2 * usual**0.5):
                yield f"{name} has {rate}/s of {usual}/s at {at_ms} ms, and the strip {marks}"
