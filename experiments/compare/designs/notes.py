"""The lines below the table of designs: how to read it, and what limits its values and outcomes."""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.compare.answer.doubts import ONE_SEED, doubt_of
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.columns import passed_checks
from splitbrain.experiments.compare.designs.loss_columns import losses_of
from splitbrain.experiments.compare.designs.rows import DesignRow, has_scenarios
from splitbrain.experiments.results.harms.cells.loss_proof import checks_losses, has_all_writes, hides_losses
from splitbrain.experiments.results.overview.readings import LOST
from splitbrain.experiments.text.lists import listed

MOST_FAILURES = 4  # a note names at most this many failures
OTHER_SEEDS = "the rows have different seeds, so a small difference may be chance"


def notes_of(comparison: Comparison, rows: Sequence[DesignRow], *, has_outcomes: bool) -> tuple[str, ...]:
    """The legend and the doubts. `has_outcomes`: the table shows them."""
    notes = ["; ".join(_legend(comparison, rows)), *_doubts(comparison, rows, has_outcomes=has_outcomes)]
    return tuple(note for note in notes if note)


def _legend(comparison: Comparison, rows: Sequence[DesignRow]) -> list[str]:
    """The phrases that say how to read the table, and what holds for all its rows."""
    phrases = []
    if has_scenarios(rows):
        phrases.append("each value is from the worst scenario, unless its title says without a fault")
    if any(row.seeds > 1 for row in rows):
        phrases.append("medians over the seeds")
    passed = passed_checks(rows)
    if len(passed) == 1:
        phrases.append(f"check {passed[0]} passes in all")
    elif passed:
        phrases.append(f"checks {listed(passed)} pass in all")
    is_about_losses = not comparison.requested or LOST in comparison.requested
    if is_about_losses and (phrase := _phrase_on_losses(rows)):
        phrases.append(phrase)
    return phrases


def _phrase_on_losses(rows: Sequence[DesignRow]) -> str:
    """What it means that the table shows no lost writes; empty if there is nothing to explain."""
    runs = [run for row in rows for run in row.case_runs]
    if unchecked := [row for row in rows if not all(checks_losses(case.runs) for case in row.cases)]:
        where = f" for {_listed_titles(unchecked)}" if len(unchecked) < len(rows) else ""
        return f"lost writes were not checked{where}: add `final: {{}}`"
    if has_all_writes(runs):
        return "no write lost in any"
    kinds = {loss.kind for loss in losses_of(rows)}
    if any(hides_losses(run) for run in runs):
        none_found = "" if "lost" in kinds else "no loss found in any, but "
        return f"{none_found}a register can hide lost writes; use the workload `set`"
    is_unknown = any(verdict.valid == "unknown" for _, summary in runs for verdict in summary.verdicts.values())
    return "no loss found in any" if kinds == {"doubled"} and not is_unknown else ""


def _doubts(comparison: Comparison, rows: Sequence[DesignRow], *, has_outcomes: bool) -> Iterator[str]:
    """A line for each thing that limits the values and the outcomes, with the sides concerned. Some may be empty."""
    yield filtered_line(rows)
    if len({frozenset(run.plan.seed for run in row.runs) for row in rows}) > 1:
        has_shared_seeds = any(metric.pairs for part in comparison.parts for metric in part.metrics)
        yield f"{OTHER_SEEDS}; outcomes use only the shared seeds" if has_shared_seeds and has_outcomes else OTHER_SEEDS
    yield from _not_run_lines(rows)

    letters_with_other_faults = {letter for part in comparison.parts for letter in part.unequal}
    rows_with_other_faults = [row for row in rows if row.letter in letters_with_other_faults]
    if rows_with_other_faults:
        yield f"with other faults than the baseline: {_listed_titles(rows_with_other_faults)}"
    gap_line = _gap_line([row for row in rows if row.letter not in letters_with_other_faults])
    if has_outcomes:
        yield gap_line

    if all(row.seeds == 1 for row in rows):
        yield ONE_SEED
    elif not gap_line and any(row.outcome == "undecided" for row in rows):
        yield doubt_of(comparison, with_seeds=has_outcomes)


def filtered_line(rows: Sequence[DesignRow]) -> str:
    """A line on the rows of which the filters kept only some runs; empty if there are none."""
    partial = [row for row in rows if row.filtered_out]
    if not partial:
        return ""
    return f"the filters left out some runs of {_listed_titles(partial)}; the rest may make a design look better"


def _not_run_lines(rows: Sequence[DesignRow]) -> Iterator[str]:
    """Lines such as `raft: not run under zone down`. Rows that lack the same failures share one."""
    rows_by_failures: dict[tuple[str, ...], list[DesignRow]] = {}
    for row in rows:
        if row.not_run:
            rows_by_failures.setdefault(tuple(row.not_run), []).append(row)
    for failures, lacking_rows in rows_by_failures.items():
        yield f"{_listed_titles(lacking_rows)}: not run under {listed(failures, most=MOST_FAILURES)}"


def _gap_line(rows: Sequence[DesignRow]) -> str:
    """A line on the first thing that was not compared, with all rows that it concerns; empty if all was compared."""
    rows_by_gap: dict[str, list[DesignRow]] = {}
    for row in rows:
        if row.verdict:
            for gap in row.verdict.not_compared:
                rows_by_gap.setdefault(gap, []).append(row)
    if not rows_by_gap:
        return ""
    first_gap = next(iter(rows_by_gap))
    return f"not all was compared for {_listed_titles(rows_by_gap[first_gap])}: {first_gap}"


def _listed_titles(rows: Sequence[DesignRow]) -> str:
    distinct_titles = list(dict.fromkeys(row.title for row in rows))
    return listed(distinct_titles, most=2)
