"""Finds the tree of one plan in the tree of its file, from what the plan has recorded of its overrides."""

from collections.abc import Iterator, Mapping
from contextlib import suppress

from splitbrain.actors.removed_settings import ALWAYS
from splitbrain.experiments.define.plan.parameters import flat_parameters_of
from splitbrain.experiments.define.plan.plan import Plan
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.load import grid_of, with_overrides
from splitbrain.experiments.define.spec.overrides import value_of
from splitbrain.experiments.define.spec.points import FOLDED, combinations


def trees_of_plan(tree: Tree, plan: Plan) -> Iterator[Tree]:
    """A file's tree with the `--set`, the variant, the point and the scenario of a plan. Raises InvalidFile.

    With `--variant`, a `--set` overrides the variant, and otherwise the variant wins. A plan doesn't record which it
    was, so there may be two trees.
    """
    of_scenario = plan.scenario.point if plan.scenario else {}
    texts = {path: text for path, text in plan.params.items() if isinstance(text, str) and path not in of_scenario}
    texts = {path: text for path, text in texts.items() if not _sets_removed(path, plan)}
    folded = {path: text for path, text in texts.items() if path.split(".")[0] in FOLDED}
    own = next((cell for cell in combinations(with_overrides(tree, folded)) if cell.variant == plan.variant), None)
    if own is None:
        return
    given = {path: text for path, text in texts.items() if path not in own.matrix and own.params.get(path) != text}
    sets = {path: text for path, text in given.items() if path not in plan.matrix}
    swept = tuple((path, text) for path, text in given.items() if path in plan.matrix)
    base = with_overrides(tree, sets | dict(swept))
    # A plan may hold the values of a sweep as texts.
    point = plan.matrix | {path: value_of(path, text).plain() for path, text in swept}
    for chosen in dict.fromkeys((None, plan.variant)):
        with suppress(InvalidFile):  # the other way may be valid
            for cell in grid_of({swept: base}, sets, chosen, plan.fabric):
                if cell.variant == plan.variant and _is_within(cell.matrix, point):
                    yield cell.tree
                    break


def _sets_removed(path: str, plan: Plan) -> bool:
    """Whether an override names a removed setting, and not a field of the user's that has the same name."""
    name = path.rpartition(".")[2]
    return name in ALWAYS and not any(setting.endswith(f".{name}") for setting in flat_parameters_of(plan))


def _is_within(point: Mapping[str, object], whole: Mapping[str, object]) -> bool:
    return all(path in whole and whole[path] == value for path, value in point.items())
