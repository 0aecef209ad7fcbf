"""The hunt of a test: its saved counterexamples first, then a search, whose findings are saved."""

import warnings
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from splitbrain import library
from splitbrain.cluster.sim.interrupts import watched
from splitbrain.cluster.user_imports import UserImports
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.finding_header import Header
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.results.overview.broken import all_broken
from splitbrain.experiments.results.overview.check_results import FAILED
from splitbrain.experiments.run.request import Changes, plans_of_mapping
from splitbrain.experiments.run.trial import CRASHED, SeveralRuns, title_of, try_plan
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.search.counterexample.causal_story import STORY
from splitbrain.experiments.tools.search.counterexample.doubt import Doubt, doubt_of, doubt_of_revision
from splitbrain.experiments.tools.search.counterexample.explanation import explained
from splitbrain.experiments.tools.search.counterexample.other_run import why_another_run
from splitbrain.experiments.tools.search.hunt.findings import Finding
from splitbrain.experiments.tools.search.hunt.hunt_problems import problems_of
from splitbrain.experiments.tools.search.hunt.hunting import HuntResult
from splitbrain.experiments.tools.search.hunt.target import HuntTarget
from splitbrain.experiments.tools.search.orders.nearby import ORIGIN, Nearby, search_nearby
from splitbrain.experiments.tools.testing.failures import MOST_MESSAGES, Failure, story_of
from splitbrain.experiments.tools.testing.saved import Saved, hunted_in
from splitbrain.results import Run


class Replayed(NamedTuple):
    """A run of a counterexample."""

    reasons: dict[str, str]  # what failed -> why
    story: Sequence[str] = ()
    digest: str = ""
    run: Run | None = None  # None if it passed, or a handler's exception ended it
    violations: Sequence[Violation] = ()  # that the story is about
    doubt: Doubt | None = None  # if it passed, but has not tested for its bug

    def lines(self) -> list[str]:
        return [f"{title_of(name, reason)}: {reason}" for name, reason in self.reasons.items()]


class Counterexamples(NamedTuple):
    """Those of one test."""

    folder: Path
    target: HuntTarget
    project: Sequence[Path]  # the folders whose files move with the test
    store: Path
    was_tried: dict[Path, bool]  # by file; the hunts of a test share it

    def first_failing(self) -> Failure | None:
        """Replay them, and then try the orders near them, until one fails. Warns of each that has tested nothing."""
        passed: list[tuple[Saved, Doubt | None]] = []
        for path in sorted(self.folder.glob("*.yaml")):
            gone: list[str] = []
            try:
                before = Saved.read(path)
                saved = before.following(self.target)
                self.was_tried[path] = saved is not None or self.was_tried.get(path, False)
                if saved is None:
                    continue
                gone = [name for name in _services(before) if name not in _services(saved)]
                replayed = self._replay(saved)
            except InvalidFile as error:
                why = "".join(f"the service {name} is gone; " for name in gone)
                warnings.warn(f"{path} was not tried: {why}{error}; correct or delete it", stacklevel=4)
                continue
            if replayed.reasons:
                reasons = [*replayed.lines(), "A saved counterexample still fails, so no new runs were tried."]
                if saved.document != before.document:
                    self._write(saved, replayed, "A hunt found it in an earlier version of the experiment.")
                    reasons.append("Its file now has the changes that were made to the experiment since it was found.")
                return Failure(reasons, replayed.story, replayed.run, path)
            passed.append((saved, replayed.doubt))
        for saved, doubt in passed:
            if (failure := self._failure_near(saved, doubt)) is not None:
                return failure
        return None

    def _failure_near(self, old: Saved, doubt: Doubt | None) -> Failure | None:
        """Search the orders near one that did not fail. A finding replaces it, unless it still tests something."""
        nearby = Nearby()
        with UserImports(), watched(), suppress(SeveralRuns):
            nearby = search_nearby(old.document, old.header.violation) if "order" in old.document else nearby
        if nearby.failing is not None:
            saved = old._replace(path=old.path if doubt else self._free_path(old.path), document=nearby.failing)
            if (replayed := self._replay(saved)).reasons:
                self._write(saved, replayed, ORIGIN)
                then = f"{old.path.name}: {doubt.reason if doubt else 'its own interleaving passes now'}."
                now = (
                    f"An interleaving near it still fails, and is saved {'in its place' if doubt else 'too'}. Commit "
                    "it."
                )
                return Failure([*replayed.lines(), then, now], replayed.story, replayed.run, saved.path)
        if doubt:
            tried = f"none of {counted(nearby.runs, 'interleaving')} near it failed; " if nearby.runs else ""
            warnings.warn(f"{old.path} no longer tests its bug: {doubt.reason}; {tried}{doubt.remedy}", stacklevel=5)
        return None

    def _write(self, saved: Saved, replayed: Replayed, origin: str) -> None:
        with UserImports():  # its story runs the user's code
            saved._replace(header=_header(saved, replayed, origin)).write(self.project)

    def _free_path(self, like: Path) -> Path:
        """A path in the folder. An older file of this name stays, since it guards against another bug."""
        path, number = self.folder / like.name, 1
        while path.exists():
            number += 1
            path = path.with_stem(f"{like.stem}-{number}")
        return path

    def failure_of(self, result: HuntResult) -> Failure | None:
        """Save the first finding of each property, and describe the first of all; None if the hunt is ok."""
        problems = list(problems_of(result))
        if not result.found:
            return Failure(problems) if problems else None
        firsts: dict[str, Finding] = {}
        for finding in result.found:
            firsts.setdefault(finding.violation, finding)
        saved = [self._save(finding) for finding in firsts.values()]
        reasons = [line for finding in firsts.values() for line in _finding_lines(finding)]
        reasons.append("The counterexample is saved beside the test, which tries it first from now on. Commit it.")
        first = result.found[0]
        if first.run:
            return Failure([*reasons, *problems], (), library.load_run(first.run), saved[0].path)
        if first.violation == CRASHED and saved[0].header.story:  # it has no page, and a livelock takes seconds
            return Failure([*reasons, *problems], (STORY, *saved[0].header.story), None, saved[0].path)
        replayed = self._replay(saved[0], first.violation)
        return Failure([*reasons, *problems], replayed.story, replayed.run, saved[0].path)

    def _save(self, finding: Finding) -> Saved:
        """Copy a finding from the store."""
        found = Saved.read(Path(finding.file))
        path = self._free_path(found.path.with_stem(found.document["name"]))  # without its number in the store
        notes = tuple(row.replace(found.path.name, path.name) for row in found.header.notes)
        saved = Saved(path, replace(found.header, notes=notes), found.document, hunted_in(self.target, finding.variant))
        saved.write(self.project)
        return saved

    def _replay(self, saved: Saved, violation: str = "") -> Replayed:
        """Run a counterexample, and if it fails, store that run for its page. Raises InvalidFile."""
        with UserImports():
            plan = plans_of_mapping(saved.document, Changes()).plans[0]
            if not kind_of(plan).can("simulate"):
                return self._rerun(saved)
            return self._simulate(saved, plan, violation)

    def _simulate(self, saved: Saved, plan: Plan, violation: str) -> Replayed:
        trial, run = try_plan(plan), None
        if not trial.violated:
            other = why_another_run(saved.header, plan, trial.programs)
            doubt = doubt_of(saved.header, trial, plan, other)
            if doubt and other and other.is_unrepeatable:
                doubt = doubt._replace(reason=f"{doubt.reason}; {other.text}")
            return Replayed({}, doubt=doubt)
        violations = trial.violations.get(violation) or next(iter(trial.violations.values()))
        sets = {"record": "messages"} if trial.messages <= MOST_MESSAGES else {}  # for the page's diagram
        if CRASHED not in trial.violated:  # such a run ends with an error, and is not stored
            with suppress(InvalidFile):
                run = library.run(saved.document, sets=sets, store=self.store).runs[0]
        story = story_of(plan, violations, messages=trial.messages)
        return Replayed(trial.reasons, story, trial.digest or "", run, violations)

    def _rerun(self, saved: Saved) -> Replayed:
        run = library.run(saved.document, store=self.store).runs[0]
        broken = all_broken(run.stored.summary) if run.stored.summary else []
        reasons = {criterion.name: criterion.because for criterion in broken if criterion.outcome == FAILED}
        if reasons:
            return Replayed(reasons, run=run)
        return Replayed({}, run=run, doubt=doubt_of_revision(saved.header))


def _finding_lines(finding: Finding) -> Iterator[str]:
    yield f"{title_of(finding.violation, finding.reason)}: {finding.reason}"
    variant = f", variant {finding.variant}" if finding.variant else ""
    size = counted(finding.steps_after, "step") if finding.steps_before else counted(finding.faults_after, "fault")
    shrunk = f", and shrunk to {size}" if finding.shrink_runs else ""
    yield f"Found in run {finding.runs:,} of the hunt (seed {finding.seed}{variant}){shrunk}. {finding.note}".strip()


def _services(saved: Saved) -> list[str]:
    services = saved.document.get("services")
    return list(services) if isinstance(services, dict) else []


def _header(saved: Saved, replayed: Replayed, origin: str) -> Header:
    """The header of a counterexample that has changed, and so is another run than its old one describes."""
    violation, reason = next(iter(replayed.reasons.items()))
    return explained(
        saved.document,
        violation,
        reason,
        notes=[origin],
        violations=replayed.violations if replayed.story else None,
        digest=replayed.digest,
        is_repeatable=saved.header.is_repeatable,
    )
