"""How each check and expectation ended in several runs, with the runs."""

from collections.abc import Iterable

from splitbrain.experiments.results.overview.check_results import other_expectations, result_word
from splitbrain.experiments.results.store import StoredRun


def tallies(runs: Iterable[StoredRun], *, of_checks: bool) -> dict[str, list[tuple[StoredRun, str]]]:
    """For each check, or else each expectation that is not about a check: the runs that have it, with its result.

    A check's result ignores what the file expects of it. A run that did not finish counts only where it failed: what
    it passed so far says little.
    """
    by_name: dict[str, list[tuple[StoredRun, str]]] = {}
    for run in runs:
        if (summary := run.summary) is None:
            continue
        if of_checks:
            outcomes = {name: verdict.valid for name, verdict in summary.verdicts.items()}
        else:
            outcomes = {line.text: line.holds for line in other_expectations(summary.verdicts, summary.expect)}
        for name, outcome in outcomes.items():
            if outcome is False or run.state == "complete":
                by_name.setdefault(name, []).append((run, result_word(outcome)))
    return by_name


def failure_examples(runs: Iterable[StoredRun]) -> dict[str, StoredRun]:
    """For each check that failed, the run whose anomaly is shown. Runs that are not ok come first."""
    examples: dict[str, StoredRun] = {}
    for run in sorted(runs, key=is_ok):
        for name, verdict in run.summary.verdicts.items() if run.summary else ():
            if verdict.valid is False:
                examples.setdefault(name, run)
    return examples


def is_ok(run: StoredRun) -> bool:
    return run.summary is not None and run.summary.ok


def has_failed_check(run: StoredRun) -> bool:
    """Whether a check failed, even if the file expects that."""
    return run.summary is not None and any(verdict.valid is False for verdict in run.summary.verdicts.values())
