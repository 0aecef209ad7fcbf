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
from splitbrain.experiments.define.plan.earlier_defaults import with_all_settings
from splitbrain.experiments.define.plan.programs import has_programs, with_clock
from splitbrain.experiments.define.spec import InvalidFile, overrides
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.define.spec.document import Tree, read_tree, tree_of
from splitbrain.experiments.define.spec.earlier_workloads import base_for
from splitbrain.experiments.define.spec.load import grid_of, read_extended, with_overrides
from splitbrain.experiments.define.spec.points import FOLDED, combinations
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
    for base in [path.parent] if folder is None else dict.fromkeys(_likely_folders(target)):
        with suppress(InvalidFile, BadRequest, LookupError):
            if not target.is_trusted and named_in(read_tree(path)):
                return None
            tree = resolve_paths(_of_plan(read_extended(path, folder=base), target.plan), Path())
            if not target.is_trusted and named_in(tree):  # a plan's parameters may name files too
                return None
            document = with_paths(overrides.without(tree, NOT_OF_ONE_RUN).plain(), loaded) | {"seed": target.plan.seed}
            if _run_key(plan_of(document)) == _run_key(target.plan):
                return pasted(dict(document))
    return None


def _likely_folders(target: Target) -> Iterator[Path]:
    plan = target.plan
    files = files_of(plan.system.settings["command"]) if has_programs(plan) else needs_trust(target.path)
    yield from (folder for file in files for folder in Path(file).parents)
    yield from (Path.cwd(), CATALOG)


def _of_plan(tree: Tree, plan: Plan) -> Tree:
    """A file's tree with the variant, the point of the matrix and the `--set` of a plan. Raises LookupError."""
    if plan.scenario:  # its faults are sized by all designs of the file
        of_file = next((cell.params for cell in combinations(tree) if cell.variant == plan.variant), {})
        given = {path: text for path, text in plan.params.items() if path not in plan.scenario.point}
        sets = {path: text for path, text in given.items() if path not in of_file and isinstance(text, str)}
        for cell in grid_of({(): with_overrides(tree, sets)}, sets, plan.variant, plan.fabric):
            if cell.variant == plan.variant and cell.matrix.items() <= plan.matrix.items():
                return cell.tree
        raise LookupError(plan.title)
    tree = base_for(tree, [tree_of(plan.params, tree.mark.file)])
    variant = {cell.variant: cell for cell in combinations(overrides.without(tree, ("matrix",)))}[plan.variant]
    tree = variant.tree
    for path, value in plan.params.items():
        if path.split(".")[0] in FOLDED or (path, value) in variant.params.items():
            continue
        if isinstance(value, str) and path not in plan.matrix:
            tree = overrides.merged(tree, overrides.assigned(path, value))
        else:
            tree = overrides.merged(tree, overrides.at_path(path, tree_of(value, tree.mark.file), tree.mark))
    return tree


def _run_key(plan: Plan) -> bytes:
    """What decides a run's steps, as JSON: a plan that was read has lists where a new one has tuples."""
    plan = with_clock(with_all_settings(plan), "virtual")
    return msgspec.json.encode([getattr(plan, name) for name in SAME_RUN], order="sorted")
