"""The base class of faults that change a cluster's members: without an end in the file, the change stays.

Like an operator, the fault repeats its request for a while, since servers may be down or without a leader. It repeats
the request that takes the change back as well.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import ClassVar

from splitbrain.actors.message import NodeId
from splitbrain.actors.operator import ASK_EVERY_NS, ASKS, ChangeMembers
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.cluster.control import Control


class ClusterFault(Fault, kw_only=True, frozen=True):
    """Changes the members while it lasts, or for good without an end. A subclass names those that join and leave."""

    cuts: ClassVar = False

    asks: ClassVar = (ChangeMembers,)
    stays: ClassVar = True

    def change(self, control: Control, resolve: Resolve) -> ChangeMembers:
        """The members that join and leave. Raises NotInjected."""
        raise NotImplementedError

    def detail(self, control: Control, change: ChangeMembers) -> str:
        """The fault in words."""
        raise NotImplementedError

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        change = control.numbered(self.change(control, resolve))
        back = ChangeMembers(change.leaving, change.coming)
        return_them = control.leave_out(() if change.coming else change.leaving)
        servers = control.topology.fellows((*change.leaving, *change.coming))
        control.deliver(servers, change)

        def heal() -> None:
            nonlocal back
            back = control.numbered(back)  # numbered now: the higher number is the later command
            return_them()
            control.deliver(servers, back)

        return Injected(
            (*change.leaving, *change.coming),
            self.detail(control, change),
            heal,
            moves=ask_again(control, servers, lambda: change),
            mending=ask_again(control, servers, lambda: back),
        )


def ask_again(control: Control, servers: tuple[NodeId, ...], change: Callable[[], ChangeMembers]) -> Iterator[int]:
    """Repeat a request for some seconds."""
    for _ in range(ASKS):
        yield ASK_EVERY_NS
        control.deliver(servers, change())
