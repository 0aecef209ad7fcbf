"""A table of the checks of several runs, in which each run is a square that links to its page."""

from collections.abc import Mapping, Sequence

from splitbrain.experiments.compare.sides.pairing import Runs
from splitbrain.experiments.views.report.elements import remark
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.tally import Tally, check_tallies, expectation_tallies
from splitbrain.experiments.views.report.words import SIGNS, state_of, table, word

SQUARES = 30  # the most runs of a table's cell that are drawn one by one


def _result(tally: Tally) -> Markup:
    """A tally in a few words: "failed in 2 of 5"."""
    count = len(tally.failed or tally.unknown or tally.passed)
    share = f"in {count} of {tally.total}"
    return word(tally.valid, yes=f"passed {share}", no=f"failed {share}", unknown=f"unknown {share}")


def checks_table(columns: Sequence[Runs], pages: Mapping[str, str]) -> Markup | None:
    """A row for each check and each expectation of single runs, a column for each side."""
    runs = [run for column in columns for run in column.runs]
    tallies = [check_tallies(column.runs) | expectation_tallies(column.runs) for column in columns]
    checks = check_tallies(runs)
    rows: list[list[Child]] = []
    for name in checks | expectation_tallies(runs):
        title = name if name in checks else [h("code", name), remark("expectation")]
        rows.append([title, *(_cell(of_column.get(name), pages) for of_column in tallies)])
    if not rows:
        return None
    about = "In how many runs each check failed, whether or not the file expects that. A square is a run."
    head = ["check", *(column.name for column in columns)]
    return h("div", h("p", about, cls="lead"), table(head, rows, stack=True), cls="tallies")


def _cell(tally: Tally | None, pages: Mapping[str, str]) -> Child:
    if tally is None:
        return None
    results = (("failed", False, tally.failed), ("unknown", "unknown", tally.unknown), ("passed", True, tally.passed))
    each = [(run, result, state_of(valid)) for result, valid, runs in results for run in runs]
    squares = [
        h("a", SIGNS[state], href=pages.get(run.origin.run), cls=state, title=f"seed {run.plan.seed}: {result}")
        for run, result, state in sorted(each, key=lambda one: one[0].plan.seed)
    ]
    unknown = remark(f"unknown in {len(tally.unknown)}") if tally.failed and tally.unknown else None
    return [_result(tally), unknown, h("div", squares, cls="squares") if tally.total <= SQUARES else None]
