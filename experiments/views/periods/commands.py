"""What a cell says of an operator's commands: `done after 0.5 s`, `refused: ...` or `not finished`.

A cell may cover several commands of a run, and several runs. Those with the same outcome share a statement.
An *undoing* is the command that takes a step's command back when the step ends.
"""

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.results.harms.cells import words
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.store.summary import SCHEDULE, CommandRecord
from splitbrain.experiments.text.amounts import ROUGH, time_range_text

OUTCOMES = ("done", "undone")  # the aspects of these statements; `undone` means not done in time


class _Ending(NamedTuple):
    """How a command ended. Those that ended alike share a statement, and statements are sorted by this."""

    is_undoing: bool
    is_done: bool  # before the end of the run
    outcome: str
    reason: str
    is_past_end: bool


def statements_on_commands(
    commands_by_run: Sequence[Sequence[CommandRecord]], *, has_other_steps: bool
) -> list[Statement]:
    """A statement for each outcome: first those of the commands that were not done, and those of undoings last.

    With `has_other_steps`, the cell also covers steps that gave no command, so each statement names its own.
    """
    all_commands = [command for commands in commands_by_run for command in commands]
    statements = []
    for ending in sorted(set(map(_ending, all_commands))):
        text = _outcome_text(ending, [command for command in all_commands if _ending(command) == ending])
        # In `3 of 20 commands`, undoings are counted only among undoings, and other commands among the others.
        peers_by_run = []
        for commands in commands_by_run:
            peers_by_run.append([command for command in commands if command.is_undoing == ending.is_undoing])
        text += _which_commands(ending, peers_by_run, has_other_steps=has_other_steps)
        statements.append(Statement(text, "done" if ending.is_done else "undone"))
    return statements


def without_repeated_refusal(statements: Sequence[Statement], cell: DesignCell) -> list[Statement]:
    """The statements, in which the note on the check of the schedule does not repeat a command's outcome."""
    short_reasons = {}
    for _, summary in cell.runs:
        if SCHEDULE in summary.verdicts:
            short_reasons[summary.verdicts[SCHEDULE].reason] = summary.beside_harms.verdicts[SCHEDULE].reason
    return [statement._replace(note=short_reasons.get(statement.note, statement.note)) for statement in statements]


def _ending(command: CommandRecord) -> _Ending:
    return _Ending(command.is_undoing, command.is_done_in_time, command.outcome, command.reason, command.is_past_end)


def _outcome_text(ending: _Ending, commands: Sequence[CommandRecord]) -> str:
    if ending.outcome == "done":
        times_ms = [command.took_ms for command in commands]
        text = f"done after {time_range_text(min(times_ms), max(times_ms), ROUGH)}"
    elif ending.reason:
        text = f"{ending.outcome}: {ending.reason}"
    else:
        text = ending.outcome
    if ending.is_past_end:
        text = f"not finished ({text}, past the end and with all faults healed)"
    return f"undoing {text}" if ending.is_undoing else text


def _which_commands(ending: _Ending, by_run: Sequence[Sequence[CommandRecord]], *, has_other_steps: bool) -> str:
    """The brackets that say which commands ended in this way. They depend on the runs in which any did:

    all their commands ended so       ` (in 2 of 5 runs)`, with titles only if the cell covers other steps too
    a few titles tell which ones did  ` (repair at n2, in 2 of 5 runs)`
    otherwise                         ` (3 of 20 commands of 5 runs)`

    The runs are left out if they are all, and so are empty brackets.
    """
    runs = [commands for commands in by_run if ending in map(_ending, commands)]
    in_runs = words.in_runs(len(runs), len(by_run)).strip()
    of_those_runs = [command for commands in runs for command in commands]
    ended_so = [command for command in of_those_runs if _ending(command) == ending]
    others = [command for command in of_those_runs if _ending(command) != ending]
    titles = list(dict.fromkeys(command.title for command in ended_so))
    if not others:
        parts = [words.some(titles) if has_other_steps else "", in_runs]
    elif len(titles) <= words.MOST_NAMED and not any(command.title in titles for command in others):
        parts = [words.some(titles), in_runs]
    else:
        of_runs = f"of {len(by_run)} runs" if len(by_run) > 1 else ""
        parts = [words.spaced(f"{len(ended_so):,} of {sum(map(len, by_run)):,} commands", of_runs)]
    return f" ({', '.join(filter(None, parts))})" if any(parts) else ""
