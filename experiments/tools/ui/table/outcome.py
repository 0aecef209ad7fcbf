"""The outcome of a group in the table: its verdict and worst harms, in the words of the terminal."""

from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path

from flask import g

from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.compare.answer.verdict import verdict_sentences
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.of_group import compare_designs, no_verdict
from splitbrain.experiments.compare.designs.table import has_design_table
from splitbrain.experiments.define.plan import point_name
from splitbrain.experiments.define.plan.scenarios import has_designs
from splitbrain.experiments.define.plan.short_names import short_names
from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.pipeline.scenarios import harm_table
from splitbrain.experiments.results.harms.cells.statements import untested_count
from splitbrain.experiments.results.harms.runs import Run, runs_with_summaries
from splitbrain.experiments.results.impact.runs import against_calm
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.survival.fault_variants import shown_survival
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.ui.rows import Row, variant_key
from splitbrain.experiments.tools.ui.served import store
from splitbrain.experiments.views.report.markup import Child, h
from splitbrain.experiments.views.scenarios.table import sampled_text
from splitbrain.experiments.views.tables.table import NO_HARM, HarmTable
from splitbrain.experiments.views.tables.worst_cell import worst_cell

ENOUGH_RUNS = 80  # a request opens no further group after so many; the next poll goes on with the others
MOST_RUNS = 300  # of a group; a larger one would hold up the table for many seconds
MOST_COMPARED = 24  # runs of a group that has its verdict in the table
COMPARING_COST = 5  # each of them counts as so many more towards ENOUGH_RUNS
MOST_HARMS = 2  # variants; more have only their verdict
NO_OUTCOME = h("span", "open it for its outcome", cls="remark")
_by_folders: dict[tuple[Path, tuple[str, ...]], Child] = {}


def outcome_of(group: Row) -> Child:
    """The outcome of a complete group. It is computed once."""
    if not group.is_complete:
        return None
    folders = tuple(entry.folder for entry in group.current)
    if (key := (store(), folders)) not in _by_folders:
        # Large groups must not hold up the many single runs beside them, so each kind has its own budget.
        has_one_design = len(set(map(variant_key, group.current))) == 1
        costs = g.setdefault("outcome_costs", Counter[bool]())
        if len(folders) > MOST_RUNS or costs[has_one_design] >= ENOUGH_RUNS:
            return NO_OUTCOME
        try:
            runs = [open_run(store() / folder) for folder in folders]
        except StoreError:
            return NO_OUTCOME
        costs[has_one_design] += len(runs)
        if not has_one_design and len(runs) <= MOST_COMPARED:
            costs[has_one_design] += COMPARING_COST * len(runs)
        _by_folders[key] = _outcome(sorted(runs, key=lambda run: run.plan.place))
    return _by_folders[key]


def _outcome(stored: Sequence[StoredRun]) -> Child:
    # Harms that a run did not store take reading its whole history.
    if not all(run.stored_summary and run.stored_summary.impact for run in stored):
        return NO_OUTCOME
    runs = against_calm(runs_with_summaries(stored))
    return [*_verdict(stored), *(h("p", text) for text in _on_harms(runs) if text)] or NO_OUTCOME


def _verdict(runs: Sequence[StoredRun]) -> Sequence[Child]:
    if not has_designs(run.plan for run in runs):
        return []
    if len(runs) > MOST_COMPARED:
        return [h("span", "open it for its verdict", cls="remark")]
    try:
        comparison = compare_designs(runs)
        texts = [_tally(comparison)] if has_design_table(comparison) else verdict_sentences(comparison)
    except (BadRequest, StoreError) as error:
        texts = no_verdict(error)["sentences"]
    return [h("p", text, cls="answer") for text in texts]


def _tally(comparison: Comparison) -> str:
    """The last column of the table of designs: `against raft: 1 better, 5 worse`."""
    counts = Counter(side.outcome for side in verdicts_of(comparison))
    return f"against {comparison.title('a')}: {', '.join(f'{count} {word}' for word, count in counts.most_common())}"


def _on_harms(runs: Sequence[Run]) -> Iterator[str]:
    """The worst harm of each of a few designs, or how many of more were not tested; and any places left out."""
    survival = shown_survival(runs)
    variants = {} if survival else _variants(runs)
    designs = survival.designs if survival else tuple(variants)
    if len(designs) <= MOST_HARMS and any(run.impact.users for run in runs):
        yield from _worst_harms(harm_table(survival) if survival else shown_periods(variants))
    elif untested := untested_count(survival.cases if survival else variants.values()):
        yield counted(len(designs), "design") + untested
    if survival:
        yield sampled_text(survival)


def _variants(runs: Sequence[Run]) -> dict[str, list[Run]]:
    names = short_names(plan for plan, _ in runs)
    variants: dict[str, list[Run]] = {}
    for run in runs:
        variants.setdefault(names[point_name(run.plan)], []).append(run)
    return variants


def _worst_harms(table: HarmTable) -> Iterator[str]:
    texts = [worst_cell(table, column).text for column in range(len(table.designs))]
    if len(set(texts)) > 1:
        yield from (f"worst for {name}: {text}" for name, text in zip(table.designs, texts, strict=True))
    elif len(texts) > 1 and texts[0] != NO_HARM.text:
        yield f"worst for both: {texts[0]}"
    else:
        yield texts[0]
