"""Rewrites restarts that have `for` or `until`, which a file of the user's may not have.

Tools give a length to any fault that they draw, and stored files may have such steps.
"""

from collections.abc import Iterator
from typing import Any

from splitbrain.chaos.faults.restart import Restart
from splitbrain.experiments.define.spec.quantities import duration_ns, duration_range_ns
from splitbrain.experiments.define.spec.setting_text import duration_text

ENDS = ("for", "until")


def without_restart_ends(value: Any) -> Any:
    """A part of a document whose restarts keep their servers down as long as before, but have no end of their own."""
    if isinstance(value, list):
        return list(map(without_restart_ends, value))
    if _is_restart_with_end(value):
        return next(_equivalent_steps(value))
    if not isinstance(value, dict):
        return value
    if isinstance(value.get("sequence"), list):
        value = value | {"sequence": [step for written in value["sequence"] for step in _equivalent_steps(written)]}
    return {key: without_restart_ends(inner) for key, inner in value.items()}


def _is_restart_with_end(value: Any) -> bool:
    return isinstance(value, dict) and "restart" in value and any(key in value for key in ENDS)


def _equivalent_steps(step: Any) -> Iterator[Any]:
    """A `for` below `down` brings the servers back early. One above it only delays the next step of a sequence."""
    if not _is_restart_with_end(step):
        yield step
        return
    restart = {key: value for key, value in step.items() if key not in ENDS}
    settings = step["restart"] if isinstance(step["restart"], dict) else {"nodes": step["restart"]}
    try:
        _, for_ns = duration_range_ns(step.get("for"))
        down_ns = duration_ns(settings["down"]) if "down" in settings else Restart(nodes=()).down_ns
    except ValueError:  # there is no `for`, or a scenario has a placeholder for the time
        yield restart
        return
    if for_ns < down_ns:
        restart["restart"] = settings | {"down": duration_text(for_ns)}
    yield restart
    if for_ns > down_ns:
        yield {"wait": duration_text(for_ns - down_ns)}
