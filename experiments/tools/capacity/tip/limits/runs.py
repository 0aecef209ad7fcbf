"""Runs that are judged as `splitbrain run` judges them, and what a design's runs miss together."""

from collections.abc import Iterator, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

import msgspec

from splitbrain.cluster.fabric import unwatched
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.user_classes import has_user_code
from splitbrain.experiments.measure.checkers.own.errors import check_errors, metric_errors
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.results.judge import Judged, judge_run, named_checkers
from splitbrain.experiments.results.judge.group import judgement_of
from splitbrain.experiments.results.store.summary import SCHEDULE, Summary
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.execute import execute, new_group
from splitbrain.experiments.run.trial import run_in_memory
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.capacity.tip.probes import cache_key


class Miss(msgspec.Struct, frozen=True, array_like=True):
    """One reason why a design does not hold."""

    name: str  # an expectation as the file has it, a check, a claim, or a step that was not tested
    is_unknown: bool = False  # the runs could not show whether it is met

    def __str__(self) -> str:
        return f"{self.name} (unknown)" if self.is_unknown else self.name


class RunResult(msgspec.Struct, frozen=True, array_like=True):
    """What the search keeps of a run."""

    misses: tuple[Miss, ...]  # none if the run is ok
    # These two are kept only for claims and for expectations on a share of the runs, which judge all seeds together.
    metrics: dict[str, float] = {}
    verdicts: dict[str, Verdict] = {}


class JudgedRun(NamedTuple):
    """A question for `Probes`: what does this run miss?"""

    plan: Plan
    setting: str  # the trigger with its size, for errors

    @property
    def name(self) -> str:
        return cache_key(self.plan, "misses")

    def answer(self) -> RunResult:
        """Raises BadRequest or InvalidFile if the code of a node fails, which `run` reports as an error too."""
        judged = self._stored_run() if self.plan.crash_points or has_user_code(self.plan) else self._run_in_memory()
        return result_of(self.plan, judged)

    def _run_in_memory(self) -> Judged:
        ran = run_in_memory(self.plan, runner.controller_of(self.plan), with_digest=False, whole=True)
        if ran.failure is not None:
            raise self._failure(ran.failed)
        return judge_run(self.plan, ran.recording, with_metrics=_is_judged_together(self.plan))

    def _stored_run(self) -> Summary:
        """The slower way, on which further runs may decide: at each crash point, or with private state."""
        with TemporaryDirectory(prefix="splitbrain-tip-") as store:
            summary = execute(self.plan, Path(store), group=new_group(), watch=unwatched).summary
        if summary.interrupted:
            raise KeyboardInterrupt
        if summary.failed is not None:
            raise self._failure(summary.failed)
        return summary

    def _failure(self, reason: str) -> BadRequest:
        return BadRequest(
            f"the run of {self.plan.title} with {self.setting} and seed {self.plan.seed} failed: {reason}"
        )


def result_of(plan: Plan, judged: Judged | Summary) -> RunResult:
    """What the search keeps of a run that has been judged."""
    misses = () if judged.ok else tuple(_misses_of_run(plan, judged))
    assert judged.ok or misses
    if not _is_judged_together(plan):
        return RunResult(misses)
    verdicts = {name: Verdict(valid=full.valid, checked=full.checked) for name, full in judged.verdicts.items()}
    return RunResult(misses, judged.metrics, verdicts)


def misses_of(plans: Sequence[Plan], results: Sequence[RunResult]) -> tuple[Miss, ...]:
    """Why `run` of these plans, the seeds of one design, would not be ok; nothing if it would be."""
    misses = [miss for result in results for miss in result.misses]
    if _is_judged_together(plans[0]):
        judgement = judgement_of((plan, _summary(plan, result)) for plan, result in zip(plans, results, strict=True))
        misses += [Miss(line.text, line.holds == "unknown") for line in judgement.unmet_expectations]
        misses += [Miss(f"claim {claim.id}") for claim in judgement.unmet_claims]
    distinct: dict[str, Miss] = {}
    for miss in sorted(misses, key=lambda miss: miss.is_unknown):  # a failure says more than a lack of evidence
        distinct.setdefault(miss.name, miss)
    return tuple(distinct.values())


def _is_judged_together(plan: Plan) -> bool:
    """Whether runs that are each ok may still miss something: a claim, or an expectation on a share of the runs."""
    return bool(plan.group_expect or plan.claims)


def _misses_of_run(plan: Plan, judged: Judged | Summary) -> Iterator[Miss]:
    """Checks come first, since wrong data or an untested step matters more than a missed limit."""
    left_to_expectations = set(named_checkers(plan)) - check_errors(judged.verdicts).keys()
    for name, verdict in judged.verdicts.items():
        if name == SCHEDULE and verdict.violations:
            yield Miss(verdict.violations[0].text)
        elif verdict.valid is not True and name not in left_to_expectations:
            yield Miss(name, verdict.valid == "unknown")
    for line in judged.expect:
        if line.holds is not True:
            yield Miss(line.text, line.holds == "unknown")
    for name in metric_errors(judged.no_value):
        yield Miss(name, is_unknown=True)


def _summary(plan: Plan, result: RunResult) -> Summary:
    """As much of a run's summary as the judgement of its group reads."""
    return Summary(
        run="",
        dir="",
        experiment=plan.experiment,
        variant=plan.variant,
        fabric=plan.fabric,
        seed=plan.seed,
        params=plan.params,
        digest=None,
        verdicts=result.verdicts,
        metrics=result.metrics,
        ok=not result.misses,
    )
