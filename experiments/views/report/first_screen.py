"""What the pages of a run and of a comparison begin with: the title, the file's own results, and what failed."""

from collections.abc import Collection, Iterator, Mapping, Sequence

from splitbrain.experiments.compare.sides.pairing import Runs
from splitbrain.experiments.define.plan.scenarios import design_of
from splitbrain.experiments.define.plan.seed_axis import without_seed_axis
from splitbrain.experiments.results.anomalies.anomaly import anomaly_lines
from splitbrain.experiments.results.harms.runs import Run, runs_with_summaries
from splitbrain.experiments.results.overview.cell import Row, VariantCell
from splitbrain.experiments.results.overview.check_results import FAILED, PASSED, worst_result
from splitbrain.experiments.results.overview.results import Overview, overview
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.naming import some
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.overview.metric_lines import metric_rows
from splitbrain.experiments.views.report.elements import folded
from splitbrain.experiments.views.report.group_outcome import group_outcome
from splitbrain.experiments.views.report.markup import Child, Markup, h, with_code
from splitbrain.experiments.views.report.page import collapsed
from splitbrain.experiments.views.report.tally import failure_examples, is_ok, tallies
from splitbrain.experiments.views.report.words import SIGNS, signed, table

MOST_BESIDE = 3  # sides whose two tables fit beside each other
MOST_COLUMNS = 6  # with more sides, each gets a row if that makes fewer columns
MOST_EXPECTATIONS = 4  # with more, those that passed are only under Checks
MOST_UNMET = 2  # expectations; the others are collapsed, which a failed check never is


def overview_of(columns: Sequence[Runs], *, is_group_ok: bool = True) -> Overview:
    """The overview with a column for each of these."""
    return overview(_judged(columns), total=sum(len(runs) for _, runs in columns), is_group_ok=is_group_ok)


def _judged(columns: Sequence[Runs]) -> dict[str, list[Run]]:
    return {name: runs_with_summaries(runs) for name, runs in columns}


def heading(title: str, facts: Sequence[Child], runs: Sequence[StoredRun], *, selection: str = "") -> Child:
    """The title with some facts in its line, and below it the filter and the experiments' descriptions and claims."""
    descriptions = dict.fromkeys(run.plan.description for run in runs if run.plan.description)
    line = h("div", h("h1", title), [h("span", fact) for fact in facts if fact], cls="title")
    chosen = h("p", selection, cls="note caveat", id="selection") if selection else None
    about = [h("p", with_code(text), cls="about") for text in descriptions]
    return line, chosen, about, group_outcome(runs, ()).statements()


def only_design(runs: Sequence[StoredRun]) -> Markup | None:
    """The name of the design if all runs are of one. Several designs are named by their tables."""
    name, *others = {design_of(without_seed_axis(run.plan)) for run in runs}
    return None if others or name == runs[0].plan.experiment else h("b", name, id="design")


def judged_runs(columns: Sequence[Runs]) -> dict[str, list[Run]]:
    """The finished runs of each of these that has any."""
    return {name: runs for name, runs in _judged(columns).items() if runs}


def asked_for(results: Overview) -> Markup | None:
    """The metrics that the file names or defines, and its expectations."""
    expected = list(results.expectations)
    if len(expected) > MOST_EXPECTATIONS:
        expected = [row for row in expected if any(cell.mark not in ("ok", "") for cell in row.cells)]
    rows = [*metric_rows(results), *expected]
    return h("div", _table(results, rows), id="asked", cls="results") if rows else None


def figures(results: Overview, users: Child) -> Markup:
    """The usual metrics and the table of users, collapsed."""
    rows = (*results.metrics, *results.reasons)
    overall = h("div", _table(results, rows), id="overview") if rows else None
    cls = "results beside" if len(results.variants) <= MOST_BESIDE else "results"
    return collapsed("figures", "Availability, latency and errors", h("div", overall, users, cls=cls))


def _table(results: Overview, rows: Sequence[Row]) -> Markup:
    titles, cells = [row.title for row in rows], [[_cell(cell) for cell in row.cells] for row in rows]
    names = list(results.variants)
    if len(names) > max(MOST_COLUMNS, len(rows)):
        titles, names, cells = names, titles, [list(column) for column in zip(*cells, strict=True)]
    body: list[list[Child]] = [[title, *row] for title, row in zip(titles, cells, strict=True)]
    return table([results.statistic or "overall", *names], body)


def _cell(cell: VariantCell) -> Markup:
    if cell.mark in SIGNS:
        return signed(cell.mark, cell.text)
    return h("span", h("span", cell.value, cls="still"), [(" ", h("small", part)) for part in cell.parts[1:]])


def failures(
    columns: Sequence[Runs], pages: Mapping[str, str], *, is_whole_page: bool = True, stated: Collection[str] = ()
) -> Markup | None:
    """An example of each check that failed, and each expectation of single runs that did not pass.

    Args:
        pages: id of a run -> the address of its page, for those that have one.
        is_whole_page: whether these are all the runs of the page.
        stated: the texts of the expectations whose results the page has elsewhere.
    """
    is_one_run = sum(len(runs) for _, runs in columns) == 1  # its banner has the expectations, with their values
    unmet = [] if is_one_run and is_whole_page else list(_unmet(columns, stated))
    if rest := unmet[MOST_UNMET:]:
        unmet[MOST_UNMET:] = [folded(f"{len(rest)} more that failed", rest)]
    lines = [*_anomalies(columns, pages), *unmet]
    return h("div", lines, id="failures" if is_whole_page else None, cls="failures") if lines else None


def _unmet(columns: Sequence[Runs], stated: Collection[str]) -> Iterator[Markup]:
    names = {run.path: name for name, runs in columns for run in runs}
    for text, tally in tallies((run for _, runs in columns for run in runs), of_checks=False).items():
        worst = worst_result([result for _, result in tally])
        if worst == PASSED or text in stated:
            continue
        sides = [names[run.path] for run, result in tally if result == worst]
        outcome = f"{'failed' if worst == FAILED else 'is unknown'} in {len(sides)} of {counted(len(tally), 'run')}"
        where = f" ({some(dict.fromkeys(sides))})" if len(columns) > 1 else ""
        yield h("p", "The expectation ", h("code", text), f" {outcome}{where}.", cls="unmet")


def _anomalies(columns: Sequence[Runs], pages: Mapping[str, str]) -> Iterator[Markup]:
    """One for each check, those of runs that are not ok first. It is expanded if it is the first such, or alone."""
    names = {run.path: name for name, runs in columns for run in runs}
    examples = failure_examples(run for _, runs in columns for run in runs)
    for index, (check, run) in enumerate(examples.items()):
        title, *steps = anomaly_lines(run, check)
        side = h("b", f"{names[run.path]}: ") if len(columns) > 1 else None
        address = pages.get(run.origin.run)
        link = h("a", f"run {run.origin.run}, seed {run.plan.seed}", href=address) if address else None
        body = h("pre", "\n".join(steps)) if steps else None
        is_open = not index and (len(names) == 1 or not is_ok(run))
        yield folded((side, title, " ", link), body, open=is_open, cls="anomaly")
