"""What a cell says of an operator's commands: `done after 0.5 s`, `refused: ...` or `not finished`.

A cell may cover several commands of a run, and several runs. Those with the same outcome share a statement.
"""

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.results.harms.cells import words
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.run_cell import RunCell
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.store.summary import SCHEDULE, CommandRecord

OUTCOMES = ("done", "undone")  # the aspects of these statements


class _Kind(NamedTuple):
    """What the commands of one statement share. Statements are sorted by it."""

    is_undoing: bool
    is_done: bool  # before the end of the run
    outcome: str
    reason: str
    is_past_end: bool


def command_statements(cell: DesignCell) -> list[Statement]:
    """A statement for each outcome: first those of the commands that were not done, and those of undoings last."""
    by_run = [run_cell.commands for run_cell in cell.run_cells]
    statements = []
    for kind in sorted({_kind(command) for commands in by_run for command in commands}):
        peers_by_run = [[command for command in run if command.is_undoing == kind.is_undoing] for run in by_run]
        chosen = [command for peers in peers_by_run for command in peers if _kind(command) == kind]
        text = _outcome_text(kind, chosen) + _which(cell, kind, peers_by_run)
        statements.append(Statement(text, "done" if kind.is_done else "undone"))
    return statements


def without_repeated_refusal(statements: Sequence[Statement], cell: DesignCell) -> list[Statement]:
    """The statements, in which the note on the check of the schedule does not repeat a command's outcome."""
    short_reasons = {}
    for run_cell in cell.run_cells:
        if SCHEDULE in run_cell.summary.verdicts:
            short_reasons[run_cell.summary.verdicts[SCHEDULE].reason] = run_cell.summary.beside_harms.verdicts[
                SCHEDULE
            ].reason
    return [statement._replace(note=short_reasons.get(statement.note, statement.note)) for statement in statements]


def _kind(command: CommandRecord) -> _Kind:
    return _Kind(command.is_undoing, command.is_done_in_time, command.outcome, command.reason, command.is_past_end)


def _outcome_text(kind: _Kind, commands: Sequence[CommandRecord]) -> str:
    if kind.outcome == "done":
        text = f"done after {_lengths_text([command.took_ms for command in commands])}"
    elif kind.reason:
        text = f"{kind.outcome}: {kind.reason}"
    else:
        text = kind.outcome
    if kind.is_past_end:
        text = f"not finished ({text}, past the end and with all faults healed)"
    return f"undoing {text}" if kind.is_undoing else text


def _lengths_text(lengths_ms: Sequence[float]) -> str:
    """`0.5 s`, or the shortest and the longest: `0.5 to 3 s`, `8 ms to 3 s`."""
    shortest, longest = words.length_text(min(lengths_ms)), words.length_text(max(lengths_ms))
    if shortest == longest:
        return longest
    _, unit = longest.split()
    return f"{shortest.removesuffix(f' {unit}')} to {longest}"


def _which(cell: DesignCell, kind: _Kind, by_run: Sequence[Sequence[CommandRecord]]) -> str:
    """Which of a cell's commands are of a kind; empty if all are, and the cell covers no other step.

    Examples: ` (in 2 of 5 runs)`, ` (repair at n2)`, ` (repair at n2, in 2 of 5 runs)`, ` (3 of 20 commands)`.
    """
    runs = [commands for commands in by_run if kind in map(_kind, commands)]
    in_runs = cell.in_runs(len(runs)).strip()
    chosen = [command for commands in runs for command in commands if _kind(command) == kind]
    others = [command for commands in runs for command in commands if _kind(command) != kind]
    titles = list(dict.fromkeys(command.title for command in chosen))
    if not others:
        parts = [words.some(titles) if any(map(_has_other_steps, cell.run_cells)) else "", in_runs]
    elif len(titles) <= words.MOST_NAMED and not any(command.title in titles for command in others):
        parts = [words.some(titles), in_runs]
    else:
        of_runs = f"of {len(by_run)} runs" if len(by_run) > 1 else ""
        parts = [words.spaced(f"{len(chosen):,} of {sum(map(len, by_run)):,} commands", of_runs)]
    return f" ({', '.join(filter(None, parts))})" if any(parts) else ""


def _has_other_steps(run_cell: RunCell) -> bool:
    """Whether a cell covers steps that gave no command, beside some that did."""
    return 0 < len({command.place for command in run_cell.commands}) < run_cell.step_count
