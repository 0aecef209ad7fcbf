"""What a cell covers of one run, sorted into topics.

A *topic* is what one phrase of the cell is about, such as the failed requests or the time without answers.
"""

from collections.abc import Hashable
from typing import NamedTuple

from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.harms.severity import severity, total_severity
from splitbrain.experiments.results.store.harms import Exit, FirstStartLoss, Harm, Impact, Kind, Outage, StepRow, Topic
from splitbrain.experiments.results.store.summary import CommandRecord, Effects, StepRecord, Summary


class RunCell(NamedTuple):
    """What a cell covers of one run."""

    run: Run
    harms: tuple[Harm, ...]
    outages: tuple[Outage, ...] = ()  # what the cluster lacked, such as a leader
    exits: tuple[Exit, ...] = ()
    untested: tuple[StepRecord, ...] = ()
    rows: tuple[int, ...] = ()  # the numbers of the run's rows that the cell covers

    @property
    def summary(self) -> Summary:
        return self.run.summary

    @property
    def impact(self) -> Impact:
        return self.run.impact

    @property
    def step_rows(self) -> list[StepRow]:
        return [self.impact.rows[number - 1] for number in self.rows]  # rows are numbered from 1

    @property
    def step_count(self) -> int:
        """How many steps of the run's fault schedule the cell covers."""
        return sum(len(row.steps) for row in self.step_rows)

    @property
    def first_start_losses(self) -> list[FirstStartLoss]:
        return [loss for loss in self.impact.first_start_losses if loss.row in self.rows]

    @property
    def commands(self) -> list[CommandRecord]:
        """The operator's commands that the steps of the cell gave."""
        commands = (self.summary.effects or Effects()).commands
        if not commands:
            return []
        row_by_label: dict[str, int] = {}
        for number, row in enumerate(self.impact.rows, 1):
            row_by_label |= {label: number for step in row.steps for label in step.labels}
        row_by_place: dict[str, int | None] = {}
        covered = []
        for command in commands:
            # A row lists only the first faults of a step that repeats. A later one takes the row of the one before.
            row_by_place[command.place] = row_by_label.get(command.label, row_by_place.get(command.place))
            if row_by_place[command.place] in self.rows:
                covered.append(command)
        return covered

    def of_kinds(self, *kinds: Kind) -> list[Harm]:
        return [harm for harm in self.harms if harm.kind in kinds and not harm.is_unknown]

    @property
    def severity(self) -> float:
        return total_severity(self.harms)

    @property
    def outage_ms(self) -> float:
        """Of the cluster's longest outage."""
        return max((outage.length_ms for outage in self.outages), default=0)


class RunTopic(NamedTuple):
    """The harms of one topic in one run. A total outage with failures has two topics: its time, and its count."""

    topic: Topic
    harms: tuple[Harm, ...]  # the worst first
    run_cell: RunCell

    @property
    def harm(self) -> Harm:
        return self.harms[0]

    @property
    def total(self) -> int:
        return sum(harm.count for harm in self.harms)


def identity(harm: Harm) -> Hashable:
    """What the harms of one phrase have in common. Each check, and each sort of lost item, has its own phrase."""
    return harm.slot, harm.check, harm.item, bool(harm.lacking), harm.is_overwritten, harm.is_unknown


def topics_of(run_cell: RunCell) -> dict[Hashable, RunTopic]:
    """The topics of a run, each by a key that the same topic has in other runs."""
    harms_by_topic: dict[tuple[Topic, Hashable], list[Harm]] = {}
    for harm in sorted(run_cell.harms, key=lambda harm: (-severity(harm), -harm.count)):
        if harm.is_total:
            harms_by_topic.setdefault(("outage", None), []).append(harm)
        is_only_outage = harm.is_total and harm.kind == "slow"  # its requests all got an answer in the end
        if not is_only_outage:
            harms_by_topic.setdefault((harm.slot, identity(harm)), []).append(harm)
    return {key: RunTopic(key[0], tuple(harms), run_cell) for key, harms in harms_by_topic.items()}
