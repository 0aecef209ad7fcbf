"""The laws of harms. Each takes a seed and a folder for runs, and returns what it could judge."""

from copy import deepcopy

from support.laws.experiment import require
from support.laws.harm_agreement import disagreements, harms_of_requests
from support.laws.harm_causes import assert_outage_holds, assert_short_keys_are_not_served
from support.laws.harm_cells import lost_throughput_drawn_as_fine, misplaced_rows, unstated_outages
from support.laws.harm_counterfactual import added_harms, misattributed
from support.laws.harm_counts import harmed_requests, miscounted, misprinted
from support.laws.harm_coverage import uncovered
from support.laws.harm_files import (
    WITHOUT_CAPACITY,
    draw_faulty_file,
    draw_file,
    draw_harmless_file,
    draw_incident_file,
    draw_lossy_file,
    draw_worsening_file,
)
from support.laws.harm_losses import lost, unproven
from support.laws.harm_truth import untrue
from support.laws.stored_files import against, ran

from splitbrain.experiments.results.harms.cells.phrases import harm_text

LEAST_LOST_S, LEAST_COUNT = 1, 30  # of a harm that must be found again in another history
ALIKE, APART = 1.5, 2.5  # factors


def counted(seed, store, draw=draw_faulty_file):
    run = ran(draw(seed), store)
    problems = [*miscounted(run), *(miscounted(run.calm) if run.calm else ()), *misprinted(run), *unproven(run)]
    require(not problems, "\n".join(problems), run.file)
    impact = run.impact
    cases = {"start": impact.start_harms, "as usual": impact.as_usual, "lost": lost(run)}
    cases["total"] = any(harm.is_total for harm in impact.harms)
    return {slot for slot, *_ in harmed_requests(run)} | {case for case, occurs in cases.items() if occurs}


def agreed(seed, store, draw=draw_faulty_file):
    run = ran(draw(seed), store)
    problems = list(disagreements(run))
    require(not problems, "\n".join(problems), run.file)
    return {"total" if harm.is_total else harm.slot if harm.count else "rate" for harm in harms_of_requests(run)}


def proven(seed, store):
    """A run calls lost what its final reads lack, and the same run without them calls nothing lost."""
    file = draw_lossy_file(seed)
    unread, read = ran(file, store), ran(file | {"final": {}}, store)
    for run in (unread, read):
        problems = [*unproven(run), *miscounted(run)]
        require(not problems, "\n".join(problems), run.file)
    return {"by final reads" if lost(read) else "none"}


def true(seed, store, draw=draw_faulty_file):
    run = ran(draw(seed), store)
    problems, judged = untrue(run)
    require(not problems, "\n".join(problems), run.file)
    return {harm.kind for harm in judged} | {harm.cause.kind for harm in judged if harm.cause} | _true_of_store(run)


def _true_of_store(run):
    """The outages of Raft and Dynamo."""
    judged = set()
    if not {"raft", "dynamo"} & set(run.file.get("system", ())):
        return judged
    try:
        for outage in run.impact.outages:
            if outage.is_of_some_keys:
                assert_short_keys_are_not_served(run, outage)
            else:
                assert_outage_holds(run.history, outage)
            judged.add("some keys" if outage.is_of_some_keys else "outage")
    except AssertionError as error:
        require(False, str(error), run.file)
    return judged


def complete(seed, store):
    run = ran(draw_faulty_file(seed), store)
    problems, judged = uncovered(run)
    require(not problems, "\n".join(problems), run.file)
    return judged


def step_by_step(seed, store, draw=draw_incident_file):
    run = ran(draw(seed), store)
    laws = misplaced_rows, miscounted, misprinted, unstated_outages, lost_throughput_drawn_as_fine
    problems = [problem for law in laws for problem in law(run)]
    require(not problems, "\n".join(problems), run.file)
    return {"still:" for row in run.impact.rows if row.in_force}


def counterfactual(seed, store):
    file = draw_worsening_file(seed)
    run, other = ran(file, store), ran(file | {"chaos": file["chaos"][:1]}, store)
    added = set(added_harms(run, other, *run.history.faults_ms[1]))
    problems = list(misattributed(run, other, added))
    require(not problems, "\n".join(problems), file)
    return added


def false_alarms(seed, store):
    """The harms of a harmless fault: against the time before, and against a calm run with another seed."""
    file = draw_harmless_file(seed)
    run = ran(file, store)
    other = ran(file | {"chaos": [], "seed": seed + 1}, store)
    return [
        texts(one, [harm for harm in one.impact.harms if harm.kind != "lost"]) for one in (run, against(run, other))
    ]


def texts(run, harms):
    return [harm_text(harm, run.impact.users) for harm in harms if not harm.is_unknown]


def of_requests(run, *kinds):
    return [harm for harm in run.impact.harms if harm.kind in kinds and not harm.is_unknown]


def steady_in_length(seed, store):
    """A quiet tail changes no harm, if it is quiet in the history too."""
    file = draw_file(seed)
    short, long = (ran(file | {"duration": duration}, store) for duration in ("16s", "26s"))
    is_quiet = not long.history.rows(
        """FROM requests WHERE due_ms > 14500 AND (NOT answered OR is_refused OR wait_ms > (
               SELECT 1.5 * max(wait_ms) FROM requests early WHERE early.users = requests.users AND due_ms < 3000))"""
    )
    if not is_quiet or any(end_ms > 14_000 for _, end_ms in long.history.faults_ms) or "phases" in repr(file):
        return set()
    healed_ms = max((end_ms for _, end_ms in long.history.faults_ms), default=0)

    def before_heal(run):
        """The last period is longer, and so are the counts of its harms."""
        harms = of_requests(run, "failed", "slow")
        return sorted(texts(run, [harm for harm in harms if harm.is_total or harm.spans_ms[-1][1] <= healed_ms]))

    ours, theirs = before_heal(short), before_heal(long)
    require(ours == theirs, f"{ours} becomes {theirs} in a longer run", file)
    return {harm.kind for harm in of_requests(short, "failed", "slow")}


def at_twice_the_rate(file):
    file = deepcopy(file)
    for settings in (one for workload in file["workload"] for one in workload.values() if isinstance(one, dict)):
        settings["clients"] *= 2
        for load in settings.get("phases", [settings]):
            load["rate"] = f"{2 * float(load['rate'].removesuffix('/s')):g}/s"
    return file


def steady_in_rate(seed, store):
    """What clearly harms some users at one rate harms them about as much at the other, if their histories are alike."""
    file = draw_file(seed, WITHOUT_CAPACITY, is_open=True)
    runs, judged = [ran(one, store) for one in (file, at_twice_the_rate(file))], set()
    for run, other in (runs, runs[::-1]):
        for harm in of_requests(run, "failed", "slow"):
            lost_s = harm.share * harm.length_ms / 1e3
            if lost_s < LEAST_LOST_S or harm.count < LEAST_COUNT or not are_alike(harm, run, other):
                continue
            twins = [
                one
                for one in of_requests(other, "failed", "slow")
                if set(one.users) & set(harm.users) and overlap_ms(one.spans_ms, harm.spans_ms)
            ]
            found = sum(requests_of_kind(one, harm.kind) for one in twins)
            expected = harm.count * (2 if run is runs[0] else 0.5)
            problem = f"{texts(run, [harm])} is {texts(other, twins)} at the other rate"
            require(found >= expected / APART, problem, file)
            judged.add(harm.kind)
    return judged


def requests_of_kind(harm, kind):
    """An outage is of the kind `failed` if even one request fails. Those that waited it out are slow all the same."""
    if harm.kind == kind:
        return harm.count
    return harm.waited if kind == "slow" else 0


def are_alike(harm, run, other):
    """Whether SQL finds about the same share of such requests in both runs.

    An election may end differently, and the other run may be about as slow before its faults.
    """

    def share(history, usual_ms=0):
        seen = history.seen(harm.users, harm.spans_ms)[None]
        if harm.kind != "slow":
            return seen.unanswered / max(1, seen.requests)
        least_ms = max(0.8 * harm.wait_ms, ALIKE * usual_ms)
        return sum(wait_ms >= least_ms for wait_ms in seen.waits_ms) / max(1, seen.requests)

    usual_waits_ms = other.usual_waits_ms()
    return share(run.history) <= ALIKE * share(other.history, min(usual_waits_ms.get(group, 0) for group in harm.users))


def overlap_ms(ours, theirs):
    return sum(max(0, min(end, until) - max(begin, since)) for begin, end in ours for since, until in theirs)
