"""Finds the stored runs that match a file's current content. Runs from before an edit can't confirm its sums."""

from collections.abc import Collection, Iterator, Sequence
from functools import cache
from pathlib import Path
from typing import NamedTuple

import msgspec

from splitbrain.cluster.user_class import is_current
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.parameters import parameters_of
from splitbrain.experiments.define.plan.plan import plain_text
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.load import grid_of, spec_of
from splitbrain.experiments.define.spec.points import Combination
from splitbrain.experiments.results.store import checksums
from splitbrain.experiments.results.store.folder import StoredRun
from splitbrain.experiments.results.store.user_code import CODE, OwnCode
from splitbrain.experiments.text.decoding import decode_json
from splitbrain.experiments.tools.capacity.size.measured import groups_of

_NEUTRAL = ("fabric", "check", "check_options", "record")  # they don't change what a system does


class Current(NamedTuple):
    """The stored runs that match a file, and notes on the outdated ones."""

    runs: Sequence[StoredRun]
    outdated: Sequence[str]  # for each variant that has only runs from before an edit: which group, and what differs


def current_runs(tree: Tree, path: Path, store: Path, experiment: str, variants: Collection[str | None]) -> Current:
    """For each of these variants, its latest runs that have the file's settings and code. All are of one fabric.

    Raises: InvalidFile; StoreError if the store can't be read.
    """

    points = _usual([point for point in grid_of(tree, {}, None, "sim") if point.variant in variants])
    scenarios = {point.scenario.name for point in points if point.scenario}

    @cache
    def plans(seed: int) -> dict[str, Plan]:  # cached per seed, since the seed may draw the faults
        return {
            plan.title: plan
            for plan in unfold(spec_of(tree, path, {"seed": str(seed), "repeat": "1"}), fabric="sim")
            if not plan.scenario or plan.scenario.name in scenarios
        }

    runs: list[StoredRun] = []
    outdated: dict[str | None, str] = {}
    for group in groups_of(store, experiment, [point.params for point in points]):
        for variant in dict.fromkeys(point.variant for point in points if point.variant not in _variants(runs)):
            of_variant = [
                run for run in group if run.plan.variant == variant and run.plan.title in plans(run.plan.seed)
            ]
            if not of_variant or (runs and of_variant[0].plan.fabric != runs[0].plan.fabric):
                continue
            changes = [change for run in of_variant for change in _changes(run, plans(run.plan.seed)[run.plan.title])]
            matrices = [run.plan.matrix for run in of_variant]
            if any(point.variant == variant and point.matrix not in matrices for point in points) and _has_all_runs(
                group
            ):
                changes.append("the matrix has other values")
            if changes:
                outdated.setdefault(variant, f"group {of_variant[0].origin.group}: {', '.join(dict.fromkeys(changes))}")
            else:
                runs += of_variant
        if _variants(runs) >= {point.variant for point in points}:
            break
    lines = (line for variant, line in outdated.items() if variant not in _variants(runs))
    return Current(runs, tuple(dict.fromkeys(lines)))


def _usual(points: list[Combination]) -> list[Combination]:
    """Of several scenarios, the file's own schedule if it has one, or else the one without faults, or else all."""
    own = [point for point in points if point.scenario and point.scenario.is_own]
    return own or [point for point in points if point.scenario and point.scenario.is_calm] or points


def _variants(runs: Sequence[StoredRun]) -> set[str | None]:
    return {run.plan.variant for run in runs}


def _has_all_runs(group: Sequence[StoredRun]) -> bool:
    """Whether a group has all its runs. An incomplete group is reported as lost, not as outdated."""
    return len(group) >= group[0].origin.group_size


def _changes(run: StoredRun, plan: Plan) -> Iterator[str]:
    """Describe the settings and the user's source files that have changed since a run."""
    was, now = parameters_of(run.plan), parameters_of(plan)
    for key in was | now:
        if key.partition(".")[0] not in _NEUTRAL and was.get(key) != now.get(key):
            yield f"{key} was {plain_text(was.get(key))} and is {plain_text(now.get(key))}"
    checksums.verify(run.path, CODE)
    try:
        code = decode_json((run.path / CODE).read_bytes(), OwnCode)
    except FileNotFoundError:
        return
    except OSError, msgspec.DecodeError, UnicodeDecodeError:
        yield f"its {CODE} can't be read"
        return
    yield from (f"{file.path} has changed" for file in (*code.files, *code.modules.values()) if not is_current(file))
