"""The table of designs under scenarios, as data.

A `Survival` has a `Scenario` for each row. That has an `Outcome` for each design, and that a `Place` for each place
where the fault was injected. A `Mark` is something that went wrong there, apart from downtime.
"""

from collections.abc import Mapping, Sequence
from itertools import chain
from math import sqrt
from statistics import median
from typing import Any, Literal, NamedTuple, TypeAlias, get_args

import msgspec

from splitbrain.experiments.measure.over_seeds import OverSeeds
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.run_cell import identity
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.harms.severity import GRAVE as GRAVE_KINDS
from splitbrain.experiments.results.harms.severity import total_severity, worst_first
from splitbrain.experiments.results.store.harms import Harm, exits_by_key

Mark: TypeAlias = Literal["lost_writes", "failed_check", "not_ok", "not_recovered", "unknown", "stale_reads", "slower"]
MARKS: tuple[Mark, ...] = get_args(Mark)  # the gravest first
GRAVE = MARKS[:4]  # worse than any downtime

ALIKE = 0.8  # two downtimes are alike if the shorter is at least this share of the longer
LEAST_MS = 100  # they are also alike if they differ by less than this
DEVIATIONS = 2.5  # two places differ if their counts of harmed requests are this many standard deviations apart


def is_longer(time_ms: float, than_ms: float) -> bool:
    """Whether a downtime exceeds another by enough to mention it."""
    return ALIKE * time_ms > than_ms and time_ms - than_ms >= LEAST_MS


class Place(NamedTuple):
    """The runs of one design under one scenario at one place."""

    name: str  # empty if the scenario has no places
    downtime_ms: OverSeeds | None  # beyond the run without faults; None if no run measured the fault
    marks: tuple[Mark, ...]
    runs: tuple[Run, ...]  # one for each seed
    shown: Run  # the one to open: it has the gravest mark, or else it is the typical one
    design_cell: DesignCell  # what the scenario added

    @property
    def median_ms(self) -> float:
        return self.downtime_ms.median if self.downtime_ms else 0.0

    @property
    def gravity(self) -> tuple[float, ...]:
        """A key by which worse places sort later."""
        return (*(mark in self.marks for mark in GRAVE), *self.design_cell.gravity, self.median_ms)

    def is_down_longer(self, other: Place) -> bool:
        """Whether it has more downtime than another place, and more harm than chance explains."""
        if not is_longer(self.median_ms, other.median_ms):
            return False
        harms_here, harms_there = _request_harms_by_seed(self), _request_harms_by_seed(other)
        severities_here_s = [total_severity(harms) for harms in harms_here] or [0]
        severities_there_s = [total_severity(harms) for harms in harms_there] or [0]
        if min(severities_here_s) <= max(severities_there_s):  # every seed here must be worse than every seed there
            return False
        all_harms = [harm for harms in (*harms_here, *harms_there) for harm in harms]
        # A closed loop sends few requests while it is harmed, each of which takes long, so their count says little.
        if any(harm.is_of_closed_loop for harm in all_harms):
            return True
        # If chance alone divides n harmed requests between two places, this contrast deviates by 1 / sqrt(n).
        here_s, there_s = median(severities_here_s), median(severities_there_s)
        contrast = (here_s - there_s) / (here_s + there_s)
        return contrast * sqrt(sum(harm.count for harm in all_harms)) >= DEVIATIONS


def _request_harms_by_seed(place: Place) -> list[Sequence[Harm]]:
    return [run_cell.of_kinds("failed", "slow") for run_cell in place.design_cell.run_cells]


class Outcome(NamedTuple):
    """A cell: one design under one scenario."""

    places: tuple[Place, ...] = ()  # none if the design lacks the scenario
    why_not: str = ""  # the reason why it lacks the scenario

    @property
    def runs(self) -> list[Run]:
        return [run for place in self.places for run in place.runs]

    @property
    def places_in_all(self) -> int:
        """How many places the design has, if `max_places` left some of them out; else 0."""
        total = max((plan.scenario.places_in_all for plan, _ in self.runs if plan.scenario), default=0)
        return total if total > len(self.places) else 0

    @property
    def worst(self) -> Place | None:
        """The place with the longest median downtime; None if no place has one."""
        measured = [place for place in self.places if place.downtime_ms]
        return max(measured, key=lambda place: place.median_ms, default=None)

    @property
    def gravest(self) -> Place | None:
        """The place to look at first: a grave mark counts for more than harm to requests."""
        return max(self.places, key=lambda place: place.gravity, default=None)

    @property
    def downtime_ms(self) -> float | None:
        return self.worst.median_ms if self.worst else None

    @property
    def marks(self) -> tuple[Mark, ...]:
        """The marks that any place has, the gravest first."""
        return tuple(mark for mark in MARKS if any(mark in place.marks for place in self.places))

    @property
    def place(self) -> str:
        """The name of the worst place; empty if the others are about as bad."""
        worst = self.worst
        if worst and any(worst.is_down_longer(other) for other in self.places if other.downtime_ms):
            return worst.name
        return ""


class Scenario(NamedTuple):
    """A row: all designs under one scenario."""

    name: str
    title: str
    cells: tuple[Outcome, ...]  # one for each design


class Survival(NamedTuple):
    """Each design under each scenario."""

    designs: tuple[str, ...]
    calm: Scenario | None  # the scenario without faults, with its whole downtime
    failures: tuple[Scenario, ...]  # all others
    left_out: tuple[str, ...]  # what did not run or did not hit, each with the reason
    short_places: Mapping[str, str]  # for narrow cells: `us` for us-east-1
    baselines: tuple[tuple[Run, ...], ...] = ()  # for each design, its calm runs that are in no row
    without_row: tuple[str, ...] = ()  # the part of `left_out` that no cell explains

    @property
    def rows(self) -> tuple[Scenario, ...]:
        return (self.calm, *self.failures) if self.calm else self.failures

    @property
    def runs(self) -> list[Run]:
        """All runs: those in the cells, row by row, and then the baselines."""
        in_cells = [cell.runs for row in self.rows for cell in row.cells]
        return list(chain(*in_cells, *self.baselines))

    @property
    def cases(self) -> list[list[Run]]:
        """The runs of each design under each failure."""
        return [cell.runs for row in self.failures for cell in row.cells]

    def runs_of(self, column: int) -> list[Run]:
        """All runs of one design."""
        in_cells = [row.cells[column].runs for row in self.rows]
        return list(chain(*in_cells, self.baselines[column] if self.baselines else ()))

    def only(self, column: int, name: str) -> Survival:
        """The table of one design under one scenario, and without faults."""

        def narrowed(row: Scenario) -> Scenario:
            return row._replace(cells=(row.cells[column],))

        failures = tuple(narrowed(row) for row in self.failures if row.name == name)
        calm = narrowed(self.calm) if self.calm else None
        baselines = self.baselines[column : column + 1]
        return self._replace(designs=(self.designs[column],), calm=calm, failures=failures, baselines=baselines)

    def records(self) -> list[dict[str, Any]]:
        """Each cell that has runs, as plain values."""
        records = []
        for row in self.rows:
            for design, cell in zip(self.designs, row.cells, strict=True):
                if gravest := cell.gravest:
                    records.append({"scenario": row.name, "design": design, **_cell_record(cell, gravest)})
        return records

    def to_json(self) -> dict[str, Any]:
        return {"cells": self.records(), "left_out": list(self.left_out)}


def _cell_record(cell: Outcome, gravest: Place) -> dict[str, Any]:
    impact = gravest.shown.impact
    exits = tuple(ended for place in cell.places for ended in place.design_cell.exits)
    record = {
        "downtime_ms": cell.downtime_ms,
        "place": cell.place,
        "marks": list(cell.marks),
        "harms": _plain(_harms(gravest, cell.places)),
        "usual_harms": _plain(impact.usual_harms),
        "start_harms": _plain(impact.start_harms),
        "outages": _plain(impact.outages),
        **{key: _plain(listed) for key, listed in exits_by_key(exits).items()},
        "not_tested": _untested(cell.runs),
        "run": gravest.shown.summary.run,
        "places": list(map(_place_record, cell.places)),
    }
    if cell.places_in_all:
        record["places_in_all"] = cell.places_in_all
    return record


def _place_record(place: Place) -> dict[str, Any]:
    return {
        "place": place.name,
        "downtime_ms": place.median_ms if place.downtime_ms else None,
        "marks": list(place.marks),
        "harms": _plain(_harms(place, [place])),
        "not_tested": _untested(place.runs),
        "runs": [summary.run for _, summary in place.runs],
    }


def _untested(runs: Sequence[Run]) -> Any:
    """The steps that any of these runs left untested, each once, as plain values."""
    return _plain(list(dict.fromkeys(step for run in runs for step in run.summary.untested_steps)))


def _harms(place: Place, all_places: Sequence[Place]) -> tuple[Harm, ...]:
    """The harms of a place's shown run, and the failed checks and losses that only other runs of `all_places` have."""
    of_shown_run = place.shown.impact.harms
    of_all_runs = [topic_harms.example.harm for other in all_places for topic_harms in other.design_cell.topics]
    grave_harms: dict[object, Harm] = {}
    for harm in (*of_shown_run, *of_all_runs):
        if harm.kind in GRAVE_KINDS:
            grave_harms.setdefault(identity(harm), harm)
    only_of_others = [harm for harm in grave_harms.values() if harm not in of_shown_run]
    return worst_first((*of_shown_run, *only_of_others))


def _plain(values: Sequence[msgspec.Struct]) -> Any:
    """The values as they would be read from JSON: dicts, and lists in place of tuples."""
    return msgspec.json.decode(msgspec.json.encode(values))
