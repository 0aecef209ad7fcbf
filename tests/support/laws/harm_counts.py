"""The law Counted: each failed, refused or stale request after the warm-up is in exactly one cell."""

import re
from collections import Counter
from math import inf

from support.laws.harm_files import NEW_PHASE_S

from splitbrain.experiments.results.store.harms import DELIVERY

SLOTS = ("failed", "refused", "stale")
WORDS = {"failed": r"\bfail(s|ed)?\b", "refused": r"\brefused\b", "stale": r"\bstale\b"}
HARMED = "SELECT slot, due_ms, ended_ms FROM requests WHERE slot IS NOT NULL AND due_ms >= $begin_ms"
ANSWERED = """SELECT count(*) FROM requests WHERE list_contains($users, users) AND answered AND NOT is_refused
              AND due_ms > $begin_ms + 1e-6 AND ended_ms < $end_ms - 1e-6"""


def harmed_requests(run):
    return run.history.rows(HARMED, begin_ms=run.history.begin_ms)


def is_of_deliveries(harm):
    """No client sends these, so the history lacks them."""
    return any(group.function == DELIVERY for group in harm.users)


def by_slot(entries):
    return +Counter({slot: sum(entry.count for entry in entries if entry.slot == slot) for slot in SLOTS})


def answers_within(history, users, spans_ms):
    """How many requests of some users began and got their answer in the same span."""
    names = list(map(" ".join, users))
    return sum(history.rows(ANSWERED, users=names, begin_ms=begin, end_ms=end)[0][0] for begin, end in spans_ms)


def miscounted(run):
    """Yields the problems with the counts in a run's data."""
    harms = [harm for harm in run.harms if not is_of_deliveries(harm)]
    expected = Counter(slot for slot, *_ in harmed_requests(run))
    if (found := by_slot([*harms, *run.impact.as_usual])) != expected:
        yield f"the harms have {dict(found)}, and the history {dict(expected)}"
    usual = {slot for slot, due_ms, _ in harmed_requests(run.calm or run) if run.calm or due_ms < run.disturbed_ms}
    if unusual := set(by_slot(run.impact.as_usual)) - usual:
        yield f"{unusual} as usual, though there is none without a fault"
    for harm in harms:
        if harm.is_total and (answers := answers_within(run.history, harm.users, harm.spans_ms)):
            yield f"{answers} answers in the total outage {harm.spans_ms}"


def slot_of(phrase):
    """Of what a phrase counts, if of requests. A reason follows a colon."""
    return next((slot for slot, words in WORDS.items() if re.search(words, phrase.split(":")[0])), None)


def printed_count(phrase):
    """`2 writes fail` has 2, and `no answers in eu for 10 s (217 failed)` has 217."""
    count = re.search(r"\(([\d,]+)[ )]", phrase) or re.match(r"([\d,]+) ", phrase)
    return int(count[1].replace(",", "")) if count else 0


def phrases_of(cell):
    return [statement.text for statement in cell.statements if statement.aspect in SLOTS and slot_of(statement.text)]


def printed_counts(cells):
    phrases = [phrase for cell in cells for phrase in phrases_of(cell)]
    return Counter({slot: sum(printed_count(text) for text in phrases if slot_of(text) == slot) for slot in SLOTS})


def requests_of_row(run, row):
    """The harmed requests that must be in a row, and those that may.

    One that is open at a step can go to either row. It can also go to any row that began before it, but only if the
    row of its time says that a harm goes on, or after the heal of an earlier step.
    """
    fewest, most = Counter(), Counter()
    going_on = {begin_of(run, other) for other in run.table().rows if "earlier" in other.cells[0].text}
    steps_ms = [-inf, *(begin_ms for begin_ms, _ in run.history.faults_ms)]
    steps_ms += [NEW_PHASE_S * 1e3] * ("phases" in repr(run.file["workload"]))
    for slot, due_ms, ended_ms in harmed_requests(run):
        current_ms = max(at_ms for at_ms in steps_ms if at_ms <= due_ms)
        met = {current_ms, *(at_ms for at_ms in steps_ms if due_ms < at_ms <= ended_ms)}
        has_heal = any(begin < current_ms < end <= ended_ms for begin, end in run.history.faults_ms)
        if has_heal or met & going_on:
            met |= {at_ms for at_ms in steps_ms if at_ms < current_ms}
        fewest[slot] += met == {begin_of(run, row)}
        most[slot] += begin_of(run, row) in met
    return fewest, most


def begin_of(run, row):
    """In ms; infinite for a step that was never injected."""
    return min((run.impact.rows[number - 1].begin_ms for number in row.cells[0].design_cell.typical.rows), default=inf)


def misprinted(run):
    """Yields the problems with the counts in the cells of a run's table."""
    table, impact = run.table(), run.impact
    failures = table.rows
    others = [row.cells[0] for row in table.all_rows if row not in failures]
    deliveries = by_slot(list(filter(is_of_deliveries, run.harms)))
    total = Counter(slot for slot, *_ in harmed_requests(run)) + deliveries
    for row in failures:
        if run.calm:
            fewest = most = total - by_slot(impact.start_harms)
        else:
            fewest, most = requests_of_row(run, row)
            most += deliveries
        numbers = row.cells[0].design_cell.typical.rows
        as_usual = by_slot([entry for entry in impact.as_usual if run.calm or entry.row in numbers])
        yield from (
            f"`{row.title}: {row.cells[0].text}` {problem}"
            for problem in _of_cell(row.cells[0], fewest, most, as_usual)
        )
    if run.calm:
        run, cells = run.calm, others
        total = Counter(slot for slot, *_ in harmed_requests(run)) + by_slot(list(filter(is_of_deliveries, run.harms)))
    else:
        cells = [*others, *(row.cells[0] for row in failures)]
    printed = printed_counts(cells) + by_slot(run.impact.as_usual)
    slots = {slot_of(phrase) for cell in cells for phrase in phrases_of(cell)}
    if slots != set(total) or any(printed[slot] != total[slot] for slot in ("failed", "refused")):
        yield f"{[cell.text for cell in cells]} and {run.impact.as_usual} don't add up to {dict(total)}"


def _of_cell(cell, fewest, most, as_usual):
    slots, printed = list(map(slot_of, phrases_of(cell))), printed_counts([cell]) + as_usual
    if slots != [slot for slot in SLOTS if slot in slots]:
        yield "does not have each kind once, in order"
    if "no harm" in cell.text and +fewest:
        yield f"hides {dict(+fewest)}"
    for slot in ("failed", "refused"):
        if not fewest[slot] <= printed[slot] <= most[slot]:
            yield f"and the usual count {printed[slot]} {slot}, of {fewest[slot]} to {most[slot]}"
    if not (fewest["stale"] > as_usual["stale"]) <= ("stale" in slots) <= (most["stale"] > as_usual["stale"]):
        yield f"stands for {fewest['stale']} to {most['stale']} stale reads"
