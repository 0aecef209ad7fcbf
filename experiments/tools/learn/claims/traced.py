"""Tests the claim that a spike can be traced to its cause, by counting the runs in which it is."""

from collections.abc import Sequence
from pathlib import Path

from msgspec.structs import replace

from splitbrain.chaos.schedule import steps_in_turn
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.results.judge.claims import JudgedClaim
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.tools.debug.diagnosis.why import why
from splitbrain.experiments.tools.learn.claims.runs import Runs
from splitbrain.experiments.tools.learn.claims.statement import custom_statement

ENOUGH = 0.8  # share of the few runs that must be diagnosed correctly; `splitbrain bench why` uses more runs
NONE = "none"


def statements(claim: str, runs: Runs) -> Sequence[JudgedClaim]:
    """Statements on how often the diagnosis is right, for runs with a hidden cause and for runs without one."""
    right: dict[bool, list[bool]] = {True: [], False: []}
    for plan, summary in runs:
        hidden = hidden_cause(plan)
        right[hidden != NONE].append(why(open_run(Path(summary.dir))).cause == hidden)
    traced = _judged(claim, "a spike of the slowest requests is traced to its cause", right[True])
    without_spike = _judged(claim, "no cause is named for a run without a spike", right[False])
    causes = "each run has one cause, drawn from the list in the experiment"
    return [
        replace(traced, headline=True, measures="diagnoses that name the hidden cause", input=causes),
        replace(without_spike, kind="beyond", measures="diagnoses that name no cause"),
    ]


def hidden_cause(plan: Plan) -> str:
    """The label, in the fault schedule, of the cause that the seed drew. The diagnosis does not see it."""
    if not plan.chaos:
        return NONE
    (cause,) = steps_in_turn(plan.chaos[0], seed=plan.seed, draw="0")
    return cause.label


def _judged(claim: str, says: str, right: Sequence[bool]) -> JudgedClaim:
    share = sum(right) / len(right) if right else None
    holds = None if share is None else share >= ENOUGH
    tally = f"{sum(right)} of {len(right)} runs"
    expected = f"{ENOUGH:.0%} or more"
    return custom_statement(claim, says, figure=expected, found=tally, holds=holds, runs=len(right), measured=share)
