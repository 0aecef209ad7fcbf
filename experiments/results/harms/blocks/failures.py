"""The columns for requests that got no answer: those that failed or were refused, and the time without answers."""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.measure.over_seeds import bounded
from splitbrain.experiments.results.harms.blocks import by_users
from splitbrain.experiments.results.harms.blocks.block import Entry, Group, Remark, count_entry, single_column
from splitbrain.experiments.results.harms.blocks.by_users import Clauses
from splitbrain.experiments.results.harms.blocks.cell import BlockCell
from splitbrain.experiments.results.harms.cells.phrases import deliveries_of, requests_of_clients
from splitbrain.experiments.results.harms.cells.stated import states_longest_burst
from splitbrain.experiments.results.harms.cells.statements import outage_clauses, topic_text
from splitbrain.experiments.results.harms.cells.words import FEW, length_text
from splitbrain.experiments.results.store.harms import Harm

FAILED = "failed_requests"  # the group's name; `failed` is taken by a metric with another meaning
NO_ANSWERS = "no_answers"


def failed_groups(cells: Sequence[BlockCell]) -> Iterator[Group]:
    """The count of failed requests, and that of failed deliveries if there are any.

    Beside an outage the count stands even if it is 0, which tells that all requests waited for the outage's end.
    """
    if not any(cell.on("failed") or cell.on("outage") for cell in cells):
        return
    requests, deliveries = zip(*map(_requests_and_deliveries, cells), strict=True)
    has_deliveries = any(entry.number for entry in deliveries)
    failed = single_column(FAILED, "failed requests" if has_deliveries else "failed", requests)
    yield failed._replace(remarks=tuple(_failure_remarks(cells)))
    if has_deliveries:
        yield single_column("failed_deliveries", "failed deliveries", deliveries)


def _requests_and_deliveries(cell: BlockCell) -> tuple[Entry, Entry]:
    """A design's entries for its failed requests and for its failed deliveries."""
    failures = cell.on("failed")
    if failures is None:
        return cell.unharmed("failed"), cell.unharmed("failed")
    requests, deliveries = requests_of_clients(failures), deliveries_of(failures)
    # All three counts are medians over the seeds, so the two parts need not add up to the total. If one part is 0,
    # the other shows the total, which is the number that the cell states.
    if not deliveries:
        return cell.of_runs(count_entry(failures.total), failures.runs), count_entry(0)
    if not requests:
        return count_entry(0), cell.of_runs(count_entry(failures.total), failures.runs)
    return cell.of_runs(count_entry(requests), failures.runs), cell.of_runs(count_entry(deliveries), failures.runs)


def _failure_remarks(cells: Sequence[BlockCell]) -> Iterator[Remark]:
    """Remarks on whose requests failed, and when.

    A design gets none if its outage accounts for the failures, or if they are few and not those of particular users.
    """
    for index, cell in enumerate(cells):
        failures = cell.on("failed")
        if cell.design_cell is None or failures is None or cell.design_cell.absorbed_failures:
            continue
        wording = cell.wording(failures)
        if failures.total >= FEW or any(wording.whom(failures.harm)):
            yield Remark(index, wording.clauses(failures.clauses, names_everyone=True) + cell.in_runs(failures.runs))


def refused_groups(cells: Sequence[BlockCell]) -> Iterator[Group]:
    """The count of refusals. A remark has their share and their reason."""
    entries = []
    remarks = []
    for index, cell in enumerate(cells):
        refusals = cell.on("refused")
        if cell.design_cell and refusals:
            entries.append(cell.of_runs(count_entry(refusals.total), refusals.runs))
            remarks.append(Remark(index, topic_text(cell.design_cell, refusals)))
        else:
            entries.append(cell.unharmed("refused"))
    if remarks:
        yield single_column("refused", "refused", entries)._replace(remarks=tuple(remarks))


def outage_groups(cells: Sequence[BlockCell]) -> Iterator[Group]:
    """The time without answers."""
    designs = [_outage_clauses(cell) for cell in cells]
    if any(design.harms for design in designs):
        everyone = {group for cell in cells for group in cell.users}
        group = Group(NO_ANSWERS, "no answers", columns=(), remarks=tuple(_outage_remarks(designs)))
        yield by_users.with_columns(group, designs, everyone, length_entry)


def _outage_clauses(cell: BlockCell) -> Clauses:
    outage = cell.on("outage")
    return Clauses(cell, "outage", outage_clauses(cell.design_cell, outage) if cell.design_cell and outage else ())


def length_entry(outage: Harm) -> Entry:
    """The length is a lower bound if the run ended first."""
    return Entry(bounded(length_text(outage.length_ms or 0), is_bound=outage.lasts_to_end), outage.length_ms)


def _outage_remarks(designs: Sequence[Clauses]) -> Iterator[Remark]:
    """What a length does not say: that an outage never ended, began after the heal, or came in bursts."""
    for index, design in enumerate(designs):
        for harm in design.harms:
            whose = ""
            if len(design.harms) > 1:  # the remark must say which of the outages it means
                whose = f" {design.wording.whom(harm).as_receivers or 'for everyone'}"
            if harm.lasts_to_end:
                yield Remark(index, f"no answers{whose} to the end")
            if design.wording.came_after_heal(harm):
                yield Remark(index, f"no answers{whose} only after the heal")
            if states_longest_burst(harm):
                yield Remark(index, length_text(harm.longest_burst_ms) + whose, line="longest burst without answers")
