"""Finds the stored runs of a file as it is now. Runs from before an edit say nothing about its sums."""

from collections.abc import Collection, Iterator, Sequence
from functools import cache
from pathlib import Path
from typing import NamedTuple

import msgspec

from splitbrain.cluster.own_class import is_current
from splitbrain.experiments.decoding import decode_json
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.plan.parameters import parameters_of
from splitbrain.experiments.plan.plan import plain_text
from splitbrain.experiments.plan.unfold import unfold
from splitbrain.experiments.size.measured import groups_of
from splitbrain.experiments.spec.document import Tree
from splitbrain.experiments.spec.load import spec_of
from splitbrain.experiments.spec.points import places
from splitbrain.experiments.store import checksums
from splitbrain.experiments.store.folder import StoredRun
from splitbrain.experiments.store.own_code import CODE, OwnCode

_NEUTRAL = ("fabric", "check", "check_options", "record")  # they don't change what a system does


class Current(NamedTuple):
    """What a store has of a file."""

    runs: Sequence[StoredRun]
    outdated: Sequence[str]  # for each variant that has only runs from before an edit: which group, and what differs


def current_runs(tree: Tree, path: Path, store: Path, experiment: str, variants: Collection[str | None]) -> Current:
    """For each of these variants, its latest runs that have the file's settings and code. All are of one fabric.

    Raises: InvalidFile; StoreError if the store can't be read.
    """

    @cache
    def plans(seed: int) -> dict[str, Plan]:  # by seed, which may draw the faults
        return {one.title: one for one in unfold(spec_of(tree, path, {"seed": str(seed), "repeat": "1"}), fabric="sim")}

    points = [place for place in places(tree) if place.variant in variants]
    runs: list[StoredRun] = []
    outdated: dict[str | None, str] = {}
    for group in groups_of(store, experiment, [place.params for place in points]):
        for variant in dict.fromkeys(place.variant for place in points if place.variant not in _variants(runs)):
            own = [run for run in group if run.plan.variant == variant and run.plan.title in plans(run.plan.seed)]
            if not own or (runs and own[0].plan.fabric != runs[0].plan.fabric):
                continue
            changes = [change for run in own for change in _changes(run, plans(run.plan.seed)[run.plan.title])]
            has = [run.plan.matrix for run in own]
            if any(place.variant == variant and place.matrix not in has for place in points) and _is_whole(group):
                changes.append("the matrix has other values")
            if changes:
                outdated.setdefault(variant, f"group {own[0].origin.group}: {', '.join(dict.fromkeys(changes))}")
            else:
                runs += own
        if _variants(runs) >= {place.variant for place in points}:
            break
    lines = (line for variant, line in outdated.items() if variant not in _variants(runs))
    return Current(runs, tuple(dict.fromkeys(lines)))


def _variants(runs: Sequence[StoredRun]) -> set[str | None]:
    return {run.plan.variant for run in runs}


def _is_whole(group: Sequence[StoredRun]) -> bool:
    """Whether no run is missing; else the group is reported as lost."""
    return len(group) >= group[0].origin.group_size


def _changes(run: StoredRun, plan: Plan) -> Iterator[str]:
    """The settings, and the user's own files, that have changed since a run."""
    was, now = parameters_of(run.plan), parameters_of(plan)
    for key in was | now:
        if key.partition(".")[0] not in _NEUTRAL and was.get(key) != now.get(key):
            yield f"{key} was {plain_text(was.get(key))} and is {plain_text(now.get(key))}"
    checksums.verify(run.path, CODE)
    try:
        code = decode_json((run.path / CODE).read_bytes(), OwnCode)
    except FileNotFoundError:
        return
    except (OSError, msgspec.DecodeError, UnicodeDecodeError):
        yield f"its {CODE} can't be read"
        return
    yield from (f"{one.path} has changed" for one in (*code.files, *code.modules.values()) if not is_current(one))
