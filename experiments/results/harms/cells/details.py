"""The statements that follow a cell's harms: on its worst run, its servers, and the harms of neighbouring rows.

Each function gives no statement if there is nothing to say.
"""

from collections.abc import Iterator
from statistics import median

from splitbrain.experiments.results.harms.cells import cause_words, words
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.medians import (
    median_count,
    median_harm,
    median_ongoing,
)
from splitbrain.experiments.results.harms.cells.run_cell import RunCell
from splitbrain.experiments.results.harms.cells.stated import (
    WORST_EXCESS_MS,
    worst_failures,
    worst_losses,
    worst_outage,
)
from splitbrain.experiments.results.harms.cells.statement import Statement


def failed_by_lag(cell: DesignCell) -> list[Statement]:
    """The failures that the machine's lag can explain. The line below the table says when it was late."""
    counts = [sum(late_time.failed for late_time in run_cell.machine_late) for run_cell in cell.run_cells]
    harmed = [count for count in counts if count]
    if not harmed:
        return []
    text = f"{median_count(harmed):,} failed{cell.in_runs(len(harmed))}, cause unknown"
    return [Statement(text, "unknown", caption=text)]


def rare_outage(cell: DesignCell) -> list[Statement]:
    """`no answers for everyone for 2 s in 1 of 5 runs`, if a few runs harm users whom the cell's outage spares."""
    outage = cell.on("outage")
    if outage is None:
        return []
    # Like the worst run's excess over the median, a short one is not worth a statement.
    harms = [harm for harm in outage.rare_clauses if (harm.length_ms or 0) >= WORST_EXCESS_MS]
    if not harms:
        return []
    text = cell.wording(outage.example.run_cell).further_outage(median_harm(harms))
    return [Statement(text + cell.in_runs(len(harms)), "cause")]


def outage_of_worst_run(cell: DesignCell) -> list[Statement]:
    """`9 s without answers in the worst run`, if that is far longer than the median."""
    outage = cell.on("outage")
    worst = worst_outage(outage) if outage else None
    if worst is None:
        return []
    text = f"{words.length_text(worst.length_ms or 0)} without answers in the worst run"
    return [Statement(f"{text}, to the end" if worst.lasts_to_end else text, "cause", has_column=True)]


def failures_of_worst_run(cell: DesignCell) -> list[Statement]:
    """`900 failed in the worst run`, if that is far more than the median."""
    failures = cell.on("failed")
    most_failed = worst_failures(failures) if failures else None
    if most_failed is None:
        return []
    return [Statement(f"{most_failed:,} failed in the worst run", "cause", has_column=True)]


def losses_of_worst_run(cell: DesignCell) -> Iterator[Statement]:
    """`64 records lost in the worst run`, for each loss or doubling of which that has far more than the median."""
    for worst in worst_losses(cell.with_own_phrase):
        text = f"{cell.wording(worst.run_cell).single(worst.harm)} in the worst run"
        yield Statement(text, "cause", has_column=True)


def replies(cell: DesignCell) -> list[Statement]:
    """What HTTP servers replied to the harmed requests of each topic, without repetitions."""
    statements = []
    for topic_harms in cell.topics:
        harm = topic_harms.harm
        is_rare = harm.kind == "failed" and not harm.replied  # most runs got another status
        # The failures of an outage are in the topic `failed` too, which states their reply.
        if harm.reply and topic_harms.topic != "outage" and not is_rare:
            text = cause_words.reply_text(harm, harm.reply)
            statements.append(Statement(text, "cause", note=cause_words.reply_note(harm.reply)))
    return list(dict.fromkeys(statements))


def exits(cell: DesignCell) -> list[Statement]:
    """The real servers that ended by themselves."""
    run_cells = [run_cell for run_cell in cell.run_cells if run_cell.exits]
    if not run_cells:
        return []
    count = median_count(sum(ended.count for ended in run_cell.exits) for run_cell in run_cells)
    text = cause_words.exits_text(cell.exits, count) + cell.in_runs(len(run_cells))
    return [Statement(text, "exit", note=cause_words.exits_note(cell.exits), caption=text)]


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


def prolonged(cell: DesignCell) -> list[Statement]:
    """How long the cell's outage went on under later faults. Without that, a short fault would seem to cause it all."""
    lengths_ms = [length_ms for length_ms in map(_prolonged_ms, cell.run_cells) if length_ms]
    if not lengths_ms:
        return []
    text = f"{words.length_text(median(lengths_ms))} of the outage under later faults only"
    return [Statement(text + cell.in_runs(len(lengths_ms)), "cause")]


def _prolonged_ms(run_cell: RunCell) -> float:
    """The time in other rows for which the cell's own outage went on after its fault was healed."""
    length_ms = 0.0
    for harm in run_cell.impact.ongoing:
        if harm.topic == "outage" and harm.from_rows == run_cell.rows and harm.row not in run_cell.rows:
            length_ms += harm.prolonged_ms
    return length_ms


def ongoing(cell: DesignCell) -> list[Statement]:
    """The harms that go on from earlier rows: `earlier outage goes on for 2 s`."""
    run_cells = [run_cell for run_cell in cell.run_cells if run_cell.ongoing]
    if not run_cells:
        return []
    wording = cell.wording(run_cells[0])
    texts = [wording.ongoing(harms) + cell.in_runs(runs) for runs, harms in median_ongoing(run_cells).items()]
    return [Statement(", and ".join(texts), "ongoing", caption=f"earlier harm goes on{cell.in_runs(len(run_cells))}")]
