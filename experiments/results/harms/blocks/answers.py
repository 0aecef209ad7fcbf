"""The columns for requests that were answered, but worse than usual: less throughput, slow answers and stale reads.

Clients in a *closed loop* wait for each answer before they send again, so slowness lowers their throughput.
Each `..._groups` function takes a cell for each design, and yields no group if no design has that harm.
"""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.measure.metric_titles import short_value
from splitbrain.experiments.measure.over_seeds import bounded
from splitbrain.experiments.results.harms.blocks import by_users
from splitbrain.experiments.results.harms.blocks.block import BLANK, ZERO, Entry, Group, Remark, single_column
from splitbrain.experiments.results.harms.blocks.by_users import Clauses
from splitbrain.experiments.results.harms.blocks.cell import AS_USUAL, BlockCell
from splitbrain.experiments.results.harms.cells.stated import is_about_throughput, is_stated_as_count, stated_median_ms
from splitbrain.experiments.results.harms.cells.words import latency_text, rate_text
from splitbrain.experiments.results.store.harms import DELIVERY, Harm
from splitbrain.experiments.text.plurals import counted

STALE_READS = "stale"


def throughput_groups(cells: Sequence[BlockCell]) -> Iterator[Group]:
    """The rate to which a closed loop fell.

    The wide form reads `40/s for 6 s`, and has a remark only if that leaves out some users or a further clause.
    The narrow form reads `40/s`, and always has a remark.
    """
    designs = [slow_clauses(cell, of_throughput=True) for cell in cells]
    if not any(design.harms for design in designs):
        return
    narrow_entries = []
    narrow_remarks = []
    wide_entries = []
    wide_remarks = []
    for index, design in enumerate(designs):
        if not design.harms:
            narrow_entries.append(_not_slower(design))
            wide_entries.append(_not_slower(design))
            continue
        first = design.harms[0]
        rate = rate_entry(first.throughput_ops_s)
        narrow_entries.append(design.of_runs(rate))
        wide_entries.append(design.of_runs(rate.followed_by(design.wording.time(first))))
        remark = Remark(index, design.wording.clauses(design.harms) + design.in_runs, line="throughput")
        narrow_remarks.append(remark)
        is_of_some_users = any(design.wording.whom(first))
        if len(design.harms) > 1 or is_of_some_users:
            wide_remarks.append(remark)
    narrow = single_column("lowest_throughput", "lowest throughput", narrow_entries)
    wide = single_column(narrow.name, narrow.title, wide_entries)
    yield wide._replace(remarks=tuple(wide_remarks), narrower=narrow._replace(remarks=tuple(narrow_remarks)))


def rate_entry(rate_ops_s: float | None) -> Entry:
    return Entry(rate_text(rate_ops_s), rate_ops_s or 0)


def slow_clauses(cell: BlockCell, *, of_throughput: bool = False) -> Clauses:
    """A cell's clauses on slowness are either about the throughput of a closed loop, or about single answers."""
    slow = cell.on("slow")
    clauses = slow.clauses if slow else ()
    return Clauses(cell, "slow", [harm for harm in clauses if is_about_throughput(harm) == of_throughput])


def _not_slower(design: Clauses) -> Entry:
    """The entry of a design that has no clause for this column.

    It is blank if the design's requests were harmed in another way, since they may then not have been as fast as usual.
    It is never 0, which would read as a latency or a rate.
    """
    cell = design.cell
    if cell.on("failed") or cell.on("outage") or cell.on("slow"):
        return BLANK
    entry = cell.unharmed("slow")
    return AS_USUAL if entry == ZERO else entry


def slowest_groups(cells: Sequence[BlockCell]) -> Iterator[Group]:
    """The slowest answer or delivery. One line below has who was slow, and for how long."""
    designs = [slow_clauses(cell) for cell in cells]
    entries = []
    remarks = []
    for index, design in enumerate(designs):
        slow = design.topic_harms
        if slow is None:
            entries.append(_not_slower(design))
            continue
        slowest = bounded(latency_text(slow.longest_wait_ms), is_bound=_has_waited_out_outage(design.cell))
        entries.append(design.of_runs(Entry(slowest, slow.longest_wait_ms)))
        text = design.wording.clauses(design.harms)
        if median_ms := stated_median_ms(slow):
            text += f", median {latency_text(median_ms)}"
        remarks.append(Remark(index, text + design.in_runs, line="slow requests"))
    functions = {group.function for design in designs for harm in design.harms for group in harm.users}
    if functions:
        yield single_column("slowest", _slowest_title(functions), entries)._replace(remarks=tuple(remarks))


def _has_waited_out_outage(cell: BlockCell) -> bool:
    """Whether some requests waited for the end of an outage.

    They count for the outage and not as slow, so the slowest of the slow ones is only a lower bound.
    """
    outage = cell.on("outage")
    return outage is not None and any(harm.waited or harm.kind == "slow" for harm in outage.clauses)


def _slowest_title(functions: set[str]) -> str:
    if functions == {DELIVERY}:
        return "slowest delivery"
    return "slowest" if DELIVERY in functions else "slowest answer"


def stale_groups(cells: Sequence[BlockCell]) -> Iterator[Group]:
    """The share of stale reads, and how long they lasted."""
    designs = []
    for cell in cells:
        stale = cell.on("stale")
        designs.append(Clauses(cell, "stale", stale.clauses if stale else ()))
    read_functions = {group.function for design in designs for harm in design.harms for group in harm.users}
    if read_functions:
        readers = {group for cell in cells for group in cell.users if group.function in read_functions}
        yield by_users.with_columns(Group(STALE_READS, "stale reads", columns=()), designs, readers, _stale_entry)


def _stale_entry(harm: Harm) -> Entry:
    if is_stated_as_count(harm):
        return Entry(counted(harm.count, "read"), harm.count)
    return Entry(short_value("availability", harm.share or 0), harm.share)
