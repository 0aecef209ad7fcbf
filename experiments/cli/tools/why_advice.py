"""The part of `splitbrain why` that says what the harm was, and which changes reduce it."""

import shlex
from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress
from typing import Any, NamedTuple

from rich.console import Console
from rich.text import Text

from splitbrain.experiments.compare.answer.clauses import clause
from splitbrain.experiments.compare.answer.main_findings import worth_a_clause
from splitbrain.experiments.compare.answer.sentences import sentence
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.loss_proof import checks_losses
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.run.rerun_notes import Originals
from splitbrain.experiments.tools.debug.advice.design import Design
from splitbrain.experiments.tools.debug.advice.events import Event, events_of
from splitbrain.experiments.tools.debug.advice.reruns import Reruns
from splitbrain.experiments.tools.debug.advice.trials import Advice, MeasuredDesign, Trial, advice_for, values_text
from splitbrain.experiments.views.periods.commands import OUTCOMES
from splitbrain.experiments.views.periods.final_state import final_statements
from splitbrain.experiments.views.tables.layout import GAP, side_by_side, wrapped
from splitbrain.experiments.views.tables.lines import Footnotes, cell_lines
from splitbrain.experiments.views.tables.summary import NOT_CHECKED
from splitbrain.experiments.views.tables.table import CALM, HarmCell
from splitbrain.experiments.views.terminal.fitting import COLUMNS, print_lines
from splitbrain.experiments.views.terminal.output import Answer

FAULTS = "under faults"
NOT_TESTED = "a step was not tested"
NO_HARM = "there is no impact to reduce"
NO_FILE = "that needs the experiment file that gives this run today; `new NAME --from RUN` writes one for `why`"
NOT_WANTED = "--no-changes was given"
NO_RERUN = "a rerun of the unchanged design ended with an error"
NO_ALTERNATIVE = "no known alternative concerns this impact"
HOW_TO_TRY = "To try a change, add its --set line to your `splitbrain run`."
NONE_OFFERED = "None of these changes is shown to help safely."


class Subject(NamedTuple):
    """What `why` is asked about."""

    title: str
    cell: HarmCell
    design: Design | None
    why_no_design: str = NO_FILE
    behind_losses: Collection[str] = ()  # the labels of the faults that reruns showed to lose writes
    plan: Plan | None = None  # if it can be repeated
    originals: Originals = {}  # the stored runs that are repeated


def advised(subject: Subject, reruns: Reruns, *, no_changes: bool) -> Answer:
    """Try the changes, if there is a harm and a design."""
    cell, design, why_not = subject.cell, subject.design, subject.why_no_design
    events: list[Event] = []
    if worst := next(iter(cell.design_cell.worst_first), None) if cell.design_cell else None:
        with suppress(StoreError):  # the summary has the harms even if the record is gone
            events = events_of(worst, subject.behind_losses)
    advice = None
    if cell.design_cell is None or worst is None:
        why_not = _why_without_harm(cell.design_cell) if cell.design_cell else NO_HARM
    elif no_changes:
        why_not = NOT_WANTED
    elif design:
        advice = advice_for(design, cell.design_cell, reruns)
        why_not = "" if advice else NO_RERUN
    changes = [_record(one, design) for one in advice.trials] if advice and design else []
    document = {
        "harms": [one.text for one in cell.statements],
        "events": [one._asdict() for one in events],
        "seeds": list(advice.seeds) if advice else [],
        "unchanged": _phrases(advice.unchanged.faulty) if advice else None,
        "changes": changes,
        "paste": changes[0]["paste"] if changes else None,
        "not_tried": why_not or None,
    }

    def view(out: Console) -> None:
        width = min(out.width, COLUMNS)
        if advice and design and advice.trials:
            print_lines(out, list(_advice_lines(advice, design, width)))
        else:
            reason = NOT_WANTED if no_changes else why_not or NO_ALTERNATIVE
            print_lines(out, wrapped(f"No change was tried: {reason}.", width))

    return Answer(document, view)


def _why_without_harm(cell: DesignCell) -> str:
    if cell.is_untested:
        return NOT_TESTED
    return NO_ALTERNATIVE if any(final_statements(cell.runs)) else NO_HARM


def print_harms(out: Console, subject: Subject) -> None:
    """Print the cell of the run, which has the causes."""
    notes = dict.fromkeys(f"  ({statement.note})" for statement in subject.cell.statements if statement.note)
    texts = [f"{subject.title}: {subject.cell.text}", *notes]
    print_lines(out, [*(line for text in texts for line in wrapped(text, min(out.width, COLUMNS), " " * 6)), ""])


def _advice_lines(advice: Advice, design: Design, width: int) -> Iterator[Text | str]:
    notes = Footnotes()
    yield f"With the same faults, and seeds {advice.seeds[0]} to {advice.seeds[-1]}:"
    yield Text("unchanged", "bold")
    yield from _row_lines(advice.unchanged, width, notes)
    for trial in advice.trials:
        yield ""
        yield from (Text(line, "bold") for line in wrapped(values_text(trial.values), width))
        if trial.measured and trial.verdict:
            yield from _row_lines(trial.measured, width, notes)
            said = sentence(trial.verdict, most=len(trial.verdict.findings))  # so that no price is left out
            yield from wrapped(f"  {said[0].upper()}{said[1:]}", width, " " * 4)
        else:
            yield "  a run ended with an error"
        if trial.objections:
            yield from wrapped(f"  not advised: {'; '.join(trial.objections)}", width, " " * 4)
        elif trial.is_offered:
            yield f"  {_options(design.sets_for(trial.values))}"
        elif trial.verdict and trial.verdict.gains:
            yield "  not advised: it is not shown to reduce this impact"
    yield ""
    yield from (Text(line, "dim") for note in notes.texts for line in wrapped(note, width, " " * 4))
    if not checks_losses(advice.unchanged.harms.runs):
        yield from wrapped(NOT_CHECKED, width)
    yield from wrapped(HOW_TO_TRY if advice.trials[0].is_offered else NONE_OFFERED, width)


def _row_lines(measured: MeasuredDesign, width: int, notes: Footnotes) -> Iterator[Text]:
    """A design's two cells. They stand below its name, since the paths of settings are too long for a column."""
    cells = {CALM: measured.usual, FAULTS: measured.faulty}
    for title, cell in cells.items():
        lines = cell_lines(cell.statements, width - len(CALM) - 2 * GAP, notes)
        yield from side_by_side(([], [Text(title)], lines), (0, len(CALM), width))


def _record(trial: Trial, design: Design) -> dict[str, Any]:
    sets, verdict = design.sets_for(trial.values), trial.verdict
    losses = [clause(loss, verdict.of) for loss in worth_a_clause(verdict.losses, verdict.of)] if verdict else []
    return {
        "sets": sets,
        "outcome": trial.outcome,
        "better_in": [kind for kind in trial.better_in if kind != "outage"],  # which is no kind of harm
        "harms": _phrases(trial.measured.faulty) if trial.measured else None,
        "price": [*trial.objections, *losses],
        "paste": _options(sets) if trial.is_offered else None,
    }


def _phrases(cell: HarmCell) -> list[str]:
    """None of them is `no harm` or the like, so the list is empty for a design that has none."""
    return [statement.text for statement in cell.statements if statement.aspect not in ("fine", "usual", *OUTCOMES)]


def _options(sets: Mapping[str, str]) -> str:
    return shlex.join(word for path, text in sets.items() for word in ("--set", f"{path}={text}"))
