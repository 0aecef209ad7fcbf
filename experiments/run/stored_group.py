"""Runs a stored group again, as a new group: each of its variants, matrix points and scenarios, with any seeds."""

from collections.abc import Sequence
from pathlib import Path

from msgspec.structs import replace

from splitbrain.experiments.define.plan import Plan, point_name
from splitbrain.experiments.define.plan.scenarios import setup_of
from splitbrain.experiments.define.plan.seed_axis import without_seed_axis
from splitbrain.experiments.define.spec.load import MAX_RUNS
from splitbrain.experiments.results.store.description import PLAN
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.results.store.naming import group_entries, some
from splitbrain.experiments.run.request import Changes, RunRequest, from_plan, of_variant, seeds_from
from splitbrain.experiments.run.rerun_notes import Original, RunName
from splitbrain.experiments.text.bad_request import BadRequest


def folders_of_group(target: str, store: Path) -> list[Path]:
    """The folders of the runs that a target names; none unless they are several.

    Raises:
        BadRequest: they are of several groups, which may differ in their code, or their group lacks runs.
        StoreError: the name is ambiguous.
    """
    members = group_entries(store, target)
    if len(members) < 2:
        return []
    groups = list(dict.fromkeys(entry.group for entry in reversed(members)))
    if len(groups) > 1:
        raise BadRequest(f"{target} names runs of {len(groups)} groups; run one of them: {some(groups)}")
    planned = members[0].group_size
    stored = sum(entry.group == groups[0] for entry in entries(store))
    if stored < planned:  # the new group would pass for a whole one
        raise BadRequest(f"{target} has only {stored} of its {planned} runs; run its experiment file again")
    return [store / entry.folder for entry in members]


def plans_of_group(folders: Sequence[Path], changes: Changes) -> RunRequest:
    """The plans of a group's runs, in the order of their file. Raises BadRequest as for a single stored run."""
    of_each_run = replace(changes, seed=None, repeat=None, variant=None, scenario=None)
    requests = [from_plan(folder / PLAN, of_each_run) for folder in folders]
    plans = sorted((request.plans[0] for request in requests), key=lambda plan: plan.place)
    warnings = tuple(warning for request in requests for warning in request.warnings)
    if changes.seed is not None or changes.repeat is not None:
        plans = with_seeds(plans, first=changes.seed, count=changes.repeat)
    originals: dict[RunName, Original] = {}
    for request in requests:
        originals.update(request.originals)
    return RunRequest(of_variant(plans, changes, "the group"), requests[0].source, warnings, originals=originals)


def with_seeds(plans: Sequence[Plan], *, first: int | None, count: int | None) -> list[Plan]:
    """Each point of a group with seeds that count up: by default from its lowest, and as many as it has.

    A stored seed keeps its own plan, and the new seeds take the stored plans in turn.

    Raises: BadRequest if the runs would be too many.
    """
    points: dict[tuple[str, str], dict[int, Plan]] = {}
    for plan in map(without_seed_axis, plans):
        points.setdefault((point_name(plan), setup_of(plan)), {})[plan.seed] = plan
    if count and count * len(points) > MAX_RUNS:
        raise BadRequest(f"--repeat {count:,}: that makes {count * len(points):,} runs; {MAX_RUNS:,} are allowed")
    seeded: list[Plan] = []
    for plans_by_seed in points.values():
        stored = list(plans_by_seed.values())
        for seed in seeds_from(min(plans_by_seed) if first is None else first, count or len(stored)):
            plan = plans_by_seed.get(seed, stored[seed % len(stored)])
            seeded.append(replace(plan, seed=seed, place=len(seeded)))
    return seeded
