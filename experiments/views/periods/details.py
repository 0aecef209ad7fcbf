"""What a cell says beside the numbers of its users: commands, causes, exits and the machine's lag."""

from collections.abc import Iterator, Sequence
from functools import partial

from msgspec.structs import replace

from splitbrain.experiments.results.harms.cells import cause_words
from splitbrain.experiments.results.harms.cells.cause_words import lacks_leader
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.medians import counts_in_words
from splitbrain.experiments.results.harms.cells.run_cell import RunCell
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.cells.words import in_runs, of_worst_run
from splitbrain.experiments.results.harms.main_cause import without_names
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.periods.cell import Cell
from splitbrain.experiments.results.periods.run import RunPeriod
from splitbrain.experiments.results.store.harms import NO_ROW
from splitbrain.experiments.results.store.summary import CommandRecord, Effects
from splitbrain.experiments.views.periods.commands import statements_on_commands

NOT_READY = "at the start, not ready when warm_up ended"
TIMED_OUT = "timed-out"  # the error of a request without an answer


def commands(cell: Cell, step_count: int) -> list[Statement]:
    """The outcomes of the commands that were given in the period, which so many steps began, however long they took."""
    by_run = list(map(_commands_in, cell.periods))
    has_other_steps = any(0 < len({command.place for command in given}) < step_count for given in by_run)
    return statements_on_commands(by_run, has_other_steps=has_other_steps)


def _commands_in(period: RunPeriod) -> list[CommandRecord]:
    effects = period.run.summary.effects or Effects()
    return [command for command in effects.commands or () if period.has_moment(command.given_ns)]


def causes(cell: Cell) -> Iterator[Statement]:
    """Why requests failed, waited or were stale, and what the cluster lacked."""
    runs = len(cell.periods)
    yield from _cause(cell, stated=[without_names(lack.outage.cause) for lack in cell.lacks])
    yield from _replies_to_stale_reads(cell)
    for outage, worst in cell.lacks:
        text = of_worst_run(cause_words.outage_text(outage), worst)
        yield Statement(text, "outage", has_column=not worst.is_rare if worst else lacks_leader(outage))
    starting = sum(bool(period.run.impact.start_harms) and _is_first(period) for period in cell.periods)
    if starting:
        yield Statement(NOT_READY + in_runs(starting, runs), "cause")


def _cause(cell: Cell, stated: Sequence[object]) -> Iterator[Statement]:
    """The HTTP status of the failed requests, and their cause unless that says no more than another phrase."""
    if cell.replied:
        reply, count, failed, worst = cell.replied
        text = f"HTTP {reply.status}" if count >= failed else f"{count:,} failed with HTTP {reply.status}"
        yield Statement(of_worst_run(text, worst), "cause", note=cause_words.reply_note(reply))
    if cell.cause is None:
        return
    cause, runs = cell.cause
    is_plain_error = cause.error == TIMED_OUT or (cause.error and cell.replied)
    if not is_plain_error and without_names(cause) not in stated:
        if not cause.has_retry and not cause.service:  # the line on the setup has the timeout of clients
            cause = replace(cause, timeout_ms=None)
        text = cause_words.cause_text(cause, cell.periods[0].run.plan)
        yield Statement(text + in_runs(runs, len(cell.periods)), "cause")


def _replies_to_stale_reads(cell: Cell) -> Iterator[Statement]:
    replies = cell.periods[0].run.facts.replies
    readers = {group for share in cell.unusual("stale") for group in share.users}
    if replies and readers:
        from splitbrain.experiments.results.harms.evidence.replies import nothing_found  # lazy: only for HTTP servers

        if reply := nothing_found(replies, readers):
            yield Statement(cause_words.only_reply_text(reply), "cause", cause_words.reply_note(reply))


def _is_first(period: RunPeriod) -> bool:
    return period.spans[0].begin_ns == period.run.facts.span.begin_ns


def of_servers(cell: Cell) -> list[Statement]:
    """The real servers that began to exit in the period, and the files that a loss of power dropped."""
    run_cells = []
    for period in cell.periods:
        impact = period.run.impact
        exits = tuple(ended for ended in impact.exits if period.has_moment(round(ended.at_ms * 1e6)))
        with_losses = sorted({loss.row for loss in impact.first_start_losses} - {NO_ROW})
        rows = [number for number in with_losses if period.has_moment(round(impact.rows[number - 1].begin_ms * 1e6))]
        run_cells.append(RunCell(Run(period.run.plan, period.run.summary), harms=(), exits=exits, rows=tuple(rows)))
    design_cell = DesignCell(tuple(run_cells))
    return [*exits_in(design_cell), *first_start_losses(design_cell)]


def exits_in(cell: DesignCell) -> list[Statement]:
    """The real servers that ended by themselves."""
    counts = [sum(ended.count for ended in run_cell.exits) for run_cell in cell.run_cells if run_cell.exits]
    texts = counts_in_words(counts, len(cell.run_cells), partial(cause_words.exits_text, cell.exits))
    return [Statement(text, "exit", note=cause_words.exits_note(cell.exits)) for text in texts]


def first_start_losses(cell: DesignCell) -> list[Statement]:
    """The files from a server's first start that a loss of power dropped, in the first run that has any.

    Its aspect is that of an exit, since both happen to servers and may harm no user.
    """
    losses_by_run = [run_cell.first_start_losses for run_cell in cell.run_cells if run_cell.first_start_losses]
    if not losses_by_run:
        return []
    losses = losses_by_run[0]
    text = f"{cause_words.first_start_text(losses)}{cell.in_runs(len(losses_by_run))} (no sync_at_start)"
    return [Statement(text, "exit", note=cause_words.first_start_note(losses))]


def late_runs(cell: Cell) -> int:
    """The runs in which the machine's lag can explain some of what users saw in the period."""
    return sum(map(_was_late, cell.periods))


def _was_late(period: RunPeriod) -> bool:
    return any(period.main_parts_of(late_time.span_ms) for late_time in period.run.impact.machine_late)
