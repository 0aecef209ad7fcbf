"""The trigger (the step of a file's `chaos:` whose size is varied), and the time window in which recovery is judged."""

from collections.abc import Iterator
from typing import Any, NamedTuple

from splitbrain.experiments.define.plan import Plan, Step
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.problem import dotted_path
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.capacity.tip.sizes import sizes_of

LEAST_REST = 4  # how long a run must continue after its trigger, in client time-outs


class Trigger(NamedTuple):
    """A step, and the setting that gives its size."""

    path: str  # dotted path of its size in the file, such as chaos.0.for
    sizes: tuple[str, ...]  # ascending
    fault: str  # the fault's name, such as surge
    key: str  # the step's key in a plan


class Window(NamedTuple):
    """A time window of a run. An operation belongs to it if its intended start does."""

    since_ns: int
    until_ns: int


def trigger_of(tree: Tree, said: str | None) -> Trigger:
    """Find the trigger in an experiment file.

    Args:
        said: the path of its size, with or without a range: chaos.0.for, chaos.0.surge.factor=1..20. None: the length
            of the only step that has both `at` and `for`.

    Raises: BadRequest.
    """
    path, _, range_text = (_default_path(tree) if said is None else said).partition("=")
    path = dotted_path(path)
    parts = path.split(".")
    index = next((number for number, part in enumerate(parts) if part.isdecimal()), None)
    if parts[0] != "chaos" or index is None:
        raise BadRequest(
            f"--trigger {path}: name the size of a step, such as {_candidates_text(tree) or 'chaos.0.for'}"
        )
    step, value = _at(tree, parts[: index + 1]), _at(tree, parts)
    least, dots, most = range_text.partition("..")
    if range_text and not dots:
        raise BadRequest(f"--trigger {said}: write a range after the path, such as 10ms..{range_text}")
    if value is None or step is None:
        raise BadRequest(
            f"--trigger {path}: the file has no such size; it has {_candidates_text(tree) or 'no step to vary'}"
        )
    name = _at(step, ["name"])
    key = ".".join(parts[1 : index + 1]) if name is None else str(name.value)
    return Trigger(path, sizes_of(most or value.value, least or None), _fault(step), key)


def step_in(plan: Plan, trigger: Trigger) -> Step:
    """The trigger's step in a plan. Raises BadRequest if it does not begin and end at known times."""
    step = next(candidate for candidate in plan.chaos if candidate.key == trigger.key)
    if step.at_ns is None or step.for_ns is None or step.jitter_ns or step.shortest_ns is not None:
        raise BadRequest(f"the trigger, {trigger.path}, needs `at` and `for` as fixed times, for its start and end")
    return step


def recovery_window(largest: Plan, trigger: Trigger) -> Window:
    """The second half of the time after the largest trigger ends. It is the same for all sizes.

    Raises: BadRequest if that is too short to judge.
    """
    step = step_in(largest, trigger)
    ends_ns = (step.at_ns or 0) + (step.for_ns or 0)
    rest_ns = largest.duration_ns - ends_ns
    timeout_ns = max(part.settings["timeout_ns"] for part in largest.workloads)
    if rest_ns < LEAST_REST * timeout_ns:
        needed_s = -(-(ends_ns + LEAST_REST * timeout_ns) // 10**9)
        raise BadRequest(
            f"the run ends {max(0, rest_ns) / 1e9:g} s after the largest trigger "
            f"({trigger.path}={trigger.sizes[-1]}), and clients wait for up to {timeout_ns / 1e9:g} s: too short to "
            f"see whether the service recovers. Give it {needed_s} s or more: --set duration={needed_s}s"
        )
    return Window(largest.duration_ns - rest_ns // 2, largest.duration_ns)


def _default_path(tree: Tree) -> str:
    paths = list(_candidate_paths(tree))
    if len(paths) == 1:
        return paths[0]
    if not paths:
        raise BadRequest(
            "no step of `chaos:` has both `at` and `for`: add the step that the service must recover from, such as "
            "chaos: [{at: 2s, surge: {factor: 4}, for: 2s}]"
        )
    raise BadRequest(f"several steps could be the trigger; name one by --trigger: {_candidates_text(tree)}")


def _candidates_text(tree: Tree) -> str:
    return ", ".join(_candidate_paths(tree))


def _candidate_paths(tree: Tree) -> Iterator[str]:
    """The path of `for` in each step that has both `at` and `for`."""
    for path in ("chaos", "chaos.steps"):
        steps = _at(tree, path.split("."))
        if steps is not None and isinstance(steps.value, list):
            for index, step in enumerate(steps.value):
                if isinstance(step.value, dict) and {"at", "for"} <= set(step.value):
                    yield f"{path}.{index}.for"


def _at(tree: Tree, parts: list[str]) -> Tree | None:
    """The value at a path; None if there is none."""
    for part in parts:
        inner: Any = tree.value
        if isinstance(inner, list) and part.isdecimal() and int(part) < len(inner):
            tree = inner[int(part)]
        elif isinstance(inner, dict) and part in inner:
            tree = inner[part]
        else:
            return None
    return tree


def _fault(step: Tree) -> str:
    """The name of the step's fault, which is the key whose value is a mapping."""
    assert isinstance(step.value, dict)
    return next((key for key, inner in step.value.items() if isinstance(inner.value, dict)), next(iter(step.value)))
