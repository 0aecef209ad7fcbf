"""The checks and expectations that did not pass, and what runs left untested."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import filterfalse

from splitbrain.experiments.define.plan import Plan, point_name
from splitbrain.experiments.define.plan.short_names import short_names
from splitbrain.experiments.measure.checkers.own.errors import metric_errors
from splitbrain.experiments.measure.metrics.client_waits import clients_ran_out
from splitbrain.experiments.results.judge import Judged
from splitbrain.experiments.results.overview.caveats import caveats
from splitbrain.experiments.results.overview.check_results import (
    EXPECTED_FAILURE,
    PASSED,
    UNKNOWN,
    CheckResult,
    check_results,
    other_expectations,
    result_word,
)
from splitbrain.experiments.results.overview.formatting import first_few
from splitbrain.experiments.results.overview.measured import judged_by
from splitbrain.experiments.results.store import Expected, Summary
from splitbrain.experiments.text.plurals import counted

MOST_UNTESTED = 4  # clauses in a group's line, and variants after a clause


def unmet(expected: Iterable[Expected], metrics: Mapping[str, float | None]) -> list[CheckResult]:
    """Those of some expectations that did not pass. `metrics` are those of their run; a group has none."""
    not_passed = (line for line in expected if line.holds is not True)
    return [CheckResult(line.text, result_word(line.holds), judged_by(line, metrics)) for line in not_passed]


def all_broken(judged: Summary | Judged) -> list[CheckResult]:
    """The checks and expectations that did not pass.

    A run that is ok may have an unknown check, as one that its scenario excuses. That check is not listed.
    """
    not_broken = (PASSED, UNKNOWN) if judged.ok else (PASSED,)
    checks = check_results(judged.verdicts, judged.expect, ok=judged.ok)
    return [
        *(check for check in checks if check.outcome not in not_broken),
        *unmet(other_expectations(judged.verdicts, judged.expect), judged.metrics),
        *(CheckResult(name, UNKNOWN, reason) for name, reason in metric_errors(judged.no_value).items()),
    ]


def broken_lines(summaries: Sequence[Summary], *, unless: Callable[[CheckResult], bool] = lambda _: False) -> list[str]:
    """What failed in runs of one variant: a line for each check and expectation, with a count and the first reason.

    The notes of the first failed run that has any are appended.

    Args:
        unless: whether a result needs no line, because the caller shows it elsewhere.
    """
    by_outcome: dict[tuple[str, str], list[tuple[Summary, CheckResult]]] = {}
    for summary in summaries:
        for broken in filterfalse(unless, all_broken(summary)):
            by_outcome.setdefault((broken.name, broken.outcome), []).append((summary, broken))
    lines = []
    for (name, _), failures in by_outcome.items():
        first_run, broken = failures[0]
        reasons = [broken.because]
        if name not in first_run.verdicts:  # it is an expectation, whose metrics may leave something out
            reasons += caveats(name, first_run.metrics)
        if broken.outcome == EXPECTED_FAILURE:
            headline = f"{name} failed in {len(failures)} of {counted(len(summaries), 'run')}, as expected"
        else:
            headline = f"{broken.headline} in {counted(len(failures), 'run')}"
        lines.append(f"{headline} (run {first_run.run}: {'; '.join(reasons)})")
    failed_runs = [summary for summary in summaries if all_broken(summary)]
    return [*lines, *_notes(failed_runs)]


def _notes(summaries: Sequence[Summary]) -> list[str]:
    """The notes of the first of these runs that has any. Those of the others mostly differ only in their numbers."""
    for summary in summaries:
        # A group has its own note on clients that ran out.
        if notes := [note for note in summary.notes if note != clients_ran_out(summary.metrics)]:
            return [f"note on run {summary.run}: {note}" for note in notes]
    return []


def untested_in(runs: Iterable[tuple[Plan, Summary | None]]) -> list[str]:
    """What the variants of a group left untested in all their runs. A clause names its variants, unless all have it."""
    runs = list(runs)
    short_name_of = short_names(plan for plan, _ in runs)
    by_variant: dict[str, list[Summary]] = {}
    for plan, summary in runs:
        if summary is not None:
            by_variant.setdefault(short_name_of[point_name(plan)], []).append(summary)
    variants_by_clause: dict[str, list[str]] = {}
    for variant, summaries in by_variant.items():
        for clause in _untested_in_every_run(summaries):
            variants_by_clause.setdefault(clause, []).append(variant)
    clauses = []
    for clause, variants in variants_by_clause.items():
        is_of_all = len(variants) == len(by_variant)
        clauses.append(clause if is_of_all else f"{clause} ({', '.join(first_few(variants, MOST_UNTESTED))})")
    return clauses if len(by_variant) == 1 else first_few(clauses, MOST_UNTESTED)


def _untested_in_every_run(summaries: Sequence[Summary]) -> list[str]:
    """The clauses that all these runs have. If each run left something else untested, one example."""
    first = summaries[0]
    common = [clause for clause in first.untested if all(clause in other.untested for other in summaries)]
    if not common and all(summary.untested for summary in summaries):
        return [f"something in every run, as with seed {first.seed}: {first.untested[0]}"]
    return common
