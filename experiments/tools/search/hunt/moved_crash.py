"""Moves a drawn crash between an early send and the sync of its handler's writes. With a fast disk, few fall there."""

from collections.abc import Iterator, Sequence
from random import Random
from typing import Any

from splitbrain.experiments.define.spec.quantities import duration_range_ns
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.counterexample.shrink.schedule import begins_ns


def with_moved_crash(document: dict[str, Any], sends_ns: Sequence[int], rng: Random) -> dict[str, Any] | None:
    """A drawn document with one crash just after one of its run's early sends; None if no crash can move there.

    The crash only moves to an earlier time, so the run is the same until then, and has as long to recover.
    """
    steps = list(document.get("chaos") or ())
    if not (moves := list(_moves(steps, sends_ns))):
        return None
    index, send_ns = rng.choice(moves)
    steps[index] = steps[index] | {"at": duration_text(int(send_ns) + 1)}
    return document | {"chaos": steps}


def _moves(steps: list[dict[str, Any]], sends_ns: Sequence[int]) -> Iterator[tuple[int, int]]:
    """The index of each crash, with each send since the steps before it have ended."""
    calm_ns = 0
    for at_ns, index in sorted((begins_ns(step), index) for index, step in enumerate(steps) if "at" in step):
        if "crash" in steps[index]:
            yield from ((index, send_ns) for send_ns in sends_ns if calm_ns <= send_ns < at_ns)
        calm_ns = max(calm_ns, at_ns + duration_range_ns(steps[index].get("for") or "0s")[1])
