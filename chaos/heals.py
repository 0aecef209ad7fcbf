"""Building blocks for faults with several steps: ending the fault undoes every step that it began."""

from collections.abc import Callable, Iterable, Iterator

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import MS
from splitbrain.chaos.fault import Resolve
from splitbrain.cluster.control import Control, Heal

LOOK_EVERY_NS = 20 * MS  # whether a node is up, or may go down


class Heals:
    """Keeps the cure (the undo call) of each step. Each may also be called earlier; a second call does nothing."""

    def __init__(self) -> None:
        self._cures: list[Heal] = []
        self._over = False

    def begin(self, cure: Heal) -> Heal:
        """Add the cure of a step that has begun."""
        if self._over:
            cure()
        self._cures.append(cure)
        return cure

    def end(self) -> None:
        """Undo all steps, the last first."""
        self._over = True
        while self._cures:
            self._cures.pop()()


def until_may_fall(resolve: Resolve, nodes: tuple[NodeId, ...]) -> Iterator[int]:
    """Moves that wait while too many servers would be down, with those of other faults."""
    while not resolve.may_fall(nodes):
        yield LOOK_EVERY_NS


def until_up(control: Control, nodes: tuple[NodeId, ...]) -> Iterator[int]:
    """Moves that wait until nodes have started: a process takes a while."""
    while any(map(control.is_starting, nodes)):
        yield LOOK_EVERY_NS


def restart_in_turn(
    control: Control,
    resolve: Resolve,
    nodes: Iterable[NodeId],
    stop: Callable[[NodeId], Heal],
    *,
    down_ns: int,
    pause_ns: int,
) -> Iterator[int]:
    """Moves that restart one node after another: each once it may be down and the one before is up.

    Args:
        stop: takes a node down; its cure brings it back.
    """
    for node in nodes:
        yield from until_may_fall(resolve, (node,))
        start = stop(node)
        if down_ns:
            yield down_ns
        start()
        yield from until_up(control, (node,))
        yield pause_ns
