"""Building blocks for multi-step faults: healing the fault undoes every step that it began.

The generators here are parts of an `Injected.moves`: they yield the times to wait, in ns.
"""

from collections.abc import Callable, Iterable, Iterator

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import MS
from splitbrain.chaos.fault import Resolve
from splitbrain.cluster.control import Control, Heal

POLL_INTERVAL_NS = 20 * MS  # how often to check whether a node is up, or may go down


class Heals:
    """Collects the heal function of each step. Each may also be called earlier; a second call does nothing."""

    def __init__(self) -> None:
        self._heals: list[Heal] = []
        self._over = False

    def begin(self, cure: Heal) -> Heal:
        """Add the heal function of a step that has begun, and return it. After `end` it is called at once."""
        if self._over:
            cure()
        self._heals.append(cure)
        return cure

    def end(self) -> None:
        """Undo all steps, in reverse order."""
        self._over = True
        while self._heals:
            self._heals.pop()()


def until_may_go_down(resolve: Resolve, nodes: tuple[NodeId, ...]) -> Iterator[int]:
    """Wait until `nodes` may go down without exceeding the limit, counting servers that other faults took down."""
    while not resolve.may_fall(nodes):
        yield POLL_INTERVAL_NS


def until_up(control: Control, nodes: tuple[NodeId, ...]) -> Iterator[int]:
    """Wait until `nodes` have started: on Ray a process takes a while."""
    while any(map(control.is_starting, nodes)):
        yield POLL_INTERVAL_NS


def restart_in_turn(
    control: Control,
    resolve: Resolve,
    nodes: Iterable[NodeId],
    stop: Callable[[NodeId], Heal],
    *,
    down_ns: int,
    pause_ns: int,
) -> Iterator[int]:
    """Restart nodes one after another, each once it may go down and the previous one is up.

    Args:
        stop: takes a node down, and returns the function that restarts it.
    """
    for node in nodes:
        yield from until_may_go_down(resolve, (node,))
        start = stop(node)
        if down_ns:
            yield down_ns
        start()
        yield from until_up(control, (node,))
        yield pause_ns
