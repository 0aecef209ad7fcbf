"""Repeats a run under each change that may help, and compares that with the unchanged design under the same seeds."""

from collections.abc import Mapping, Sequence
from itertools import combinations, islice
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.advice.changes import changes_for
from splitbrain.experiments.advice.design import Design, Plans
from splitbrain.experiments.advice.reruns import Reruns
from splitbrain.experiments.advice.safety import objections
from splitbrain.experiments.compare.builder import compare_sides
from splitbrain.experiments.compare.finding import Finding
from splitbrain.experiments.compare.measures import DOWNTIME, FAILOVER, OUTCOMES, SERVED, STALE
from splitbrain.experiments.compare.outcome import Outcome, SideVerdict, verdicts_of
from splitbrain.experiments.compare.sides import Runs
from splitbrain.experiments.harms.result import Aspect, Result, before_faults, whole, without_faults
from splitbrain.experiments.harms.runs import against_calm
from splitbrain.experiments.store import Summary, open_run
from splitbrain.experiments.store.harms import Impact

SEEDS = 3
CHANGES, MOST_CHANGES = 4, 8  # each time of a user's class may add one, up to the second number


class MeasuredDesign(NamedTuple):
    """A design over the seeds."""

    faulty: Result  # what the faults added
    usual: Result
    summaries: tuple[Summary, ...]  # of all its runs, as they are stored

    @property
    def impacts(self) -> list[Impact]:
        return [summary.impact or Impact() for summary in self.summaries]

    def side(self, name: str) -> Runs:
        return Runs(name, [open_run(Path(summary.dir)) for summary in self.summaries])


class Trial(NamedTuple):
    """What a change did. It has only its values if a run ended with an error."""

    values: Mapping[str, str]  # as in `Change`
    measured: MeasuredDesign | None = None
    verdict: SideVerdict | None = None  # against the unchanged design
    better_in: tuple[Aspect, ...] = ()  # the unchanged design's harms that its gains concern
    objections: tuple[str, ...] = ()  # see `safety.py`

    @property
    def outcome(self) -> Outcome | None:
        return self.verdict.outcome if self.verdict else None

    @property
    def is_offered(self) -> bool:
        return bool(self.better_in) and not self.objections

    @property
    def is_neutral(self) -> bool:
        """Such a change may still help beside another, as a retry does beside a faster election."""
        return self.outcome in ("same", "undecided") and not self.objections


class Advice(NamedTuple):
    seeds: tuple[int, ...]
    unchanged: MeasuredDesign
    trials: tuple[Trial, ...]  # see `_by_outcome`


def advice_for(design: Design, result: Result, reruns: Reruns) -> Advice | None:
    """Try the changes that concern a result's harms. None if a run of the unchanged design ends with an error."""
    assert design.plans  # or `design_in` would not have returned it
    seeds = tuple(design.plan.seed + number for number in range(SEEDS))
    if (unchanged := measure(design.plans, seeds, reruns, "the unchanged design")) is None:
        return None

    def tried(values: Mapping[str, str], plans: Plans) -> Trial:
        measured = measure(plans, seeds, reruns, f"with {values_text(values)}")
        return _trial(values, unchanged, measured) if measured else Trial(values)

    changes = changes_for(design.file, result)
    count = min(MOST_CHANGES, max(CHANGES, 1 + sum(one.is_own_time for one in changes)))
    valid = ((one.values, plans) for one in changes if (plans := design.changed(one.values)))
    trials = _by_outcome([tried(*one) for one in islice(valid, count)])
    if (both := _combined(trials)) and (plans := design.changed(both)):
        trials = _by_outcome([*trials, tried(both, plans)])
    return Advice(seeds, unchanged, trials)


def measure(plans: Plans, seeds: Sequence[int], reruns: Reruns, label: str) -> MeasuredDesign | None:
    """None if a run ends with an error."""
    every = [replace(plan, seed=seed) for plan in plans if plan for seed in seeds]
    ended = reruns.of(every, label)
    complete = [run for run in ended if not isinstance(run, Exception) and run[1].state == "complete"]
    if len(complete) < len(every):
        return None
    runs = against_calm(complete)
    faulty, calm = runs[: len(seeds)], runs[len(seeds) :]
    usual = without_faults(calm) if calm else before_faults(faulty)
    return MeasuredDesign(whole(faulty), usual, tuple(summary for _, summary in complete))


def values_text(values: Mapping[str, str]) -> str:
    return " and ".join(f"{path}={text}" for path, text in values.items())


def _trial(values: Mapping[str, str], unchanged: MeasuredDesign, changed: MeasuredDesign) -> Trial:
    """Each change is compared alone, so that its verdict does not depend on what else was tried."""
    sides = [unchanged.side("the unchanged design"), changed.side("this")]
    comparison = compare_sides(sides, with_shift=False, brief=True)
    (verdict,) = verdicts_of(comparison)
    harms: list[Aspect] = [*(shown.harm.kind for shown in unchanged.faulty.worst_first), "outage"]
    gained = {_kind_of(gain, has_failures="failed" in harms) for gain in verdict.gains}
    better_in = tuple(kind for kind in dict.fromkeys(harms) if kind in gained)
    return Trial(values, changed, verdict, better_in, objections(unchanged.impacts, changed.impacts))


def _kind_of(gain: Finding, *, has_failures: bool) -> Aspect | None:
    """None for an expectation or a named metric."""
    if gain.kind == "check":
        return "check"
    if gain.measure is FAILOVER:
        return "outage"
    if gain.measure is None:
        return gain.anomaly.stated.kind if gain.anomaly and gain.anomaly.stated else None
    if gain.measure in (DOWNTIME, SERVED):  # these count late answers too
        return "failed" if has_failures else "slow"
    return "failed" if gain.measure in OUTCOMES else "stale" if gain.measure is STALE else "slow"


def _combined(trials: Sequence[Trial]) -> dict[str, str] | None:
    """The first two changes of different settings that are offered or neutral, unless one alone leaves no harm."""
    if any(trial.is_offered and trial.measured and not trial.measured.faulty.shown for trial in trials):
        return None
    usable = (trial.values for trial in trials if trial.is_offered or trial.is_neutral)
    return next(({**a, **b} for a, b in combinations(usable, 2) if a.keys().isdisjoint(b)), None)


def _by_outcome(trials: Sequence[Trial]) -> tuple[Trial, ...]:
    """Those that are offered come first, the better ones before the trades. Otherwise they keep their order."""
    return tuple(sorted(trials, key=lambda trial: (not trial.is_offered, trial.outcome != "better")))
