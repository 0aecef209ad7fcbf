"""The result of each check and expectation of a run, in the words of a test runner: passed, failed or unknown."""

from collections.abc import Collection, Mapping, Sequence
from typing import Any, Literal, NamedTuple

from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.results.overview.expectations import checker_of
from splitbrain.experiments.results.store import Expected
from splitbrain.experiments.text.plurals import counted

PASSED, FAILED, UNKNOWN = "passed", "failed", "unknown"
EXPECTED_FAILURE, UNEXPECTED_PASS = "failed as expected", "passed unexpectedly"
_OF_VERDICT = {"valid": PASSED, "invalid": FAILED}


class CheckResult(NamedTuple):
    """An expectation, or a check that is judged together with what the file expects of it."""

    name: str
    outcome: str  # one of the five constants above
    because: str

    @property
    def headline(self) -> str:
        """The name and the outcome: "linearizable failed", "linearizable is unknown"."""
        return f"{self.name} is {UNKNOWN}" if self.outcome == UNKNOWN else f"{self.name} {self.outcome}"

    @property
    def text(self) -> str:
        """The headline with the reason."""
        return f"{self.headline}: {self.because}"


def result_word(value: bool | Literal["unknown"] | str | None) -> str:
    """The word for a verdict's `valid` or an expectation's `holds`."""
    if value is True:
        return PASSED
    return FAILED if value is False else UNKNOWN


def checked_text(name: str, verdict: Verdict) -> str:
    """How much a check covered. `invariants` counts servers, and a bare 3 would read as three invariants."""
    checker, _, _ = name.partition(" of ")
    if checker == "invariants":
        return f"{counted(verdict.checked, 'server')} checked"
    return f"{verdict.checked:,} checked"


def check_results(verdicts: Mapping[str, Verdict], expected: Sequence[Expected], *, ok: bool) -> list[CheckResult]:
    """A result for each verdict. An expectation such as `linearizable is invalid` is part of its check's result.

    Args:
        ok: whether the run is ok. A failed check of such a run is one that the file allows in a share of its runs.
    """
    results = []
    for name, verdict in verdicts.items():
        outcomes = [line.holds for line in expected if checker_of(line.text) == name]
        is_against_expectation = False in outcomes
        is_as_expected = bool(outcomes) and not is_against_expectation
        result = result_word(verdict.valid)
        details = verdict.reason or checked_text(name, verdict)
        if verdict.valid is False and (ok or is_as_expected):
            result = EXPECTED_FAILURE
        elif verdict.valid is True and is_against_expectation:
            result = UNEXPECTED_PASS
            details = "the file expects this check to fail"
        results.append(CheckResult(name, result, details))
    return results


def other_expectations(verdicts: Mapping[str, Verdict], expected: Sequence[Expected]) -> list[Expected]:
    """The expectations that are not part of a check's result."""
    return [line for line in expected if checker_of(line.text) not in verdicts]


def worst_result(results: Collection[str]) -> str:
    """Of a check or an expectation in some runs, whatever the file expects: failed, unknown or passed."""
    return _notable(results)[0]


def _notable(results: Collection[str]) -> list[str]:
    """Those that are worth stating, the worst first. A pass is, only if there is nothing else."""
    return [result for result in (FAILED, UNKNOWN) if result in results] or [PASSED]


def result_counts(results: Sequence[str]) -> list[str]:
    """`failed in 3 of 8` and `unknown in 1 of 8`, or else `passed in 8 of 8`. A single run has only its word."""
    if len(results) == 1:
        return list(results)
    return [f"{result} in {results.count(result)} of {len(results)}" for result in _notable(results)]


def verdict_words(value: Any) -> str:
    """The stored value of an expectation about a check, one verdict or a list of them: "failed in 4 of 10 runs"."""
    if not isinstance(value, list):
        return _OF_VERDICT.get(value, UNKNOWN)
    results = list(map(verdict_words, value))
    runs = counted(len(results), "run")
    return ", ".join(f"{result} in {results.count(result)} of {runs}" for result in _notable(results))
