"""Splits any selection of runs into sides, one for each design, whichever commands made them.

A *design* is what runs have in common apart from their seed and scenario; its `Setup` has its settings and code. A
*group* is the runs of one command. A *digest* is a hash of all that happened in a run, so runs with equal digests are
identical. Runs in real time have none.
"""

from collections.abc import Iterable, Sequence
from typing import Any

from msgspec.structs import replace

from splitbrain.experiments.compare.sides.pairing import Runs, as_in_file, digest_of, runs_by
from splitbrain.experiments.compare.sides.settings import differing_settings
from splitbrain.experiments.compare.sides.setups import Setup, setup_of_design, setups_of
from splitbrain.experiments.compare.sides.titles import name_designs
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.scenarios import design_of, design_point, scenario_of
from splitbrain.experiments.define.plan.seed_axis import OF_SEEDS
from splitbrain.experiments.results.store import StoredRun

_ONLY_DESIGN = "design"  # each side has one, and equal names make them partners when their settings are compared


class _CollectedSide:
    """The runs of one design, as they are collected."""

    def __init__(self, setup: Setup, first_run: StoredRun) -> None:
        self.setup = setup
        self.first_run = first_run
        self.runs: list[StoredRun] = []
        self._details = setup.details  # such as the version of splitbrain
        self._digests: dict[tuple[str, int], str] = {}  # by scenario and seed

    def accepts(self, setup: Setup, runs: Sequence[StoredRun]) -> bool:
        """Whether some runs, which have this setup, differ from the side's runs in nothing but their seeds."""
        if _design_key(setup) != _design_key(self.setup):
            return False
        if setup.group == self.setup.group and setup.axes != self.setup.axes:
            return False  # two points of one matrix stay apart, even if they come to the same settings
        known = [run for run in runs if digest_of(run) and _scenario_and_seed(run) in self._digests]
        if any(digest_of(run) != self._digests[_scenario_and_seed(run)] for run in known):
            return False  # something changed that no setup shows, such as a file of data
        if len(known) == len(runs):
            return True  # all are identical to runs that it has, so details that differ had no effect
        return all(self._details.get(path, text) == text for path, text in setup.details.items())

    def add(self, setup: Setup, runs: Iterable[StoredRun]) -> None:
        """Add runs that the side accepts, except those that are identical to one that it has."""
        self._details = {**setup.details, **self._details}
        for run in runs:
            if digest := digest_of(run):
                if _scenario_and_seed(run) in self._digests:
                    continue
                self._digests[_scenario_and_seed(run)] = digest
            self.runs.append(replace(run, plan=_with_design_point_of(self.first_run.plan, run.plan)))


def split_runs(runs: Iterable[StoredRun]) -> list[Runs]:
    """A side for each design with a complete run. The oldest comes first, and the others in the order of their values.

    Runs that differ only in their seed are one side, and identical runs count once.
    """
    complete_runs = [run for run in runs if run.state == "complete"]
    sides: list[_CollectedSide] = []
    for design_runs in _by_group_and_design(complete_runs):
        setup = setup_of_design(design_runs)
        side = next((side for side in sides if side.accepts(setup, design_runs)), None)
        if side is None:
            side = _CollectedSide(setup, design_runs[0])
            sides.append(side)
        side.add(setup, design_runs)
    if not sides:
        return []
    named = _named(sides)
    order = name_designs([{_ONLY_DESIGN: side.setup} for side in sides]).order
    others = [named[index] for index in order if index != 0]
    return [named[0], *others]


def _named(sides: Sequence[_CollectedSide]) -> list[Runs]:
    """Each side under the variant and matrix point of its first run; under that run's group if two would be alike."""
    designs = [design_of(side.first_run.plan) for side in sides]
    named = []
    for design, side in zip(designs, sides, strict=True):
        name = design if designs.count(design) == 1 else _group_of(side.first_run)
        named.append(Runs(name, side.runs))
    return named


def _group_of(run: StoredRun) -> str:
    """The id of a run's group. A run without one is a group of its own."""
    return run.origin.group or run.origin.run


def with_partners(sides: Sequence[Runs], path: str) -> list[Runs]:
    """The designs that differ from some other design in nothing but the setting at `path`."""
    settings = differing_settings([setups_of(side.runs) for side in sides])
    other_settings = [setting for setting in settings if setting.path != path]
    keys = []  # for each side, all that it has apart from that setting
    for index, side in enumerate(sides):
        plan = side.runs[0].plan
        other_values = [setting.values[index] for setting in other_settings]
        keys.append((plan.experiment, plan.variant, plan.fabric, other_values))
    return [side for side, key in zip(sides, keys, strict=True) if keys.count(key) > 1]


def with_settings_as_axes(sides: Sequence[Runs]) -> list[StoredRun]:
    """The runs of some designs, as if they were of one sweep over all settings that differ.

    A comparison pairs runs at the same matrix point, so it then pairs those whose other settings are equal.
    """
    settings = differing_settings([setups_of(side.runs) for side in sides])
    runs = []
    for index, side in enumerate(sides):
        point = {setting.path: setting.values[index] for setting in settings}
        for run in side.runs:
            plan = replace(run.plan, matrix=point | _point_of_scenario(run.plan), params={})
            runs.append(replace(run, plan=plan))
    return runs


def _by_group_and_design(runs: Iterable[StoredRun]) -> list[list[StoredRun]]:
    """The runs of each design of each group. The oldest group comes first, with its designs in the file's order."""
    oldest_first = sorted(runs, key=lambda run: run.origin.created_ns)
    designs: list[list[StoredRun]] = []
    for group_runs in runs_by(oldest_first, _group_of).values():
        designs += runs_by(as_in_file(group_runs), lambda run: (run.plan.experiment, design_of(run.plan))).values()
    return designs


def _design_key(setup: Setup) -> tuple[object, ...]:
    """What must be equal in all runs of a side."""
    return setup.experiment, setup.variant, setup.fabric, setup.settings


def _scenario_and_seed(run: StoredRun) -> tuple[str, int]:
    scenario = scenario_of(run.plan)
    selector = scenario.selector if scenario else ""
    return selector, run.plan.seed


def _with_design_point_of(first: Plan, plan: Plan) -> Plan:
    """`plan` with the matrix point and the parameters of `first`, as if the same command had made both.

    A sweep, `--set` and an edit of the file can all give one design, but each records it differently in the plan.
    """
    point = {path: value for path, value in design_point(first).items() if path not in OF_SEEDS}
    return replace(plan, matrix=point | _point_of_scenario(plan), params=first.params)


def _point_of_scenario(plan: Plan) -> dict[str, Any]:
    """The entries of a plan's matrix point that choose its scenario, and not its design."""
    return {path: value for path, value in plan.matrix.items() if path not in design_point(plan)}
