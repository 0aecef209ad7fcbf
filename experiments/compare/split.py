"""Splits any selection of runs into sides, one for each design, whichever commands made them."""

from collections.abc import Iterable, Sequence
from typing import Any

from msgspec.structs import replace

from splitbrain.experiments.compare.settings import differing_settings
from splitbrain.experiments.compare.setups import Setup, setup_of_design, setups_of
from splitbrain.experiments.compare.sides import OF_SEEDS, Runs, as_in_file
from splitbrain.experiments.compare.titles import name_designs
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.plan.scenarios import design_of, design_point, scenario_of
from splitbrain.experiments.store import StoredRun


class _Side:
    """The runs of one design, as they are collected."""

    def __init__(self, setup: Setup, first: StoredRun) -> None:
        self.setup = setup
        self.first = first
        self.runs: list[StoredRun] = []
        self._details = dict(setup.details)
        self._digests: dict[tuple[str, int], str] = {}  # by scenario and seed

    def accepts(self, setup: Setup, runs: Sequence[StoredRun]) -> bool:
        """Whether some runs differ from its own in nothing but their seeds."""
        if _identity(setup) != _identity(self.setup):
            return False
        if setup.group == self.setup.group and setup.axes != self.setup.axes:
            return False
        digests = [(self._digests.get(_case(run)), _digest(run)) for run in runs]
        if any(known and new and known != new for known, new in digests):  # as after an edit of a file of data
            return False
        is_repeated = all(known and known == new for known, new in digests)
        return is_repeated or all(self._details.get(path, text) == text for path, text in setup.details.items())

    def add(self, setup: Setup, runs: Iterable[StoredRun]) -> None:
        """Add the runs that it does not have yet, bit for bit."""
        self._details = dict(setup.details) | self._details
        for run in runs:
            if digest := _digest(run):
                if _case(run) in self._digests:
                    continue
                self._digests[_case(run)] = digest
            self.runs.append(replace(run, plan=_with_labels_of(self.first.plan, run.plan)))


def split_runs(runs: Iterable[StoredRun]) -> list[Runs]:
    """A side for each design with a complete run. The oldest comes first, and the others in the order of their values.

    Runs that differ only in their seed are one side, and identical runs count once. Each side is named as the variant
    and matrix point of its first run, or as that run's group if another side has that name too.
    """
    sides: list[_Side] = []
    for members in _by_group_and_design(run for run in runs if run.state == "complete"):
        setup = setup_of_design(members)
        side = next((side for side in sides if side.accepts(setup, members)), None)
        if side is None:
            side = _Side(setup, members[0])
            sides.append(side)
        side.add(setup, members)
    designs = [design_of(side.first.plan) for side in sides]
    named = [
        Runs(design if designs.count(design) == 1 else side.first.origin.group or side.first.origin.run, side.runs)
        for design, side in zip(designs, sides, strict=True)
    ]
    if not sides:
        return []
    order = name_designs([{"": side.setup} for side in sides]).order
    return [named[0], *(named[index] for index in order if index)]


def with_partners(sides: Sequence[Runs], path: str) -> list[Runs]:
    """The designs that differ from another in nothing but one setting."""
    settings = [
        setting for setting in differing_settings([setups_of(side.runs) for side in sides]) if setting.path != path
    ]
    rests = []
    for index, side in enumerate(sides):
        plan = side.runs[0].plan
        rests.append((plan.experiment, plan.variant, plan.fabric, *(setting.values[index] for setting in settings)))
    return [side for side, rest in zip(sides, rests, strict=True) if rests.count(rest) > 1]


def with_settings_as_axes(sides: Sequence[Runs]) -> list[StoredRun]:
    """The runs of some designs as if they were of one sweep, so that runs with equal other settings become partners."""
    settings = differing_settings([setups_of(side.runs) for side in sides])
    runs = []
    for index, side in enumerate(sides):
        point = {setting.path: setting.values[index] for setting in settings}
        for run in side.runs:
            runs.append(replace(run, plan=replace(run.plan, matrix=point | _point_of_scenario(run.plan), params={})))
    return runs


def _by_group_and_design(runs: Iterable[StoredRun]) -> list[list[StoredRun]]:
    """The groups by age, and the designs of each in the order of its file."""
    groups: dict[str, list[StoredRun]] = {}
    for run in sorted(runs, key=lambda run: run.origin.created_ns):
        groups.setdefault(run.origin.group or run.origin.run, []).append(run)
    designs: dict[tuple[str, str, str], list[StoredRun]] = {}
    for group, members in groups.items():
        for run in as_in_file(members):
            designs.setdefault((group, run.plan.experiment, design_of(run.plan)), []).append(run)
    return list(designs.values())


def _identity(setup: Setup) -> tuple[object, ...]:
    return setup.experiment, setup.variant, setup.fabric, setup.settings


def _case(run: StoredRun) -> tuple[str, int]:
    scenario = scenario_of(run.plan)
    return scenario.selector if scenario else "", run.plan.seed


def _digest(run: StoredRun) -> str | None:
    return run.summary.digest if run.summary else None


def _with_labels_of(first: Plan, plan: Plan) -> Plan:
    """A plan as if the command of the first had made it. A sweep, `--set` and an edit label one design differently."""
    point = {path: value for path, value in design_point(first).items() if path not in OF_SEEDS}
    return replace(plan, matrix=point | _point_of_scenario(plan), params=first.params)


def _point_of_scenario(plan: Plan) -> dict[str, Any]:
    return {path: value for path, value in plan.matrix.items() if path not in design_point(plan)}
