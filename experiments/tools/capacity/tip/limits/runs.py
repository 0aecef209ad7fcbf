"""Runs that are judged as `splitbrain run` judges them, and the result of a design's runs together."""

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
from splitbrain.experiments.measure.expect.judgement import Holds
from splitbrain.experiments.results.judge import Judged, judge_run, named_checkers
from splitbrain.experiments.results.judge.group import design_holds
from splitbrain.experiments.results.judge.judge import judge_group
from splitbrain.experiments.results.judge.schedule import records_of
from splitbrain.experiments.results.store.summary import SCHEDULE, Effects, StepRecord, Summary
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.execute import execute, new_group
from splitbrain.experiments.run.trial import run_in_memory
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.capacity.tip.probes import cache_key
from splitbrain.experiments.tools.capacity.tip.varied_steps import why_untested


class Miss(msgspec.Struct, frozen=True, array_like=True):
    """One reason why a design does not hold."""

    name: str  # an expectation as the file has it, or a check
    is_unknown: bool = False  # the runs could not show whether it is met

    def __str__(self) -> str:
        return f"{self.name} (unknown)" if self.is_unknown else self.name


class RunResult(msgspec.Struct, frozen=True, array_like=True):
    """What the search keeps of a run."""

    summary: Summary  # as much of it as `design_holds` reads
    misses: tuple[Miss, ...] = ()
    why_not_in_full: str = ""  # the reason of its verdict on the schedule
    why_no_trigger: str = ""  # why the trigger's step was not tested, which that verdict may allow


class SizeResult(NamedTuple):
    """The result of a design at one size."""

    holds: Holds
    misses: tuple[Miss, ...] = ()  # only if it fails
    why_unknown: str = ""


class JudgedRun(NamedTuple):
    """A question for `Probes`: what does this run miss?"""

    plan: Plan
    setting: str  # the trigger with its size, for errors
    places: tuple[str, ...]  # of the steps that the trigger varies

    @property
    def name(self) -> str:
        return cache_key(self.plan, self.places)

    def answer(self) -> RunResult:
        """Raises BadRequest or InvalidFile if the code of a node fails, which `run` reports as an error too."""
        if self.plan.crash_points or has_user_code(self.plan):
            return self.result_of(self._stored_run())
        ran = run_in_memory(self.plan, runner.controller_of(self.plan), with_digest=False, whole=True)
        if ran.failure is not None:
            raise self._failure(ran.failed)
        judged = judge_run(self.plan, ran.recording, with_metrics=bool(self.plan.group_expect))
        return self._result(judged, records_of(self.plan, ran.recording) if self.places else ())

    def result_of(self, summary: Summary) -> RunResult:
        """The answer that a stored run of the plan gives, on either fabric."""
        return self._result(summary, (summary.effects or Effects()).steps or ())

    def _result(self, judged: Judged | Summary, records: Sequence[StepRecord]) -> RunResult:
        schedule = judged.verdicts.get(SCHEDULE)
        return RunResult(
            _summary(self.plan, judged),
            tuple(_misses_of_run(self.plan, judged)),
            why_not_in_full=schedule.reason if schedule else "",
            why_no_trigger=why_untested(records, self.places),
        )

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


def size_result(plans: Sequence[Plan], results: Sequence[RunResult]) -> SizeResult:
    """The result of these plans, which are the seeds of one design at one size.

    What a run misses says nothing about its size if it did not run in full.
    """
    for result in results:
        if result.why_not_in_full:
            return SizeResult("unknown", why_unknown=result.why_not_in_full)
    if all(result.why_no_trigger for result in results):  # chance may pass the trigger over in some seeds
        return SizeResult("unknown", why_unknown=results[0].why_no_trigger)
    runs = list(zip(plans, (result.summary for result in results), strict=True))
    if design_holds(runs):
        return SizeResult(True)
    misses = [miss for result in results for miss in result.misses]
    misses += [Miss(line.text, line.holds == "unknown") for line in judge_group(runs) if line.holds is not True]
    distinct: dict[str, Miss] = {}
    for miss in sorted(misses, key=lambda miss: miss.is_unknown):  # a failure says more than a lack of evidence
        distinct.setdefault(miss.name, miss)
    if all(miss.is_unknown for miss in misses):
        return SizeResult("unknown", why_unknown=f"its runs can't decide {'; '.join(distinct)}")
    return SizeResult(False, tuple(distinct.values()))


def _misses_of_run(plan: Plan, judged: Judged | Summary) -> Iterator[Miss]:
    """Checks come first, since wrong data matters more than a missed limit."""
    left_to_expectations = set(named_checkers(plan)) - check_errors(judged.verdicts).keys()
    for name, verdict in judged.verdicts.items():
        if verdict.valid is not True and name not in left_to_expectations:
            yield Miss(name, verdict.valid == "unknown")
    for line in judged.expect:
        if line.holds is not True:
            yield Miss(line.text, line.holds == "unknown")
    for name in metric_errors(judged.no_value):
        yield Miss(name, is_unknown=True)


def _summary(plan: Plan, judged: Judged | Summary) -> Summary:
    """A run's summary without what makes it large: the evidence of its checks, and metrics that its group ignores."""
    verdicts = {name: Verdict(valid=full.valid, checked=full.checked) for name, full in judged.verdicts.items()}
    return Summary(
        run="",
        dir="",
        experiment=plan.experiment,
        variant=plan.variant,
        fabric=plan.fabric,
        seed=plan.seed,
        params=plan.params,
        digest=None,
        verdicts=verdicts,
        expect=judged.expect,
        metrics=judged.metrics if plan.group_expect else {},
        ok=judged.ok,
    )
