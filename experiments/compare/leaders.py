"""Finds runs whose latencies differ by the chance of an election."""

from collections.abc import Mapping, Sequence

from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.store import StoredRun

LASTING_CHOICES = ("preferred", "leader_priority")  # the settings that decide later elections too
LEADER_SETTINGS = ("first_leader", *LASTING_CHOICES)


def first_leaders(sides: Mapping[str, Sequence[StoredRun]]) -> dict[str, tuple[str, ...]]:
    """The regions of each side's first leaders, if the sides have the same servers and some side chose none."""
    plans = [run.plan for runs in sides.values() for run in runs]
    if len({plan.cluster.regions for plan in plans}) > 1 or all(map(_chooses_leader, plans)):
        return {}
    regions = {side: {run.summary.first_leader for run in runs if run.summary} for side, runs in sides.items()}
    return {side: tuple(sorted(filter(None, of_side))) for side, of_side in regions.items()}


def _chooses_leader(plan: Plan) -> bool:
    return any(part.system.settings.get(name) for part in plan.parts for name in LEADER_SETTINGS)


def ends_with_other_leader(part: Comparison, of: str) -> bool:
    """Whether one run a side began with its leader in the same region, and chance then elected one elsewhere."""
    matched = part.matched.get(of)
    if not matched or len(matched.a) != 1 or len(matched.b) != 1:
        return False
    a, b = runs = matched.a[0], matched.b[0]
    settings = (service.system.settings for run in runs for service in run.plan.parts)
    if any(chosen.get(name) for chosen in settings for name in LASTING_CHOICES):
        return False
    old, new = map(_leaders_regions, runs)
    return bool(a.plan.chaos and b.plan.chaos and old and new) and old[0] == new[0] and old[-1] != new[-1]


def _leaders_regions(run: StoredRun) -> list[set[str]]:
    timeline = run.summary.effects.timeline if run.summary and run.summary.effects else None
    return [set(steps.regions.values()) for steps in timeline.leaders if steps.regions] if timeline else []
