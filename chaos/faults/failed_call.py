"""Failed call: one system call of a real server returns an error, and has no effect."""

import errno
from random import Random
from typing import ClassVar, Literal, TypeAlias

from splitbrain.actors.node import Actor
from splitbrain.actors.real.container import ContainerActor
from splitbrain.actors.settings import Target
from splitbrain.chaos.fault import Fault, Injected, NobodyToHit, Resolve
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording

Errno: TypeAlias = Literal["EIO", "ENOSPC", "EDQUOT", "EROFS", "EACCES", "EMFILE", "ENOMEM", "ENOBUFS"]


class FailedCall(Fault, frozen=True):
    """Fail the one system call of `nodes` that the step's `during` names; only for real servers in virtual time.

    A server that exits within 5 s is restarted, and its exit does not count as a violation.
    """

    effects: ClassVar = ()
    is_momentary: ClassVar = True
    cuts: ClassVar = False
    wording: ClassVar = BuiltInWording(begins="the next call of {nodes} will fail with {rest}")

    nodes: Target
    error: Errno = "EIO"  # what the call returns

    def lacks(self, system: type[Actor]) -> str | None:
        return None if issubclass(system, ContainerActor) else "has no container, and makes no system calls"

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes = control.fail_call(resolve(self.nodes), getattr(errno, self.error))
        if not nodes:
            raise NobodyToHit("another fault has stopped the server at that call")
        return Injected(nodes, f"{control.topology.names(nodes)} {self.error}", lambda: None)
