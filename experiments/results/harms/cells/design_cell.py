"""The harms of a design over all its seeds, in the part of its runs that one cell of a table covers.

A *design* is a column of the table, and is run once with each seed. A `RunCell` holds what the cell covers of one run,
and a `DesignCell` holds the `RunCell` of every run. A *topic* is what one phrase of the cell is about, such as the
failed requests or the time without answers, and a `TopicHarms` holds its medians over the runs. Failed checks, and lost
or doubled writes, are *grave*: they are worse than any harm to requests, and have no time at which they began.

The functions below `DesignCell` each select one part of the runs. *Usual* harms are those that are there without any
fault, and *added* harms are the others. `outages` are what the cluster lacked, such as a leader.

  function         harms to requests              grave harms      outages                  servers that ended
  at_the_start     before the first answer        none             none                     none
  before_faults    usual                          none             only in faultless runs   not under a fault
  under_step       added, begun in that step      none             of that step             in that step
  without_step     added, but in no step          none             of no step               in no step
  under_all_steps  added                          none             all                      under a fault
  whole            added                          added            all                      under a fault
  at_the_end       none                           usual and added  none                     none
  without_faults   usual and added                usual and added  all                      all

So `before_faults` is one part of any run, while `without_faults` is for the runs of a scenario that has no faults.
"""

from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from statistics import median
from typing import TYPE_CHECKING, Literal, TypeAlias

from msgspec.structs import replace

from splitbrain.experiments.results.harms.cells.medians import (
    LostLater,
    MedianOutage,
    TopicHarms,
    median_lost_later,
    median_outage,
    median_topic,
)
from splitbrain.experiments.results.harms.cells.phrases import Wording
from splitbrain.experiments.results.harms.cells.run_cell import RunCell, RunTopic, topics_of
from splitbrain.experiments.results.harms.measure.main_cause import without_names
from splitbrain.experiments.results.harms.measure.severity import GRAVE, is_grave, severity
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.harms import NO_ROW, Exit, Harm, Impact, Kind, Outage, Topic

if TYPE_CHECKING:
    from splitbrain.experiments.results.harms.cells.matching import Match, RunRow

Aspect: TypeAlias = Kind | Literal["outage"]

# The order of the phrases in a cell.
ORDER: tuple[Topic, ...] = ("check", "lost", "doubled", "failed", "outage", "refused", "stale", "slow")
IN_OUTAGES = 0.75  # if this share of a cell's failures is in its time without answers, one phrase states both


@dataclass(frozen=True)
class DesignCell:
    """What happened to one design under one failure, or without any. It has at least one seed."""

    run_cells: tuple[RunCell, ...]
    is_usual: bool = False  # it covers a time without faults
    lacks_step: bool = False  # the row is of a step that only other designs have

    @property
    def runs(self) -> list[Run]:
        return [run_cell.run for run_cell in self.run_cells]

    @cached_property
    def typical(self) -> RunCell:
        """The run to draw or to open: the middle one by severity, or the worse of two. No number comes from it."""
        ranked = sorted(
            self.run_cells, key=lambda run_cell: (run_cell.severity, run_cell.outage_ms, len(run_cell.rows))
        )
        return ranked[len(ranked) // 2]

    @cached_property
    def topics(self) -> list[TopicHarms]:
        """An entry for each topic that any run has, in the order of the cell's phrases. Unknown harms come last."""
        runs_by_topic: dict[Hashable, list[RunTopic]] = {}
        for run_cell in self.run_cells:
            for topic_key, in_run in topics_of(run_cell).items():
                runs_by_topic.setdefault(topic_key, []).append(in_run)
        topics = [median_topic(by_run, len(self.run_cells)) for by_run in runs_by_topic.values()]
        return sorted(topics, key=lambda topic_harms: (topic_harms.harm.is_unknown, ORDER.index(topic_harms.topic)))

    def is_common(self, topic_harms: TopicHarms) -> bool:
        """Whether at least half of the runs have one of the cell's topics."""
        return 2 * len(topic_harms.by_run) >= len(self.run_cells)

    @property
    def example_harms(self) -> list[Harm]:
        """For the JSON: harms as runs stored them, from the run that releases chose for each topic."""
        harms: list[Harm] = []
        for topic_harms in self.topics:
            middle = len(topic_harms.by_run) // 2
            if topic_harms.topic == "outage" and len(topic_harms.by_run) < len(self.run_cells):
                harms += sorted(topic_harms.by_run, key=lambda in_run: in_run.harm.length_ms or 0)[middle].harms
            elif topic_harms.topic not in GRAVE and (of_typical_run := topic_harms.in_run(self.typical)):
                harms += of_typical_run.harms
            else:
                harms += sorted(topic_harms.by_run, key=lambda in_run: in_run.total)[middle].harms
        return harms

    @cached_property
    def absorbed_failures(self) -> TopicHarms | None:
        """The cell's failures, if most of them are in its time without answers, whose phrase then counts them.

        Absorbed:      `no answers for 2 s (74 failed)`
        Not absorbed:  `8% fail for 9 s (74 failed); no answers for 2 s`
        """
        outage = self.on("outage")
        failures = self.on("failed")
        if outage is None or failures is None:
            return None
        shares = []
        for failures_in_run in failures.by_run:
            outage_in_run = outage.in_run(failures_in_run.run_cell)
            if outage_in_run is None:  # the count would be of runs that the phrase is not about
                return None
            shares.append(_share_in_outage(failures_in_run, outage_in_run))
        return failures if median(shares) >= IN_OUTAGES else None

    @property
    def with_own_phrase(self) -> list[TopicHarms]:
        """The cell's topics in order, without those that another phrase covers."""
        topics = list(self.topics)
        if self.absorbed_failures:
            topics.remove(self.absorbed_failures)
        if records := self._repeated_records:
            topics.remove(records)
        return topics

    @property
    def _repeated_records(self) -> TopicHarms | None:
        """The lost records of a log, if every run lost just as many messages, so that they tell nothing new."""
        losses = {
            topic_harms.harm.item: topic_harms
            for topic_harms in self.topics
            if topic_harms.topic == "lost" and is_grave(topic_harms.harm)
        }
        if "record" not in losses or "message" not in losses:
            return None

        def counts_by_run(item: str) -> dict[str, int]:
            return {in_run.run_cell.summary.run: in_run.total for in_run in losses[item].by_run}

        return losses["record"] if counts_by_run("record") == counts_by_run("message") else None

    def on(self, topic: Topic) -> TopicHarms | None:
        """What the cell states on a topic; None if no run has it, or if the runs can't tell."""
        for topic_harms in self.topics:
            if topic_harms.topic == topic and not topic_harms.harm.is_unknown:
                return topic_harms
        return None

    @property
    def worst_first(self) -> list[TopicHarms]:
        """The cell's topics without the unknown ones: first the grave ones, then the others by falling severity."""
        known = (topic_harms for topic_harms in self.topics if not topic_harms.harm.is_unknown)
        return sorted(known, key=lambda topic_harms: (not is_grave(topic_harms.harm), -severity(topic_harms.harm)))

    @property
    def is_broken(self) -> bool:
        """Whether some users of the typical run fail or are slow throughout, or until the run ends."""
        return any(harm.is_throughout or harm.lasts_to_end for harm in self.typical.of_kinds("failed", "slow"))

    @property
    def exits(self) -> tuple[Exit, ...]:
        """The servers that ended by themselves in the typical run, or else in the first run that has any."""
        for run_cell in (self.typical, *self.run_cells):
            if run_cell.exits:
                return run_cell.exits
        return ()

    @property
    def is_untested(self) -> bool:
        """Whether some run did not test some step."""
        return any(run_cell.untested for run_cell in self.run_cells)

    @property
    def shows_nothing(self) -> bool:
        """Whether the design lacks the row's step, or has no harm under a step that was not tested.

        A chart of such a result would look as if the design had survived the fault.
        """
        return self.lacks_step or (self.is_untested and not self.topics)

    @property
    def gravity(self) -> tuple[float, ...]:
        """A key by which worse results sort later."""
        # A write that only some servers lack is not lost, so it does not count as grave here.
        grave_count = sum(is_grave(topic_harms.harm) and not topic_harms.harm.lacking for topic_harms in self.topics)
        topic_count = len(self.topics)
        if self.exits:
            topic_count += 1
        has_undone_command = any(
            not command.is_done_in_time for run_cell in self.run_cells for command in run_cell.commands
        )
        falls_short = self.is_untested or has_undone_command
        return grave_count, self.typical.severity, topic_count, self.typical.outage_ms, falls_short

    @property
    def outages(self) -> list[MedianOutage]:
        """The cluster's outages that the cell states, such as a time without a leader.

        These are the ones that caused a shown harm, and the longest of each run. Within a run, all outages with one
        cause are joined.
        """
        causes = [topic_harms.harm.cause for topic_harms in self.topics if topic_harms.harm.cause]
        causes += [run_cell.outage.cause for run_cell in self.run_cells if run_cell.outage]
        medians = []
        for lack in dict.fromkeys(map(without_names, causes)):
            by_run = []
            for run_cell in self.run_cells:
                if with_cause := [outage for outage in run_cell.outages if without_names(outage.cause) == lack]:
                    by_run.append(_joined(with_cause))
            if by_run:
                medians.append(median_outage(by_run))
        return medians

    @cached_property
    def lost_later(self) -> dict[str, LostLater]:
        """What was acknowledged in the cell's row and lost later, by the name of its item."""
        return median_lost_later(self.run_cells)

    def wording(self, run_cell: RunCell) -> Wording:
        """What puts the harms of one of its runs into words."""
        return Wording(run_cell.impact.users, is_usual=self.is_usual, has_one_row=len(run_cell.rows) < 2)

    def in_runs(self, count: int) -> str:
        """The suffix ` in 2 of 5 runs`; empty if the count is none or all of the runs."""
        return f" in {count} of {len(self.run_cells)} runs" if 0 < count < len(self.run_cells) else ""


def _share_in_outage(failures: RunTopic, outage: RunTopic) -> float:
    """The share of a run's failures that are in its time without answers."""
    outage_users = {group for clause in outage.clauses for group in clause.users}
    in_outage = sum(harm.count for harm in failures.harms if harm.is_total and outage_users.issuperset(harm.users))
    return in_outage / failures.total if failures.total else 1


def _joined(outages: Sequence[Outage]) -> Outage:
    """One outage with the spans and the total length of several, which are in order of time."""
    joined = outages[0]
    for later in outages[1:]:
        joined = replace(
            later,
            spans_ms=joined.spans_ms + later.spans_ms,
            length_ms=joined.length_ms + later.length_ms,
            is_failover=False,
            stalled_leaders=tuple(dict.fromkeys(joined.stalled_leaders + later.stalled_leaders)),
            is_of_some_keys=joined.is_of_some_keys or later.is_of_some_keys,
        )
    return joined


def whole(runs: Sequence[Run]) -> DesignCell:
    """All harms that the faults of some runs added, in whichever step."""
    return DesignCell(tuple(_under_faults(run) for run in runs))


def under_all_steps(runs: Sequence[Run]) -> DesignCell:
    """The harms to requests that the faults added: `whole` without the grave harms."""
    run_cells = [run_cell._replace(harms=_without_grave(run_cell.harms)) for run_cell in whole(runs).run_cells]
    return DesignCell(tuple(run_cells))


def periods_of(runs: Sequence[Run]) -> list[DesignCell]:
    """All harms to requests in three results: at the start, before the faults, and under them.

    Unlike the rows of a table, these don't depend on how a schedule is written as steps.
    """
    return [at_the_start(runs), before_faults(runs), under_all_steps(runs)]


def in_row(run: Run, row: int) -> RunCell:
    """What began in one row of a run's table. Grave harms are left out, since they have no beginning.

    `row` counts from 1. NO_ROW selects what follows no step.
    """
    impact = _impact(run)
    first_fault_ms = impact.disturbed_from_ms or 0
    outages = [outage for outage in impact.outages if outage.row == row and _end_ms(outage) > first_fault_ms]
    run_cell = RunCell(
        run,
        harms=_without_grave(harm for harm in impact.harms if harm.row == row),
        sums=tuple(harm for harm in impact.sums.by_row if harm.row == row),
        outages=tuple(outages),
        exits=tuple(server_exit for server_exit in impact.exits if server_exit.row == row),
        ongoing=tuple(ongoing for ongoing in impact.ongoing if ongoing.row == row),
        as_usual=sum(usual.count for usual in impact.as_usual if usual.row == row),
    )
    if row == NO_ROW:
        return run_cell
    late_times = tuple(late_time for late_time in impact.machine_late if late_time.row == row)
    return run_cell._replace(rows=(row,), machine_late=late_times, lost_later=tuple(_acknowledged_in(impact, row)))


def _acknowledged_in(impact: Impact, row: int) -> Iterator[Harm]:
    """The part of each loss that was acknowledged in a row. It is a lower bound if some of the loss has no time."""
    for loss in impact.harms:
        counts_by_row = dict(loss.acknowledged_by_row)
        if row in counts_by_row:
            is_lower_bound = loss.is_lower_bound or sum(counts_by_row.values()) < loss.count
            yield replace(loss, count=counts_by_row[row], is_lower_bound=is_lower_bound)


def without_step(runs: Sequence[Run]) -> DesignCell:
    """A design's harms that follow no step, which only a comparison with a run without faults can find."""
    return DesignCell(tuple(in_row(run, NO_ROW) for run in runs))


def under_step(match: "Match", designs: Sequence[Sequence[Run]]) -> list[DesignCell]:
    """The result of each design under one step. `match` numbers the runs of all designs consecutively."""
    cells = []
    first_index = 0
    for runs in designs:
        run_rows = [match.get(first_index + offset) for offset in range(len(runs))]
        run_cells = [_seed_of_step(run, run_row) for run, run_row in zip(runs, run_rows, strict=True)]
        cells.append(DesignCell(tuple(run_cells), lacks_step=not any(run_rows)))
        first_index += len(runs)
    return cells


def _seed_of_step(run: Run, run_row: "RunRow | None") -> RunCell:
    """What a step did in one run. `run_row` is None if the run's schedule has no such step."""
    if run_row is None:
        return RunCell(run, harms=())
    untested = tuple(run_row.untested)
    if run_row.number == NO_ROW:  # the step was never injected
        return RunCell(run, harms=(), untested=untested)
    return in_row(run, run_row.number)._replace(untested=untested)


def at_the_start(runs: Sequence[Run]) -> DesignCell:
    """What failed after the warm-up, but before the cluster's first answer."""
    run_cells = []
    for run in runs:
        impact = _impact(run)
        run_cells.append(RunCell(run, harms=impact.start_harms, sums=impact.sums.start))
    return DesignCell(tuple(run_cells))


def at_the_end(runs: Sequence[Run]) -> DesignCell:
    """The grave harms of some runs, whether or not a fault caused them."""
    run_cells = []
    for run in runs:
        impact = _impact(run)
        grave_harms = tuple(harm for harm in impact.harms + impact.usual_harms if harm.kind in GRAVE)
        run_cells.append(RunCell(run, harms=grave_harms))
    return DesignCell(tuple(run_cells))


def before_faults(runs: Sequence[Run]) -> DesignCell:
    """What was wrong before the first fault, without the grave harms."""
    run_cells = []
    for run in runs:
        impact = _impact(run)
        has_faults = impact.disturbed_from_ms is not None
        run_cell = RunCell(
            run,
            harms=_without_grave(impact.usual_harms),
            sums=impact.sums.usual,
            outages=() if has_faults else impact.outages,
            exits=tuple(server_exit for server_exit in impact.exits if not server_exit.fault),
            machine_late=tuple(late_time for late_time in impact.machine_late if late_time.row == NO_ROW),
        )
        run_cells.append(run_cell)
    return DesignCell(tuple(run_cells), is_usual=True)


def without_faults(runs: Sequence[Run]) -> DesignCell:
    """All that is wrong in the runs of a scenario that has no faults."""
    run_cells = []
    for run_cell in whole(runs).run_cells:
        impact = run_cell.impact
        run_cells.append(
            run_cell._replace(harms=impact.usual_harms + impact.harms, sums=impact.all_sums, exits=impact.exits)
        )
    return DesignCell(tuple(run_cells), is_usual=True)


def _under_faults(run: Run) -> RunCell:
    """What the faults of one run added, in all its rows together."""
    _, summary = run
    impact = _impact(run)
    return RunCell(
        run,
        harms=impact.harms,
        sums=impact.sums.whole,
        outages=impact.outages,
        exits=tuple(server_exit for server_exit in impact.exits if server_exit.fault),
        as_usual=sum(usual.count for usual in impact.as_usual if usual.fault or not impact.rows),
        untested=summary.steps_called_untested,
        rows=tuple(range(1, len(impact.rows) + 1)),
        machine_late=impact.machine_late,
    )


def _impact(run: Run) -> Impact:
    """All that a run's summary says about its users; empty if its harms were not measured."""
    _, summary = run
    return summary.impact or Impact()


def _end_ms(outage: Outage) -> float:
    _, end_ms = outage.spans_ms[-1]
    return end_ms


def _without_grave(harms: Iterable[Harm]) -> tuple[Harm, ...]:
    return tuple(harm for harm in harms if harm.kind not in GRAVE)
