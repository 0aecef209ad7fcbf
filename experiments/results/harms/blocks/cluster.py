"""The columns for what happened to the data and the cluster: losses, doubles, failed checks, and the leader."""

from collections.abc import Hashable, Iterator, Sequence

from splitbrain.experiments.measure.over_seeds import bounded
from splitbrain.experiments.results.harms.blocks.block import (
    BLANK,
    ZERO,
    Column,
    Entry,
    Group,
    count_entry,
    results_group,
    single_column,
)
from splitbrain.experiments.results.harms.blocks.cell import AS_USUAL, UNKNOWN, Cell
from splitbrain.experiments.results.harms.cells.design_cell import Result
from splitbrain.experiments.results.harms.cells.medians import MedianOutage, Shown
from splitbrain.experiments.results.harms.cells.run_cell import identity
from splitbrain.experiments.results.harms.cells.statements import lacks_leader
from splitbrain.experiments.results.harms.cells.words import length_text
from splitbrain.experiments.results.harms.table.harm_table import checks_losses, counts_lost_records, hides_losses
from splitbrain.experiments.results.store.harms import Harm, Kind

NOT_CHECKED = Entry("not checked", style="unsure")
NONE_FOUND = Entry("none found")  # later writes may hide a loss


def loss_groups(cells: Sequence[Cell], all_cells: Sequence[Cell]) -> Iterator[Group]:
    """A group for each kind of loss or doubling, such as `writes lost`.

    Args:
        all_cells: of all failures. What one of them loses has a column under each, where a 0 is worth reading.
    """
    for example in _examples(all_cells, "lost", "doubled"):
        entries = []
        for cell in cells:
            if shown := _like(example, cell.result):
                count = count_entry(shown.harm.count, is_bound=shown.harm.is_lower_bound)
                entries.append(cell.of_runs(count._replace(style="bad"), shown.runs))
            else:
                entries.append(_without_loss(example, cell))
        title = f"{example.item}s {'overwritten' if example.is_overwritten else example.kind}"
        yield single_column(title, title, entries)


def lost_later_groups(cells: Sequence[Cell]) -> Iterator[Group]:
    """A group for each kind of item that some design acknowledged under this step, and lost later."""
    losses_by_design = [cell.result.lost_later if cell.result else {} for cell in cells]
    examples = {item: lost.harm for losses in losses_by_design for item, lost in losses.items()}
    for item, example in examples.items():
        entries = []
        for cell, losses in zip(cells, losses_by_design, strict=True):
            if lost := losses.get(item):
                count = count_entry(lost.harm.count, is_bound=lost.harm.is_lower_bound)
                entries.append(cell.of_runs(count._replace(style="bad"), lost.runs))
            else:
                entries.append(_without_lost_later(example, cell))
        yield single_column(f"{item}s lost later", f"{item}s acknowledged here, and lost later", entries)


def _without_lost_later(example: Harm, cell: Cell) -> Entry:
    """It is 0 only if the design's runs show all their losses, and when each was acknowledged."""
    if cell.result is None or cell.shows_nothing:
        return BLANK
    impacts = [seed.impact for seed in cell.result.seeds]
    if any(identity(harm) == identity(example) for impact in impacts for harm in impact.usual_harms):
        return AS_USUAL
    harms = (harm for impact in impacts for harm in impact.harms)
    losses = [harm for harm in harms if harm.kind == "lost" and harm.item == example.item and not harm.is_overwritten]
    if any(loss.is_unknown or sum(items for _, items in loss.acknowledged_by_row) < loss.count for loss in losses):
        return UNKNOWN
    if any(loss.is_lower_bound for loss in losses):
        return NONE_FOUND
    return _without_loss(example, cell)


def _examples(cells: Sequence[Cell], *kinds: Kind) -> list[Harm]:
    """One harm for each topic of these kinds that some design is known to have."""
    examples: dict[Hashable, Harm] = {}
    for cell in cells:
        for shown in cell.result.with_own_phrase if cell.result else ():
            harm = shown.harm
            if harm.kind in kinds and not harm.is_unknown and not harm.lacking:
                examples.setdefault(identity(harm), harm)
    return list(examples.values())


def _like(example: Harm, result: Result | None) -> Shown | None:
    topics = result.shown if result else ()
    return next((shown for shown in topics if identity(shown.harm) == identity(example)), None)


def _without_loss(example: Harm, cell: Cell) -> Entry:
    """The entry of a design whose cell has no such loss or doubling. It is 0 only if its runs show that."""
    result = cell.result
    if result is None or cell.shows_nothing:
        return BLANK
    if any(shown.harm.is_unknown and shown.topic == example.kind for shown in result.shown):
        return UNKNOWN
    if _like(example, cell.usual):
        return AS_USUAL
    if example.kind == "doubled":
        return ZERO
    if not checks_losses(result.runs):
        return NOT_CHECKED
    if example.item == "record" and not all(map(counts_lost_records, result.runs)):
        return NOT_CHECKED
    return NONE_FOUND if any(map(hides_losses, result.runs)) else ZERO


def check_groups(cells: Sequence[Cell]) -> Iterator[Group]:
    """A column for each check that some design fails."""
    columns = []
    for example in _examples(cells, "check"):
        columns.append(Column(example.check, tuple(_check_entry(example, cell) for cell in cells)))
    if columns:
        yield results_group("check", columns)


def _check_entry(example: Harm, cell: Cell) -> Entry:
    """Its number is the share of the runs that fail the check."""
    if cell.result is None or cell.shows_nothing:
        return BLANK
    seeds = cell.result.seeds
    if shown := _like(example, cell.result):
        text = "fails, as expected" if shown.harm.is_expected else "fails"
        return cell.of_runs(Entry(text, len(shown.by_run) / len(seeds), "bad"), shown.runs)
    verdicts = [seed.summary.verdicts.get(example.check) for seed in seeds]
    results = {verdict.valid if verdict else None for verdict in verdicts}
    if False in results:  # the cell has only what this failure added
        return Entry("fails, as usual", style="bad")
    if None in results:
        return NOT_CHECKED
    return Entry("passes", 0) if results == {True} else UNKNOWN


def leader_groups(cells: Sequence[Cell]) -> Iterator[Group]:
    """For each service that lacked a leader, how long that took."""
    outages_by_design = []
    for cell in cells:
        of_cluster = cell.result.outages if cell.result else ()
        outages_by_design.append({outage.service: outage for outage in of_cluster if lacks_leader(outage)})
    for service in dict.fromkeys(service for outages in outages_by_design for service in outages):
        entries = []
        for cell, outages in zip(cells, outages_by_design, strict=True):
            outage = outages.get(service)
            entries.append(cell.of_runs(_leader_entry(outage), outage.runs) if outage else BLANK)
        yield single_column("leader", f"leader of {service}" if service else "leader", entries)


def _leader_entry(outage: MedianOutage) -> Entry:
    length = bounded(length_text(outage.length_ms), is_bound=outage.lasts_to_end)
    return Entry(f"new after {length}" if outage.is_failover else f"none for {length}", outage.length_ms)
