"""The outcome of a group in the table: its verdict and worst harms, in the words of the terminal."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from flask import g

from splitbrain.experiments.compare.designs import verdict_on_designs
from splitbrain.experiments.harms import answer
from splitbrain.experiments.harms.runs import Run, against_calm
from splitbrain.experiments.harms.table import NO_HARM, HarmTable, table_by_fault, untested_count
from splitbrain.experiments.overview.stored import with_users
from splitbrain.experiments.plan import point_name
from splitbrain.experiments.plan.scenarios import has_designs
from splitbrain.experiments.plan.short_names import short_names
from splitbrain.experiments.plurals import counted
from splitbrain.experiments.report.markup import Child, h
from splitbrain.experiments.store import StoredRun, StoreError, open_run
from splitbrain.experiments.survival.fault_variants import shown_survival
from splitbrain.experiments.survival.harm_table import harm_table
from splitbrain.experiments.ui.rows import Row
from splitbrain.experiments.ui.served import store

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
        if len(folders) > MOST_RUNS or (measured := g.get("measured", 0)) >= ENOUGH_RUNS:
            return NO_OUTCOME
        try:
            runs = [open_run(store() / folder) for folder in folders]
        except StoreError:
            return NO_OUTCOME
        g.measured = measured + len(runs)
        _by_folders[key] = _outcome(sorted(runs, key=lambda run: run.plan.place))
    return _by_folders[key]


def _outcome(stored: Sequence[StoredRun]) -> Child:
    # The harms of an earlier release's run take reading its whole history.
    if not all(run.summary and run.summary.impact for run in stored):
        return NO_OUTCOME
    table = _table(against_calm((run.plan, run.summary) for run in map(with_users, stored) if run.summary))
    return [*_verdict(stored), *(h("p", text) for text in (*_worst_harms(table), table.sampled) if text)] or NO_OUTCOME


def _verdict(runs: Sequence[StoredRun]) -> Sequence[Child]:
    if not has_designs(run.plan for run in runs):
        return []
    if len(runs) > MOST_COMPARED:
        return [h("span", "open it for its verdict", cls="remark")]
    g.measured += COMPARING_COST * len(runs)
    return [h("p", text, cls="answer") for text in verdict_on_designs(runs)]


def _table(runs: Sequence[Run]) -> HarmTable:
    if survival := shown_survival(runs):
        return harm_table(survival)
    names = short_names(plan for plan, _ in runs)
    variants: dict[str, list[Run]] = {}
    for plan, summary in runs:
        variants.setdefault(names[point_name(plan)], []).append((plan, summary))
    return table_by_fault(variants)


def _worst_harms(table: HarmTable) -> Iterator[str]:
    if len(table.designs) <= MOST_HARMS and answer.has_requests(table):
        texts = [answer.worst_cell(table, column, names_row=True).text for column in range(len(table.designs))]
        if len(set(texts)) == 1:
            yield "worst for both: " * (len(texts) > 1 and texts[0] != NO_HARM.text) + texts[0]
        else:
            yield from (f"worst for {name}: {text}" for name, text in zip(table.designs, texts, strict=True))
    elif untested := untested_count(table):
        yield counted(len(table.designs), "design") + untested
