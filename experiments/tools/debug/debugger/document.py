"""Finds the experiment file of exactly one plan: without variants, and with absolute paths.

A stored run has its file as it was given, but not the folder that it was in. So each likely folder is tried, and a
document counts only if it gives the same plan.
"""

from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from splitbrain.cluster.user_class import file_ending_in
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.all_settings import with_all_settings
from splitbrain.experiments.define.plan.plan_trees import trees_of_plan
from splitbrain.experiments.define.plan.programs import has_programs, with_clock
from splitbrain.experiments.define.spec import InvalidFile, overrides
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.define.spec.document import read_tree
from splitbrain.experiments.define.spec.load import read_extended
from splitbrain.experiments.define.spec.products import pasted
from splitbrain.experiments.define.spec.program_command import files_of
from splitbrain.experiments.define.spec.relative_paths import resolve_paths
from splitbrain.experiments.results.store.folder import EXPERIMENT
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.debug.debugger.own_code import with_paths
from splitbrain.experiments.tools.debug.debugger.target import Target, named_in, needs_trust, run_folder

NOT_OF_ONE_RUN = ("expect", "claim", "hunt", "size", "repeat", "crash_points", "description")
SAME_RUN = ("duration_ns", "cluster", "system", "services", "workloads", "chaos", "order", "order_after")


def document_of(target: Target) -> dict[str, Any] | None:
    """The document of a target's run, without expectations; None if there is none, as for a run made in Python."""
    folder = run_folder(target.path)
    path = target.path if folder is None else folder / EXPERIMENT
    loaded = partial(file_ending_in, paths=needs_trust(target.path))  # finds a file that only the run has kept
    folders = (*folders_named(target.plan, target.path), Path.cwd(), CATALOG) if folder else (path.parent,)
    for base in dict.fromkeys(folders):
        with suppress(InvalidFile, BadRequest):
            if not target.is_trusted and named_in(read_tree(path)):
                return None
            for found in trees_of_plan(read_extended(path, folder=base), target.plan):
                tree = resolve_paths(found, Path())
                if not target.is_trusted and named_in(tree):  # a plan's parameters may name files too
                    return None
                document = with_paths(overrides.without(tree, NOT_OF_ONE_RUN).plain(), loaded)
                document["seed"] = target.plan.seed
                if run_key(plan_of(document)) == run_key(target.plan):
                    return pasted(document)
    return None


def folders_named(plan: Plan, path: Path) -> Iterator[Path]:
    """The folders above the files that a plan names, which is stored at `path`."""
    files = files_of(plan.system.settings["command"]) if has_programs(plan) else needs_trust(path)
    yield from (folder for file in files for folder in Path(file).parents)


def run_key(plan: Plan) -> bytes:
    """What decides a run's steps, as JSON: a plan that was read has lists where a new one has tuples."""
    plan = with_clock(with_all_settings(plan), "virtual")
    return msgspec.json.encode([getattr(plan, name) for name in SAME_RUN], order="sorted")
