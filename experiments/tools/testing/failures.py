"""The text of a failed test: what broke, the story, the command that replays it, and its page."""

import json
import shlex
import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import chdir
from pathlib import Path
from typing import NamedTuple

from splitbrain.cluster.user_imports import UserImports
from splitbrain.experiments.define.plan import Plan, point_name
from splitbrain.experiments.define.plan.repeatable import known_to_repeat
from splitbrain.experiments.define.plan.stored import to_run
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.pipeline.group_answer import group_cases
from splitbrain.experiments.results.anomalies.anomaly import anomaly_lines
from splitbrain.experiments.results.judge.group import GroupJudgement
from splitbrain.experiments.results.overview.broken import all_broken
from splitbrain.experiments.results.overview.check_results import EXPECTED_FAILURE, FAILED, CheckResult
from splitbrain.experiments.results.store.summary import GroupExpected
from splitbrain.experiments.run.kept_code import running_code_of
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.printable import printable
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.tools.search.counterexample.causal_story import STORY, causal_story
from splitbrain.experiments.tools.search.counterexample.fault_words import fault_sentences
from splitbrain.experiments.views.terminal.run_view import replay_of
from splitbrain.results import Run, Runs

MOST_MESSAGES = 100_000  # of a run whose story is told; telling it keeps all its steps in memory
MOST_FAULTS, MOST_RUNS = 20, 10  # that are listed


class Failure(NamedTuple):
    """What a failed test shows."""

    reasons: Sequence[str]  # the first is the test's line in pytest's summary
    story: Sequence[str] = ()
    run: Run | None = None  # the one that shows it
    counterexample: Path | None = None
    group: Runs | None = None  # if only the runs together show it
    group_command: Sequence[str | Path] = ()  # the words that run them again, if they came from a file

    def text(self, cwd: Path) -> str:
        """The message, with paths for someone who types in this folder. It writes the pages that it names."""
        with chdir(cwd):
            parts = (self.reasons, self.story, list(self._commands()))
        return printable("\n\n".join("\n".join(lines) for lines in parts if lines))

    def _commands(self) -> Iterator[str]:
        plan = self.run.stored.plan if self.run else None
        if self.counterexample is not None:
            is_exact = plan is None or known_to_repeat(plan) is not False
            command = "replay: splitbrain replay" if is_exact else "rerun:  splitbrain run"
            yield f"{command} {shlex.quote(near(self.counterexample))}"
        elif self.run is not None and plan is not None:
            yield replay_of(self.run.stored.path, fabric=plan.fabric, repeats=known_to_repeat(plan))
        if self.run is not None:
            yield f"report: {_page(self.run.stored.path.name, self.run.stored.path.parent)}"
        if self.group is not None:
            if words := [near(word) if isinstance(word, Path) else word for word in self.group_command]:
                yield f"all runs again:     {shlex.join(words)}"
            yield f"report of all runs: {_page(self.group.group, self.group.runs[0].stored.path.parent)}"


def _page(name: str, store: Path) -> str:
    """Write the page of a run or group and return its path, or else the command that failed to.

    That takes a process of its own, so that no error of a page can replace the failure of the test.
    """
    command = ["splitbrain", "report", name, "--store", near(store)]
    done = subprocess.run([sys.executable, "-P", "-m", *command, "--json"], capture_output=True, check=False)
    if done.returncode:
        return f"not written; `{shlex.join(command)}` says why"
    return near(Path(json.loads(done.stdout)["report"]))


def failure_of(runs: Runs, command: Sequence[str | Path]) -> Failure:
    """The failure of runs that are not ok, with the story of one of them. `command` runs them again."""
    failed = [run for run in runs.runs if not run.ok]
    unmet = [line for case in group_cases(GroupJudgement(runs.expect, runs.claims, runs.ok)) for line in case.problem]
    shown = failed[0] if failed else _witness(runs)
    reasons = [line for broken in _broken(shown) for line in _lines(shown, broken)] if failed else []
    reasons += _notes_on_state(shown)
    reasons += unmet
    if failed and len(runs.runs) > 1:
        titles = [_title(run) for run in failed[:MOST_RUNS]] + ["..."] * (len(failed) > MOST_RUNS)
        reasons.append(f"Not ok in {len(failed)} of {counted(len(runs.runs), 'run')}: {'; '.join(titles)}")
    elif not failed:
        reasons += [f"In {_title(shown)}, {check.name} failed: {check.because}" for check in _failed_checks(shown)]
    return Failure(reasons, _story(shown), shown, group=runs if unmet else None, group_command=command)


def _notes_on_state(run: Run) -> list[str]:
    """The notes of a run that failed only with its shared state private. Its story does not show that cause."""
    notes = run.stored.summary.notes if run.stored.summary else ()
    return [f"note: {note}" for note in notes] if run.stored.plan.cluster.private_state else []


def _lines(run: Run, broken: CheckResult) -> list[str]:
    """The anomaly of a check that should have passed, or else the result with its reason."""
    lines = anomaly_lines(run.stored, broken.name) if broken.outcome == FAILED else []
    return lines or [broken.text]


def _title(run: Run) -> str:
    plan = run.stored.plan
    return f"{point_name(plan)}, seed {plan.seed}" if plan.variant or plan.matrix else f"seed {plan.seed}"


def _broken(run: Run) -> list[CheckResult]:
    """What did not pass in a run, with the failures that its file expects last."""
    broken = all_broken(run.stored.summary) if run.stored.summary else []
    return sorted(broken, key=lambda one: one.outcome == EXPECTED_FAILURE)


def _failed_checks(run: Run) -> list[CheckResult]:
    """The checks that explain why a run is shown. If it is ok, only the group's expectations limit their failures."""
    outcome = EXPECTED_FAILURE if run.ok else FAILED
    return [broken for broken in _broken(run) if broken.outcome == outcome and broken.name in run.verdicts]


def _witness(runs: Runs) -> Run:
    """A run that counts against the first unmet expectation of its group; otherwise the first that it is about."""
    line = next((line for line in runs.expect if line.holds is not True), GroupExpected(text="", holds=False))
    about = [run for run in runs.runs if not line.variants or run.stored.plan.variant in line.variants] or runs.runs
    if not line.text or any(reference.variant for reference in expect.parse(line.text).references):
        return about[0]
    parsed = expect.parse(line.text)
    checked = [run for run in about if parsed.checker in (None, *run.verdicts)]
    return next((run for run in checked if expect.judge(parsed, run.metrics, run.verdicts)[0] is not True), about[0])


def _story(run: Run) -> list[str]:
    """What led to the first failed check of a stored run. A metric has no such cause, so it gets the faults."""
    stored, checks = run.stored, _failed_checks(run)
    heading = f"What happens in {_title(run)}:"
    if checks and stored.summary is not None:
        violations = run.verdicts[checks[0].name].violations
        with UserImports(), running_code_of(stored.path, say=lambda _: None):
            if story := story_of(to_run(stored.plan), violations, messages=stored.summary.messages):
                return [heading, *story[1:]]
    faults = sorted(fault_sentences(run.recording()), key=lambda fault: fault[0])
    rows = [f"  {time_ns / 1e6:>10,.0f} ms  {sentence}" for time_ns, sentence in faults[:MOST_FAULTS]]
    more = [f"  and {len(faults) - MOST_FAULTS} more, which the report shows"] if len(faults) > MOST_FAULTS else []
    return [heading, *(rows or ["  No fault is injected."]), *more]


def story_of(plan: Plan, violations: Sequence[Violation], *, messages: int) -> list[str]:
    """The story of violations, under its heading; empty if the run can't be repeated or is too long."""
    if not violations or known_to_repeat(plan) is False or messages > MOST_MESSAGES:
        return []
    return [STORY, *causal_story(plan, violations)]
