"""Counts how each check ended in several runs."""

from collections.abc import Iterable
from typing import NamedTuple

from splitbrain.experiments.results.overview.check_results import other_expectations
from splitbrain.experiments.results.store import StoredRun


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
