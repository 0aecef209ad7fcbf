"""What a simulation says about itself when a condition has not come to hold."""

import reprlib
from collections.abc import Iterable, Iterator

from splitbrain.cluster.journal import FaultInjected
from splitbrain.cluster.sim.node_state import NodeState
from splitbrain.experiments.run.stepped_run import SteppedRun
from splitbrain.experiments.text.node_ranges import short_lists

_SHORT = reprlib.Repr()
_SHORT.maxdict, _SHORT.maxstring, _SHORT.maxother = 6, 80, 80


def circumstances(run: SteppedRun, inspected: Iterable[NodeState], open_requests: Iterable[object]) -> Iterator[str]:
    """Lines for the error: what the condition read last, the faults in force, and the requests without an answer."""
    lines = []
    for state in inspected:
        read = state.attributes_read()
        lines += [f"{state.name}.{name} is {_SHORT.repr(value)}" for name, value in read.items()] or [repr(state)]
    yield from dict.fromkeys(lines)
    for _, _, event in run.entries():
        if isinstance(event, FaultInjected) and run.controller.is_in_force(event.number):
            yield f"in force: {event.fault} {short_lists(event.detail)}"
    yield from map(repr, open_requests)
