"""Reads the `chaos:` of a file as the kinds of faults that a hunt draws from."""

import re
from collections.abc import Iterator
from typing import Any

from splitbrain.chaos.effects import declares_effects
from splitbrain.chaos.targets import TELLER
from splitbrain.chaos.user_fault import fault_named
from splitbrain.experiments.define.spec import mixes
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.fitted import fit, missing_target, schedule_of, valid_systems, why_left_out
from splitbrain.experiments.define.spec.parts import topology_of
from splitbrain.experiments.define.spec.quantities import duration_ns, duration_range_ns
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.define.spec.systems import short_name
from splitbrain.experiments.tools.search.hunt.compound_steps import (
    fault_name,
    faults_in,
    is_compound,
    why_not_whole,
    with_lengths,
    with_random_hits,
)
from splitbrain.experiments.tools.search.hunt.search_space import Kind, as_template, fault_key

TIMES = ("at", "every", "random", "jitter", "count", "start", "end", "for")
"""The keys of a step that set its timing."""
ONCE = "10s"
"""The interval assumed for a fault that the file injects only once."""

REQUEST = "request"


def kinds_of(tree: Tree, file: Any) -> Iterator[Kind]:
    """The kinds of the file's steps and of its mixes, except mix steps that don't fit the system or cluster."""
    for step in (*_single_steps(tree), *_steps_of_mixes(tree, file)):
        yield from _kind(step)


def _steps_of_mixes(tree: Tree, file: Any) -> Iterator[dict[str, Any]]:
    chaos = chaos_of(tree)
    systems, beyond, topology = valid_systems(file), bool(chaos.get("beyond_fault_model")), topology_of(file)
    for name in chaos.get("mixes", []):
        for step, model in zip(mixes.plain_steps(name), mixes.load(name), strict=True):
            if fit(model, systems, beyond=beyond).step is not None and missing_target(model, topology) is None:
                yield step


def not_drawn(tree: Tree, file: Any, safety_ns: int) -> Iterator[str]:
    """Notes on the faults of a file and of its mixes that a hunt never injects."""
    names = " and ".join(dict.fromkeys(short_name(system.name) for system in valid_systems(file)))
    yield from why_left_out(schedule_of(file).left_out, names)
    chaos = chaos_of(tree)
    for number, step in enumerate(_steps_with_lengths(tree, file), 1):
        if (note := _left_out_of(step, safety_ns)) is not None:
            yield f"step {number} of chaos {note}"
    for name in (fault_name(step) for step in _steps_of_mixes(tree, file) if not any(_kind(step))):
        yield f"the {name} of a mix is left out, since a hunt can't draw it"
    if ignored := [key for key in ("steady_state", "stop_when") if chaos.get(key)]:
        yield f"left out, since a hunt draws the times of a run: {' and '.join(ignored)} of chaos"


def _left_out_of(step: dict[str, Any], safety_ns: int) -> str | None:
    """What a hunt does not try of a step, and why, as the rest of a sentence; None if it tries all."""
    if not is_compound(step):
        if "wait" in step or any(_kind(step)) or _is_user_defined(step) or _is_timed_request(step):
            return None
        return f"is left out, since a hunt can't draw its {fault_name(step)}"
    if (why := why_not_whole(step, safety_ns)) is None:
        return None
    lost = [fault_name(one) for one in _apart(step) if not (any(_kind(one)) or _is_user_defined(one))]
    but = f", except for {' and '.join(dict.fromkeys(lost))}" if lost else ""
    return f"is not tried as a whole, since {why}; its faults are drawn one by one{but}"


def compound_steps(tree: Tree, file: Any, safety_ns: int) -> Iterator[dict[str, Any]]:
    """The file's blocks and triggered steps that a run can have as a whole."""
    steps = filter(is_compound, _steps_with_lengths(tree, file))
    return (step for step in steps if any(faults_in(step)) and why_not_whole(step, safety_ns) is None)


def _steps_with_lengths(tree: Tree, file: Any) -> list[dict[str, Any]]:
    topology = topology_of(file)
    assert topology is not None
    steps = chaos_of(tree).get("steps", [])
    return [with_lengths(step, len(topology.servers)) if is_compound(step) else step for step in steps]


def _single_steps(tree: Tree) -> Iterator[dict[str, Any]]:
    """The file's steps, with blocks and triggered steps taken apart."""
    for step in with_random_hits(chaos_of(tree).get("steps", [])):
        yield from _apart(step) if is_compound(step) else (step,)


def _apart(compound: dict[str, Any]) -> Iterator[dict[str, Any]]:
    """A step for each fault of a block or a triggered step, which recurs as often as that, and waits for nothing."""
    between = compound.get("random", {}).get("between") or compound.get("every") or ONCE
    heal = compound.get("random", {}).get("heal")
    for inner in faults_in(compound):
        step = {key: value for key, value in inner.items() if key not in ("when", "after", "timeout", "repeat")}
        name = fault_name(step)
        key = "with" if "fault" in step else name
        if isinstance(step.get(key), dict):
            step[key] = {setting: _without_teller(value) for setting, value in step[key].items()}
        step = _with_length({"at": compound.get("at"), **step})
        fault = fault_named(name)
        ends = "for" in step or "until" in step or fault.is_momentary or fault.ends_with_its_moves
        if heal and not ends:
            step, ends = step | {"for": heal}, True
        yield step | {"at": "0s"} | ({"every": between} if ends else {})


def _without_teller(value: Any) -> Any:
    """A setting with any server in place of the one that has emitted the awaited event."""
    if isinstance(value, list):
        return list(map(_without_teller, value))
    return re.sub(rf"^(not )?{TELLER}\b", r"\1random", value) if isinstance(value, str) else value


def chaos_of(tree: Tree) -> dict[str, Any]:
    """The file's chaos as a mapping, however it was written."""
    assert isinstance(tree.value, dict)
    chaos = tree.value["chaos"].plain() if "chaos" in tree.value else []
    if isinstance(chaos, str):
        return {"mixes": [chaos]}
    if isinstance(chaos, list):
        chaos = {"steps": chaos}
    return {**chaos, "steps": [_with_length(step) for step in chaos.get("steps", [])]}


def _with_length(step: dict[str, Any]) -> dict[str, Any]:
    """A step with `for` in place of a time in `until`, so that it can begin at any time."""
    try:
        until_ns = duration_ns(step.get("until"))
    except ValueError:  # a condition, or no `until`
        return step
    begin_ns, _ = duration_range_ns(step.get("at") or step.get("start") or "0s")
    others = {key: value for key, value in step.items() if key != "until"}
    return {**others, "for": duration_text(max(1, until_ns - begin_ns))}


def user_defined_steps(tree: Tree) -> Iterator[dict[str, Any]]:
    """The file's steps with user-defined faults that declare no effects, without their start times."""
    for step in filter(_is_user_defined, _single_steps(tree)):
        yield {key: value for key, value in step.items() if key not in (*TIMES[:-1], "name", "until")}


def _is_user_defined(step: dict[str, Any]) -> bool:
    """Whether a step has a user-defined fault that declares no effects, and ends at no condition."""
    return _is_undeclared(step) and not isinstance(step.get("until"), str)


def _is_undeclared(step: dict[str, Any]) -> bool:
    return "fault" in step and not declares_effects(fault_named(step["fault"]))


def timed_requests(tree: Tree) -> Iterator[dict[str, Any]]:
    """The file's requests that wait for no event. Every run has them as written."""
    return filter(_is_timed_request, with_random_hits(chaos_of(tree).get("steps", [])))


def _is_timed_request(step: dict[str, Any]) -> bool:
    return REQUEST in step and not is_compound(step)


def _kind(step: dict[str, Any]) -> Iterator[Kind]:
    """Yield the Kind of a step; nothing for waits, requests and faults that declare no effects."""
    untimed = {key: value for key, value in as_template(step).items() if key not in (*TIMES, "name")}
    fault = fault_key(untimed)
    if fault is None or fault == REQUEST or _is_undeclared(step):
        return
    between = step.get("random", {}).get("between") or step.get("every")
    heal = step.get("random", {}).get("heal") or step.get("for")
    if between is None and heal is not None and any(duration_range_ns(step.get("at", "0s"))):
        between = ONCE  # a one-time fault, not one that is active from the start
    weight = 1e9 / duration_ns(between) if between else 0.0
    yield Kind(untimed, fault, weight, None if heal is None else sum(duration_range_ns(heal)) // 2)
