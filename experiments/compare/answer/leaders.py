"""Finds runs whose latencies differ by the chance of an election."""

from collections.abc import Mapping, Sequence

from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.results.store import StoredRun

LASTING_CHOICES = ("preferred", "leader_priority")  # the settings that decide later elections too
LEADER_SETTINGS = ("first_leader", *LASTING_CHOICES)


def first_leaders(sides: Mapping[str, Sequence[StoredRun]]) -> dict[str, tuple[str, ...]]:
    """By letter, the regions in which a side's runs had their first leader.

    It is empty if a difference would be no chance: the sides' servers are in other regions, or all chose their leader.
    """
    plans = [run.plan for runs in sides.values() for run in runs]
    has_other_servers = len({plan.cluster.regions for plan in plans}) > 1
    if has_other_servers or all(_sets_any(plan, LEADER_SETTINGS) for plan in plans):
        return {}
    regions_by_letter = {}
    for letter, runs in sides.items():
        regions = {run.summary.first_leader for run in runs if run.summary and run.summary.first_leader}
        regions_by_letter[letter] = tuple(sorted(regions))
    return regions_by_letter


def _sets_any(plan: Plan, names: Sequence[str]) -> bool:
    """Whether some service of a plan has one of these settings."""
    return any(service.system.settings.get(name) for service in plan.parts for name in names)


def ends_with_other_leader(part: Comparison, letter: str) -> bool:
    """Whether two single runs began with their leaders in the same regions, but by chance ended with different ones."""
    matched = part.matched.get(letter)
    if not matched or len(matched.a) != 1 or len(matched.b) != 1:
        return False
    baseline_run, side_run = matched.a[0], matched.b[0]
    if any(_sets_any(run.plan, LASTING_CHOICES) or not run.plan.chaos for run in (baseline_run, side_run)):
        return False
    baseline_regions, side_regions = _leaders_regions(baseline_run), _leaders_regions(side_run)
    if not baseline_regions or not side_regions:
        return False
    return baseline_regions[0] == side_regions[0] and baseline_regions[-1] != side_regions[-1]


def _leaders_regions(run: StoredRun) -> list[set[str]]:
    """The regions that had a leader, after each change of leaders in a run."""
    timeline = run.summary.effects.timeline if run.summary and run.summary.effects else None
    if not timeline:
        return []
    return [set(steps.regions.values()) for steps in timeline.leaders if steps.regions]
