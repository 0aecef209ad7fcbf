"""`splitbrain bench shrink`: how far failing runs with very many faults shrink, and how many runs that takes.

A failing run is drawn as in a hunt, but with too many faults to read: the schedules of consecutive seeds are
concatenated until there are enough. The first such run that the mutant fails and the correct code passes is shrunk.
"""

import statistics
import time
from collections.abc import Callable, Iterator
from itertools import count, islice
from typing import Any, NamedTuple

from splitbrain.chaos.zoo import MUTANTS
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.run.trial import try_document
from splitbrain.experiments.tools.search.counterexample.resolve import explicit_document
from splitbrain.experiments.tools.search.counterexample.shrink import Shrunk, shrink
from splitbrain.experiments.tools.search.counterexample.shrink.schedule import node_count
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import without_mutant
from splitbrain.experiments.tools.search.hunt.properties import judges_of
from splitbrain.experiments.tools.search.hunt.swarm import Swarm, draw_document, swarm_of

FAULTS = 60  # the fewest faults that a run must inject
DRAWN = 100  # steps to draw; more than FAULTS, since some hit no server or would take too many down
BUSY = 15  # the fewest steps that a drawn schedule must have to be used
PATIENCE_S = 60.0  # the time limit for finding a failing run of one mutant
FILES = {"raft": CATALOG / "hunt-raft.yaml"}
GOAL_FAULTS, GOAL_RUNS = 5, 2_000


class Case(NamedTuple):
    """A failing run that was shrunk."""

    mutant: str
    seed: int
    shrunk: Shrunk


def figures(progress: Callable[[object], None], *, small: bool = False) -> dict[str, float]:
    """Shrink one failing run per mutant, and summarise the results."""
    cases, missed = [], 0
    for system, file in FILES.items():
        for mutant in islice(MUTANTS[system], 1 if small else None):
            case = shrunk_case(swarm_of(file, mutant=mutant), system, mutant, runs=5 if small else GOAL_RUNS)
            if case is None:
                missed += 1
                progress(f"{mutant}: no failing run of {FAULTS} faults in {PATIENCE_S:g} s")
                continue
            cases.append(case)
            progress(in_a_line(case))
    return {**summary(cases), "without_a_failing_run": missed}


def summary(cases: list[Case]) -> dict[str, float]:
    """The medians and worst values of the shrunk cases."""
    after = sorted(case.shrunk.faults_after for case in cases)
    runs = sorted(case.shrunk.runs for case in cases)
    if not cases:
        return {"cases": 0}
    reached = sum(case.shrunk.faults_after <= GOAL_FAULTS and case.shrunk.runs <= GOAL_RUNS for case in cases)
    return {
        "cases": len(cases),
        "faults_before_median": statistics.median(case.shrunk.faults_before for case in cases),
        "faults_after_median": statistics.median(after),
        "faults_after_worst": after[-1],
        **{f"cases_with_{faults}_faults": after.count(faults) for faults in sorted(set(after))},
        "runs_median": statistics.median(runs),
        "runs_worst": runs[-1],
        "share_at_goal": reached / len(cases),
        "shrink_s_median": statistics.median(case.shrunk.wall_s for case in cases),
    }


def in_a_line(case: Case) -> str:
    shrunk = case.shrunk
    end = "fixed point" if shrunk.fixed else "budget used up"
    return (
        f"{case.mutant}, seed {case.seed}: {shrunk.violation}, {shrunk.faults_before} faults -> {shrunk.faults_after} "
        f"in {shrunk.runs} runs, {shrunk.wall_s:.1f} s, {end}"
    )


def shrunk_case(swarm: Swarm, system: str, mutant: str, first: int = 1, *, runs: int = GOAL_RUNS) -> Case | None:
    """Shrink the first failing run from seed `first` on; None if none is found within PATIENCE_S."""
    until_s = time.monotonic() + PATIENCE_S
    for seed in count(first):
        if time.monotonic() > until_s:
            return None
        failing = failing_document(swarm, system, mutant, seed)
        if failing is not None:
            document, violation = failing
            return Case(mutant, seed, shrink(document, violation=violation, budget_runs=runs))
    return None


def failing_document(swarm: Swarm, system: str, mutant: str, seed: int) -> tuple[dict[str, Any], str] | None:
    """A seed's document with explicit steps, and the checker that catches the mutant in it.

    None if the mutant passes, if the correct code fails too, or if fewer than FAULTS faults are injected.
    """
    document = with_many_faults(swarm, seed)
    judges = judges_of(system, mutant)
    if not judges & try_document(document, with_digest=False).violated:
        return None
    document = explicit_document(document)
    if len(document["chaos"]) < FAULTS:
        return None
    broken = judges & try_document(document, with_digest=False).violated
    if not broken or try_document(without_mutant(document) or document, with_digest=False).violated:
        return None
    return document, min(broken)


def with_many_faults(swarm: Swarm, seed: int) -> dict[str, Any]:
    """A seed's document, with its schedule replaced by those of other seeds, concatenated up to DRAWN steps."""
    document = draw_document(swarm, seed)
    recovery_ns = swarm.spaces[0].calm_ns
    safety_ns = duration_ns(document["duration"]) - recovery_ns
    steps: list[dict[str, Any]] = []
    phases = 0
    for number in count():
        drawn = draw_document(swarm, 1_000 * seed + number)
        if len(drawn["chaos"]) >= BUSY and node_count(drawn) == node_count(document):
            steps += shifted(drawn["chaos"], phases * safety_ns, safety_ns)
            phases += 1
        if len(steps) >= DRAWN:
            return {**document, "chaos": steps, "duration": duration_text(phases * safety_ns + recovery_ns)}
    raise AssertionError("there is no last seed")


def shifted(steps: list[dict[str, Any]], by_ns: int, safety_ns: int) -> Iterator[dict[str, Any]]:
    """Shift the steps of a safety phase in time, leaving out triggered steps and those of the recovery phase."""
    for step in steps:
        if "at" in step and duration_ns(step["at"]) < safety_ns:
            yield {**step, "at": duration_text(duration_ns(step["at"]) + by_ns)}
