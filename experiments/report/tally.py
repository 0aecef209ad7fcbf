"""Counts how each check ended in several runs, and finds what the reasons of its failures have in common."""

import re
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from splitbrain.experiments.checkers import CHECKERS
from splitbrain.experiments.checkers.checker import split_check_name
from splitbrain.experiments.checkers.verdict import Verdict
from splitbrain.experiments.report.check_results import other_expectations
from splitbrain.experiments.store import StoredRun

GIST_LENGTH = 80  # characters; a longer reason does not fit into a sentence
DIFFERS = "…"
NUMBERED = re.compile(r"([\w./-]*\d[\w/-]*)")  # a word with a digit: a key, a node, a time


class Tally(NamedTuple):
    """The finished runs that have a check or an expectation, by its result."""

    name: str
    failed: list[StoredRun]
    unknown: list[StoredRun]
    passed: list[StoredRun]

    @property
    def total(self) -> int:
        return len(self.failed) + len(self.unknown) + len(self.passed)

    @property
    def valid(self) -> bool | str:
        """False if it failed in any run, true if it passed in all."""
        return False if self.failed else "unknown" if self.unknown else True


def check_tallies(runs: Iterable[StoredRun]) -> dict[str, Tally]:
    """A tally for each check, whatever the file expects of it."""
    return _tallies(
        (name, verdict.valid, run)
        for run in runs
        if run.summary is not None
        for name, verdict in run.summary.verdicts.items()
    )


def expectation_tallies(runs: Iterable[StoredRun]) -> dict[str, Tally]:
    """A tally for each expectation of a single run that is not about a check."""
    return _tallies(
        (line.text, line.holds, run)
        for run in runs
        if run.summary is not None
        for line in other_expectations(run.summary.verdicts, run.summary.expect)
    )


def _tallies(results: Iterable[tuple[str, bool | str, StoredRun]]) -> dict[str, Tally]:
    """A run that did not finish counts only where it failed: what it passed so far says little."""
    tallies: dict[str, Tally] = {}
    for name, valid, run in results:
        if valid is False or run.state == "complete":
            tally = tallies.setdefault(name, Tally(name, [], [], []))
            (tally.failed if valid is False else tally.passed if valid is True else tally.unknown).append(run)
    return tallies


def has_failed_check(run: StoredRun) -> bool:
    """Whether a check failed, even if the file expects that."""
    return run.summary is not None and any(verdict.valid is False for verdict in run.summary.verdicts.values())


def verdict_of(run: StoredRun, check: str) -> Verdict:
    """The verdict of a run that is in the check's tally."""
    assert run.summary is not None
    return run.summary.verdicts[check]


def gist(tally: Tally) -> str | None:
    """What every failed run of a check gives as its reason: "… was charged twice". None if they share no short one."""
    reasons = [_short_reasons(tally.name, verdict_of(run, tally.name)) for run in tally.failed]
    for form in map(_form, reasons[0] if reasons else ()):
        alike = [[reason for reason in of_run if _form(reason) == form] for of_run in reasons]
        if all(alike):
            return _common([reason for of_run in alike for reason in of_run])
    return None


def _short_reasons(check: str, verdict: Verdict) -> list[str]:
    """What went wrong in each violation. A property that the checker declares says what should hold instead."""
    checker = CHECKERS.get(split_check_name(check)[0])
    declared = (check, *(checker.properties if checker else ()))
    reasons = [
        violation.text if violation.property in ("", *declared) else violation.property
        for violation in verdict.violations
    ]
    return [reason for reason in reasons or [verdict.reason] if 0 < len(reason) <= GIST_LENGTH]


def _form(reason: str) -> list[str]:
    """The text around the words with digits."""
    return NUMBERED.split(reason)[::2]


def _common(reasons: Sequence[str]) -> str | None:
    """Reasons of one form, with an ellipsis for each word in which they differ; None if no word is left."""
    columns = zip(*map(NUMBERED.split, reasons), strict=True)
    common = "".join(parts[0] if len(set(parts)) == 1 else DIFFERS for parts in columns)
    return common if any(map(str.isalpha, common)) else None
