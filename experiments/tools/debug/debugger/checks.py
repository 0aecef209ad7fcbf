"""Judges a captured run, and finds the step of each violation and the steps of its story."""

from bisect import bisect_right
from collections.abc import Iterator, Sequence

import msgspec

from splitbrain.experiments.define.plan.actors import checkers_of
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.expect.judgement import Holds
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.anomalies.anomaly import anomalies_of, lines_of
from splitbrain.experiments.results.judge.verdicts import verdicts_of
from splitbrain.experiments.results.overview.check_results import check_results, other_expectations
from splitbrain.experiments.run.trial import judged_lines, why_unmet
from splitbrain.experiments.tools.debug.debugger.run import CapturedRun
from splitbrain.experiments.tools.search.counterexample.pruning import relevant_steps
from splitbrain.experiments.tools.search.counterexample.state_changes import Attributes, differences
from splitbrain.experiments.tools.search.counterexample.steps import Execution
from splitbrain.experiments.tools.search.counterexample.story_subject import Subject

LONGEST_STORY = 30_000  # steps of a run whose story is looked for


class Check(msgspec.Struct):
    """The result of a checker or an expectation."""

    name: str
    valid: Holds
    reason: str = ""
    step: int | None = None  # that shows its violation; None if that has no time
    story: list[int] = []  # the steps that a counterexample's story would tell
    result: str = ""  # in the words of `run`, if the file's expectations have a part in it
    anomaly: list[str] = []  # why it failed, for people


def checks_of(run: CapturedRun, names: Sequence[str] | None = None) -> list[Check]:
    """The results so far, the earliest violation first. `names` are checkers; by default all those of the plan."""
    checks = list(_checks(run, checkers_of(run.plan) if names is None else names))
    return sorted(checks, key=lambda check: (check.valid is not False, check.step is None, check.step))


def _checks(run: CapturedRun, names: Sequence[str]) -> Iterator[Check]:
    recording = run.recording()
    verdicts = verdicts_of(dict.fromkeys(names), recording)
    if run.failure:
        yield Check("a handler", False, run.failure, run.failed_at or None)
    expected = list(judged_lines(run.plan.expect, recording, verdicts).values())
    anomalies = anomalies_of(verdicts, recording)
    for name, result, _ in check_results(verdicts, expected, ok=False):
        verdict = verdicts[name]
        check = Check(name, verdict.valid, verdict.reason, result=result)
        if verdict.valid is False:
            check.anomaly = lines_of(anomalies[name])
            _locate(check, [violation for violation in verdict.violations if violation.in_reason], run, recording)
        yield check
    for line in other_expectations(verdicts, expected):
        yield Check(line.text, line.holds, why_unmet(line) if line.holds is False else "")


def _locate(check: Check, violations: list[Violation], run: CapturedRun, recording: Recording) -> None:
    capture = run.capture
    broken = [step for violation in violations if (step := capture.broken_at.get(violation.property))]
    timed = [bisect_right(capture.times_ns, v.time_ns) for v in violations if v.time_ns is not None]
    check.step = min(broken or timed, default=None)
    if violations and len(capture.window) == capture.count <= LONGEST_STORY:
        execution = _execution(run, recording)
        subject = Subject(execution, violations)
        if subject.marked:
            check.step = subject.end + 1
            check.story = [step.index + 1 for step in relevant_steps(execution, subject)]


def _execution(run: CapturedRun, recording: Recording) -> Execution:
    """A whole run's steps with their changes, which are not recorded because only a story needs them all."""
    steps, setup = run.capture.window, run.loop.setup
    for step in steps:
        if step.kind in ("message", "timer") and step.previous is not None and step.node in run.topology.servers:
            step.changes = step.changes or differences(Attributes(steps[step.previous].state), Attributes(step.state))
    hints = [spec.kind.volatile for spec in setup.actors]
    return Execution(list(steps), recording, hints, has_order=setup.begins_with_order)
