"""What a page with a decision begins with: what ran, the sentence, the table and the trade-off chart.

That part is made to be printed alone, on one page.
"""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.results.decision.decision import Decision
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.overview.formatting import seconds
from splitbrain.experiments.results.store.timeline import FaultSteps
from splitbrain.experiments.results.store.what_ran import what_ran_in_short
from splitbrain.experiments.results.survival.names import as_design
from splitbrain.experiments.text.amounts import time_text
from splitbrain.experiments.text.lists import joined
from splitbrain.experiments.views.decision.words import sentence_parts
from splitbrain.experiments.views.report.decision_table import decision_table_view
from splitbrain.experiments.views.report.elements import note
from splitbrain.experiments.views.report.markup import Child, Markup, h, join
from splitbrain.experiments.views.report.tradeoff.figure import tradeoff_figure
from splitbrain.experiments.views.report.tradeoff.labels import is_numbered
from splitbrain.experiments.views.report.tradeoff.measures import trade_off

SETUP_WIDTH = 120  # characters
MOST_FAULTS = 5  # or scenarios, that are named


def decision_view(decision: Decision, heading: Child, reservations: Child) -> Markup:
    """The header of the page.

    Args:
        reservations: what the reader must know beside the decision, such as a claim that is not met.
    """
    designs = {design.name: design.runs for design in decision.designs}
    chart = trade_off(designs, {design.name: design.is_accepted for design in decision.designs})
    texts = join((heading, note(_what_ran(decision)), _sentence(decision), reservations))
    table = decision_table_view(decision, with_numbers=is_numbered(chart), characters_above=len(texts.striptags()))
    below = h("div", table, tradeoff_figure(chart), cls="table-and-chart")
    return h("header", texts, below, id="decision", cls="head answer")


def _sentence(decision: Decision) -> Markup:
    """The names are in lighter type, and a line breaks between them rather than within one."""
    count, *names = sentence_parts(decision)
    return h("h2", count, [(" ", h("span", name)) for name in names])


def _what_ran(decision: Decision) -> str:
    """`3 servers in 3 regions; 60 requests/s; timeout 1s. Faults: eu-west-1 cut off at 15 s for 1 s.`"""
    runs = [run for design in decision.designs for run in design.runs]
    setup = "; ".join(what_ran_in_short([(as_design(plan), summary) for plan, summary in runs], SETUP_WIDTH))
    return f"{setup}. {_scenarios_text(decision) or _faults_text(runs)}".strip()


def _scenarios_text(decision: Decision) -> str:
    titles: dict[str, None] = {}
    for result in decision.results:
        titles |= dict.fromkeys(sorted(run.scenario for run in result.runs if run.scenario))
    return f"Scenarios: {joined(list(titles), most=MOST_FAULTS, separator='; ')}." if titles else ""


def _faults_text(runs: Sequence[Run]) -> str:
    """The faults with their times if all runs had the same ones, and else only their titles."""
    schedules = {tuple(_timed_faults(run)) for run in runs}
    if len(schedules) == 1:
        (faults,) = schedules
        return f"Faults: {joined(faults, most=MOST_FAULTS, separator='; ')}." if faults else ""
    titles = dict.fromkeys(fault.title for run in runs for fault in _faults(run))
    return f"Faults, which differ between the runs: {joined(list(titles), most=MOST_FAULTS, separator='; ')}."


def _faults(run: Run) -> Sequence[FaultSteps]:
    effects = run.summary.effects
    return effects.timeline.faults if effects and effects.timeline else ()


def _timed_faults(run: Run) -> Iterator[str]:
    effects = run.summary.effects
    by_label = {effect.label: effect for effect in effects.faults if effect.label} if effects else {}
    for fault in _faults(run):
        text = fault.title
        if effect := by_label.get(fault.label):
            text += f" at {seconds(effect.injected_ns)}"
            if effect.healed_ns and effect.healed_ns > effect.injected_ns:
                text += f" for {time_text((effect.healed_ns - effect.injected_ns) / 1e6)}"
        yield text
