"""Finds the tree of one plan in the tree of its file, from what the plan has recorded of its overrides."""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress

from splitbrain.actors.removed_settings import ALWAYS
from splitbrain.cluster.settings import ONLY_IN_PLANS
from splitbrain.experiments.define.plan.parameters import flat_parameters_of
from splitbrain.experiments.define.plan.plan import Plan
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.load import grid_of
from splitbrain.experiments.define.spec.overrides import value_of
from splitbrain.experiments.define.spec.points import FOLDED, Combination, combinations


def trees_of_plan(tree: Tree, plan: Plan) -> Iterator[Tree]:
    """A file's tree with the `--set`, the variant, the point and the scenario of a plan. Raises InvalidFile.

    The times of a scenario depend on the other variants, which keep their own values if `--variant` leaves them out. A
    plan doesn't record whether it did, so there may be two trees.
    """
    given = sets_of_plan(tree, plan)
    sets = {path: text for path, text in given.items() if path not in plan.matrix}
    swept = tuple((path, text) for path, text in given.items() if path in plan.matrix)
    # A plan may hold the values of a sweep as texts.
    point = plan.matrix | {path: value_of(path, text).plain() for path, text in swept}
    for chosen in dict.fromkeys((None, plan.variant)):
        with suppress(InvalidFile):  # the other way may be valid
            for cell in grid_of(tree, sets, chosen, plan.fabric, sweep=[swept]):
                if cell.variant == plan.variant and _is_within(cell.matrix, point):
                    yield cell.tree
                    break


def sets_of_plan(tree: Tree, plan: Plan) -> dict[str, str]:
    """The values of `--set` and `--over` with which a file's tree gives a plan. Raises InvalidFile."""
    of_scenario = plan.scenario.point if plan.scenario else {}
    texts = {path: text for path, text in plan.params.items() if isinstance(text, str) and path not in of_scenario}
    texts = {path: text for path, text in texts.items() if not _sets_removed(path, plan)}
    folded = {path: text for path, text in texts.items() if path.split(".")[0] in FOLDED}
    for cell in _of_variant(combinations(tree, folded), plan):
        for path, value in cell.params.items():
            if path in texts and texts[path] == value and (path in cell.matrix) == (path in plan.matrix):
                del texts[path]  # the file has it
    # Plans of earlier releases also list the values that their variant did not get.
    return next((dict(cell.given) for cell in _of_variant(combinations(tree, texts), plan)), texts)


def _of_variant(cells: Iterable[Combination], plan: Plan) -> Iterator[Combination]:
    return (cell for cell in cells if cell.variant == plan.variant)


def _sets_removed(path: str, plan: Plan) -> bool:
    """Whether an override names a removed setting, and not a field of the user's that has the same name."""
    name = path.rpartition(".")[2]
    if name in ONLY_IN_PLANS:
        return path == f"cluster.{name}"
    return name in ALWAYS and not any(setting.endswith(f".{name}") for setting in flat_parameters_of(plan))


def _is_within(point: Mapping[str, object], whole: Mapping[str, object]) -> bool:
    return all(path in whole and whole[path] == value for path, value in point.items())
