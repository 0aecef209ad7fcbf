"""The trigger: a step of a file's `chaos:` whose size is varied; and the part of a run that shows its effect."""

from collections.abc import Iterator
from typing import Any, NamedTuple

from splitbrain.experiments.bad_request import BadRequest
from splitbrain.experiments.plan import Plan, Step
from splitbrain.experiments.spec.document import Tree
from splitbrain.experiments.tip.sizes import sizes_of

LEAST_REST = 4  # how long a run must continue after its trigger, in client time-outs


class Trigger(NamedTuple):
    """A step, and the setting that gives its size."""

    path: str  # of its size in the file, such as chaos.0.for
    sizes: tuple[str, ...]  # ascending
    fault: str  # what it does, such as surge
    key: str  # of the step in a plan


class Stretch(NamedTuple):
    """A part of a run. An operation belongs to it if its intended start is in it."""

    since_ns: int
    until_ns: int


def trigger_of(tree: Tree, said: str | None) -> Trigger:
    """The trigger of a file.

    Args:
        said: the path of its size, with or without a range: chaos.0.for, chaos.0.surge.factor=1..20. None: the length
            of the only step that has both `at` and `for`.

    Raises: BadRequest.
    """
    path, _, between = (_the_only_one(tree) if said is None else said).partition("=")
    parts = path.split(".")
    place = next((number for number, part in enumerate(parts) if part.isdecimal()), None)
    if parts[0] != "chaos" or place is None:
        raise BadRequest(f"--trigger {path}: name the size of a step, such as {_offered(tree) or 'chaos.0.for'}")
    step, value = _at(tree, parts[: place + 1]), _at(tree, parts)
    least, dots, most = between.partition("..")
    if between and not dots:
        raise BadRequest(f"--trigger {said}: write a range behind the path, such as 10ms..{between}")
    if value is None or step is None:
        raise BadRequest(f"--trigger {path}: the file has no such size; it has {_offered(tree) or 'no step to vary'}")
    name = _at(step, ["name"])
    key = ".".join(parts[1 : place + 1]) if name is None else str(name.value)
    return Trigger(path, sizes_of(most or value.value, least or None), _fault(step), key)


def step_in(plan: Plan, trigger: Trigger) -> Step:
    """The trigger's step in a plan. Raises BadRequest if it does not begin and end at known times."""
    step = next(one for one in plan.chaos if one.key == trigger.key)
    if step.at_ns is None or step.for_ns is None:
        raise BadRequest(f"the trigger, {trigger.path}, needs `at` and `for`, which say when it begins and ends")
    return step


def judged_stretch(largest: Plan, trigger: Trigger) -> Stretch:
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
            f"the run ends {max(0, rest_ns) / 1e9:g} s after the largest trigger ({trigger.path}={trigger.sizes[-1]}), "
            f"and clients wait for up to {timeout_ns / 1e9:g} s: too short to see whether the service comes back. "
            f"Give it {needed_s} s or more: --set duration={needed_s}s"
        )
    return Stretch(largest.duration_ns - rest_ns // 2, largest.duration_ns)


def _the_only_one(tree: Tree) -> str:
    found = list(_varied(tree))
    if len(found) == 1:
        return found[0]
    if not found:
        raise BadRequest(
            "no step of `chaos:` has both `at` and `for`: say what the service is to come back from, such as "
            "chaos: [{at: 2s, surge: {factor: 4}, for: 2s}]"
        )
    raise BadRequest(f"several steps could be the trigger; name one by --trigger: {_offered(tree)}")


def _offered(tree: Tree) -> str:
    return ", ".join(_varied(tree))


def _varied(tree: Tree) -> Iterator[str]:
    """The path of `for` in each step that has both `at` and `for`."""
    for path in ("chaos", "chaos.steps"):
        steps = _at(tree, path.split("."))
        if steps is not None and isinstance(steps.value, list):
            for place, step in enumerate(steps.value):
                if isinstance(step.value, dict) and {"at", "for"} <= set(step.value):
                    yield f"{path}.{place}.for"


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
