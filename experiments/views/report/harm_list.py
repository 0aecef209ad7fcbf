"""All harms of one run, and the cluster's own outages and exits, in order of time."""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.results.harms.cells.cause_words import outage_text
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.run_cell import RunCell
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.cells.statements import statements_of
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.harms.table.harm_table import CHECKS
from splitbrain.experiments.results.store.harms import Impact, SpanMs
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.words import table


def harm_list(run: Run, *, with_usual: bool = True) -> Markup | None:
    """A row for each; None if there is none. `with_usual`: also for what is wrong without faults."""
    found = sorted(_entries(run, with_usual=with_usual), key=lambda entry: (not entry[0], entry[0]))
    rows: list[list[Child]] = [[_when(spans_ms), list(map(_said, said)), fault] for spans_ms, said, fault in found]
    return h("div", table(["when", "harm", "fault"], rows), cls="harm-list") if rows else None


def _entries(run: Run, *, with_usual: bool) -> Iterator[tuple[tuple[SpanMs, ...], list[Statement], str]]:
    """The times of each, its phrases, and the step that it followed."""
    impact = run[1].impact or Impact()
    for is_usual, harms in ((True, (*impact.start_harms, *impact.usual_harms) * with_usual), (False, impact.harms)):
        for harm in harms:
            said = statements_of(DesignCell((RunCell(run, (harm,)),), is_usual), lists_each_harm=True)
            yield harm.spans_ms, said, "no fault" if is_usual else harm.fault
    for outage in impact.outages:
        yield outage.spans_ms, [Statement(outage_text(outage), "outage")], outage.fault
    for one in impact.exits:
        if one.fault or with_usual:
            said = statements_of(DesignCell((RunCell(run, (), exits=(one,)),)))
            yield ((one.at_ms, one.at_ms),), said, one.fault or "no fault"


def _said(statement: Statement) -> Child:
    return h("span", statement.text, cls=statement.aspect), " ", h("small", statement.note) if statement.note else None


def _when(spans_ms: Sequence[SpanMs]) -> str:
    """`10 to 12.3 s, 15 to 16 s`."""
    times_s = (dict.fromkeys(f"{round(time_ms / 1e3, 2):,.10g}" for time_ms in span_ms) for span_ms in spans_ms)
    return ", ".join(f"{' to '.join(ends)} s" for ends in times_s) or CHECKS
