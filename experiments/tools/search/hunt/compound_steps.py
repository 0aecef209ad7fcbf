"""Blocks and triggered steps of a file's schedule: their single faults, and how a run gets one of them as a whole.

A whole step must end before the recovery phase, in which checkers expect that no fault is active. So it needs a length
that is known before the run.
"""

from collections.abc import Collection, Iterator
from typing import Any

from splitbrain.actors.settings import MS
from splitbrain.chaos.fault_groups import ADD_UP, UNSAFE
from splitbrain.chaos.targets import HIT_BY
from splitbrain.chaos.user_fault import fault_named
from splitbrain.cluster.streams import stream
from splitbrain.experiments.define.spec.parts import fault_of_step
from splitbrain.experiments.define.spec.quantities import duration_ns, duration_range_ns
from splitbrain.experiments.define.spec.schedule import step_model
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.hunt.fault_limits import BLOCKS
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace, as_template, fault_key

Step = dict[str, Any]

STARTS = ("at", "every", "random", "start", "end", "after")
"""The keys that a drawn time replaces."""
WHOLE = 0.5
"""Probability that a run has a block or a triggered step as a whole."""


def is_compound(step: Step) -> bool:
    """Whether a step is a block, or waits for an event or another step."""
    return any(step.get(key) for key in (*BLOCKS, "when", "after"))


def faults_in(step: Step) -> Iterator[Step]:
    """The steps inside a step, or the step itself, that name a fault."""
    if (block := _block_of(step)) is not None:
        for inner in step[block]:
            yield from faults_in(inner)
    elif "wait" not in step:
        yield step


def fault_name(step: Step) -> str:
    """The name or the path of the fault in a step that `faults_in` has yielded."""
    name = fault_key(as_template({key: value for key, value in step.items() if not _is_jitter_time(key, value)}))
    assert name is not None
    return name


def with_lengths(step: Step, servers: int) -> Step:
    """The step with `for` on each fault that ends by itself, such as `restart`: the time it takes on all servers."""
    if (block := _block_of(step)) is not None:
        return step | {block: [with_lengths(inner, servers) for inner in step[block]]}
    if step.keys() & {"wait", "for"} or not fault_named(fault_name(step)).ends_with_its_moves:
        return step
    lasts_ns = fault_of_step(step_model().model_validate(step)).moves_ns(servers)
    return step | {"for": duration_text(lasts_ns)} if lasts_ns else step


def with_random_hits(value: Any, names: Collection[str] = ()) -> Any:
    """A step or a setting with `random` in place of each `hit by NAME`, except for these names."""
    if isinstance(value, dict):
        return {key: with_random_hits(inner, names) for key, inner in value.items()}
    if isinstance(value, list):
        return [with_random_hits(inner, names) for inner in value]
    if isinstance(value, str) and (match := HIT_BY.match(value.removeprefix("not "))) and match[1] not in names:
        return value.replace(match[0], "random")
    return value


def why_not_whole(step: Step, safety_ns: int) -> str | None:
    """Why a hunt can't try a compound step as a whole in a safety phase of this length; None if it can."""
    for inner in faults_in(step):
        if (name := fault_name(inner)) in (*UNSAFE, *ADD_UP):
            return f"its {name} may exceed what the system survives beside other faults"
        if "for" not in inner and not fault_named(name).is_momentary:
            return f"its {name} has no `for`"
    if (longest_ns := _longest_ns(step)) + MS > safety_ns:
        return f"it may last {duration_text(longest_ns)}, and faults must end within {duration_text(safety_ns)}"
    return None


def whole_steps_of(space: SearchSpace, seed: int, safety_ns: int) -> Iterator[Step]:
    """Some of the file's compound steps. One with `when` keeps its trigger, and any other gets a new time."""
    for index, written in enumerate(space.compound):
        rng, latest_ns = stream(seed, "hunt", "whole", index), safety_ns - _longest_ns(written)
        if rng.random() >= WHOLE or latest_ns < MS:  # a program's run may be shorter than its file's
            continue
        step = with_random_hits(written, set(_names(written)))
        step = _among_other_faults(step, keeps_names=step != with_random_hits(step))
        if step.get("when"):
            timeout_ns = min(latest_ns, duration_ns(step["timeout"])) if "timeout" in step else latest_ns
            yield step | {"timeout": duration_text(timeout_ns)}
        else:
            step = {key: value for key, value in step.items() if key not in (*STARTS, "count")}
            step = {key: value for key, value in step.items() if not _is_jitter_time(key, value)}
            yield {"at": duration_text(rng.randrange(0, latest_ns, MS)), **step}


def _names(step: Step) -> Iterator[str]:
    if step.get("name"):
        yield step["name"]
    if (block := _block_of(step)) is not None:
        for inner in step[block]:
            yield from _names(inner)


def _among_other_faults(step: Step, *, keeps_names: bool) -> Step:
    """A step whose targets may be down already. It keeps names only for `hit by`: drawn steps may have them too."""
    step = {key: value for key, value in step.items() if keeps_names or key != "name"}
    if (block := _block_of(step)) is not None:
        return step | {block: [_among_other_faults(inner, keeps_names=keeps_names) for inner in step[block]]}
    return step if "wait" in step else step | {"allow_empty": True}


def _longest_ns(step: Step) -> int:
    if (block := _block_of(step)) is None:
        once_ns = duration_range_ns(step.get("wait") or step.get("for") or "0s")[1]
    else:
        lengths_ns = list(map(_longest_ns, step[block]))
        once_ns = sum(lengths_ns) if block == "sequence" else max(lengths_ns)
    return once_ns * int(step.get("repeat", 1))


def _block_of(step: Step) -> str | None:
    return next((key for key in BLOCKS if step.get(key)), None)


def _is_jitter_time(key: str, value: Any) -> bool:
    """Whether this is the jitter of `every`, and not the fault of that name."""
    return key == "jitter" and isinstance(value, str)
