"""The law Counted: each failed, refused or stale request after the warm-up is in exactly one cell."""

import re
from collections import Counter

from splitbrain.experiments.measure.users.constants import DELIVERY

SLOTS = ("failed", "refused", "stale")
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
        yield f"{unusual} as without faults, though there is none without a fault"
    for harm in harms:
        if harm.is_total and (answers := answers_within(run.history, harm.users, harm.spans_ms)):
            yield f"{answers} answers in the total outage {harm.spans_ms}"


def printed_count(phrase):
    """`2 writes fail` has 2, and `no answers in eu for 10 s (217 failed)` has 217."""
    count = re.search(r"\(([\d,]+)[ )]", phrase) or re.match(r"([\d,]+) ", phrase)
    return int(count[1].replace(",", "")) if count else 0


def _counted_in(phrase):
    """The failed or refused requests of a phrase of a period: `(14 + 21 failed, 3 waited)`, `(62)`, `4 failed`."""
    counts = re.search(r"\(([\d,]+(?: \+ [\d,]+)*)(?: failed|\))", phrase) or re.match(r"([\d,]+) ", phrase)
    return sum(int(count.replace(",", "")) for count in counts[1].split(" + ")) if counts else 0


def misprinted(run):
    """The cells of any system add up to its run. Only what also happens without a fault may go uncounted."""
    table = run.table()
    cells = [row.cells[0] for row in table.rows]
    phrases = [statement.text for cell in cells for statement in cell.statements if statement.aspect == "failed"]
    printed = sum(map(_counted_in, phrases))
    deliveries = by_slot(list(filter(is_of_deliveries, run.harms)))
    unserved = [due_ms for slot, due_ms, _ in harmed_requests(run) if slot != "stale"]
    total = len(unserved) + deliveries["failed"] + deliveries["refused"]
    has_usual = any(due_ms < run.disturbed_ms for due_ms in unserved) and bool(run.calm or run.history.faults_ms)
    has_usual |= any(slot != "stale" for slot, *_ in harmed_requests(run.calm)) if run.calm else False
    if printed > total or (printed < total and not has_usual):
        yield f"{phrases} don't add up to {total}"
