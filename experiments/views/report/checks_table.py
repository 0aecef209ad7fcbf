"""A table of the checks of several runs, in which each run is a square that links to its page."""

from collections.abc import Mapping, Sequence

from splitbrain.experiments.compare.sides.pairing import Runs
from splitbrain.experiments.results.overview.check_results import result_counts, worst_result
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.views.report.elements import remark
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.tally import tallies
from splitbrain.experiments.views.report.words import SIGNS, STATES, signed, table

SQUARES = 30  # the most runs of a table's cell that are drawn one by one


def checks_table(columns: Sequence[Runs], pages: Mapping[str, str]) -> Markup | None:
    """A row for each check and each expectation of single runs, a column for each side."""
    rows: list[list[Child]] = []
    for of_checks in (True, False):
        by_column = [tallies(column.runs, of_checks=of_checks) for column in columns]
        for name in dict.fromkeys(name for of_column in by_column for name in of_column):
            title = name if of_checks else [h("code", name), remark("expectation")]
            rows.append([title, *(_cell(of_column.get(name, ()), pages) for of_column in by_column)])
    if not rows:
        return None
    about = "In how many runs each check failed, whether or not the file expects that. A square is a run."
    head = ["check", *(column.name for column in columns)]
    return h("div", h("p", about, cls="lead"), table(head, rows, stack=True), cls="tallies")


def _cell(tally: Sequence[tuple[StoredRun, str]], pages: Mapping[str, str]) -> Child:
    if not tally:
        return remark("not checked")
    squares = []
    for run, result in sorted(tally, key=lambda pair: pair[0].plan.seed):
        state, title = STATES[result], f"seed {run.plan.seed}: {result}"
        squares.append(h("a", SIGNS[state], href=pages.get(run.origin.run), cls=state, title=title))
    results = [result for _, result in tally]
    counts = signed(STATES[worst_result(results)], ", ".join(result_counts(results)))
    return counts, h("div", squares, cls="squares") if len(tally) <= SQUARES else None
