"""The columns for what happened to the data and the cluster: losses, doubles, checks, the leader.

An *item* is what can be lost or doubled, such as a write or a record. An *example* is one harm that stands for its
column: each design shows its own harm with the same `identity` there.
"""

from collections.abc import Hashable, Iterator, Sequence
from typing import NamedTuple

from splitbrain.experiments.measure.over_seeds import bounded
from splitbrain.experiments.results.harms.cells.cause_words import lacks_leader
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.loss_proof import checks_losses, counts_lost_records, hides_losses
from splitbrain.experiments.results.harms.cells.medians import TopicHarms
from splitbrain.experiments.results.harms.cells.run_cell import identity
from splitbrain.experiments.results.harms.cells.words import rare_entry
from splitbrain.experiments.results.store.harms import Harm, Kind, Outage
from splitbrain.experiments.text.amounts import ROUGH, time_text
from splitbrain.experiments.views.blocks.block import (
    BLANK,
    PASSES,
    ZERO,
    Column,
    Entry,
    Group,
    count_entry,
    results_group,
    single_column,
)
from splitbrain.experiments.views.blocks.by_users import Design

NOT_CHECKED = Entry("not checked", style="unsure")
NONE_FOUND = Entry("none found")  # later writes may hide a loss
UNKNOWN = Entry("unknown", style="unsure")
AS_USUAL = Entry("as without faults")


class BlockCell(NamedTuple):
    """The checks and losses of a design under a scenario, beside those that it has without faults."""

    design_cell: DesignCell | None  # None if it did not run there, and in a period
    usual: DesignCell | None = None  # None in the row without faults

    @property
    def shows_nothing(self) -> bool:
        """Whether its runs say nothing about this failure, so that a 0 would be made up."""
        if self.design_cell is None or self.design_cell.shows_nothing:
            return True
        is_unmeasured = any(summary.impact is None for _, summary in self.design_cell.runs)
        return is_unmeasured and not self.design_cell.topics

    def of_runs(self, entry: Entry, count: int) -> Entry:
        return entry.in_runs(count, len(self.design_cell.run_cells) if self.design_cell else 0)


def loss_groups(cells: Sequence[BlockCell]) -> Iterator[Group]:
    """A group for each kind of loss or doubling, such as `writes lost`."""
    for example in _examples(cells, "lost", "doubled"):
        entries = []
        for cell in cells:
            topic_harms = _harms_like(example, cell.design_cell)
            entries.append(_loss_entry(topic_harms) if topic_harms else _without_loss(example, cell))
        fate = "overwritten" if example.is_overwritten else example.kind
        title = f"{example.item}s {'duplicated' if fate == 'doubled' else fate}"
        yield single_column(f"{example.item}s {fate}", title, entries)


def _loss_entry(topic_harms: TopicHarms) -> Entry:
    """The median; or of a rare loss, which that would hide, the worst run: `14 at worst, in 2/5 runs`."""
    loss = topic_harms.harm
    entry = count_entry(loss.count, is_bound=loss.is_lower_bound)._replace(style="bad")
    return entry if topic_harms.seeds.is_common else entry.followed_by(rare_entry(topic_harms.seeds.worst_mark))


def _examples(cells: Sequence[BlockCell], *kinds: Kind) -> list[Harm]:
    """One harm for each topic of these kinds that some design is known to have."""
    examples: dict[Hashable, Harm] = {}
    for cell in cells:
        if cell.design_cell is None:
            continue
        for topic_harms in cell.design_cell.grave_topics:
            harm = topic_harms.harm
            if harm.kind in kinds and not harm.is_unknown and not harm.lacking:
                examples.setdefault(identity(harm), harm)
    return list(examples.values())


def _harms_like(example: Harm, design_cell: DesignCell | None) -> TopicHarms | None:
    """A cell's harms that belong in the column of the example; None if it has none."""
    topics = design_cell.topics if design_cell else ()
    return next((topic_harms for topic_harms in topics if identity(topic_harms.harm) == identity(example)), None)


def _without_loss(example: Harm, cell: BlockCell) -> Entry:
    """The entry of a design whose cell has no such loss or doubling. It is 0 only if its runs show that."""
    design_cell = cell.design_cell
    if design_cell is None or cell.shows_nothing:
        return BLANK
    if any(topic_harms.harm.is_unknown and topic_harms.topic == example.kind for topic_harms in design_cell.topics):
        return UNKNOWN
    if _harms_like(example, cell.usual):
        return AS_USUAL
    if example.kind == "doubled":
        return ZERO
    is_uncounted = example.item == "record" and not all(map(counts_lost_records, design_cell.runs))
    if is_uncounted or not checks_losses(design_cell.runs):
        return NOT_CHECKED
    return NONE_FOUND if any(map(hides_losses, design_cell.runs)) else ZERO


def check_groups(cells: Sequence[BlockCell]) -> Iterator[Group]:
    """A column for each check that some design fails."""
    columns = []
    for example in _examples(cells, "check"):
        columns.append(Column(example.check, tuple(_check_entry(example, cell) for cell in cells)))
    if columns:
        yield results_group("check", columns)


def _check_entry(example: Harm, cell: BlockCell) -> Entry:
    """Its number is the share of the runs that fail the check."""
    if cell.design_cell is None or cell.shows_nothing:
        return BLANK
    run_cells = cell.design_cell.run_cells
    if topic_harms := _harms_like(example, cell.design_cell):
        text = "fails, as expected" if topic_harms.harm.is_expected else "fails"
        return cell.of_runs(Entry(text, topic_harms.runs / len(run_cells), "bad"), topic_harms.runs)
    verdicts = [run_cell.summary.verdicts.get(example.check) for run_cell in run_cells]
    results = {verdict.valid if verdict else None for verdict in verdicts}
    if False in results:  # the cell leaves out a check that fails without this fault too
        return Entry("fails, as without faults", style="bad")
    if None in results:
        return NOT_CHECKED
    return PASSES if results == {True} else UNKNOWN


def leader_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """For each service that lacked a leader, how long that took."""
    outages_by_design = []
    for design in designs:
        outages = (outage for outage, worst in design.cell.lacks if lacks_leader(outage) and not worst)
        outages_by_design.append({outage.service: outage for outage in outages})
    for service in dict.fromkeys(service for outages in outages_by_design for service in outages):
        entries = (_leader_entry(outages[service]) if service in outages else BLANK for outages in outages_by_design)
        yield single_column("leader", f"leader of {service}" if service else "leader", entries).optional()


def _leader_entry(outage: Outage) -> Entry:
    length = bounded(time_text(outage.length_ms, ROUGH), is_bound=outage.lasts_to_end)
    return Entry(f"new after {length}" if outage.is_failover else f"none for {length}", outage.length_ms)
