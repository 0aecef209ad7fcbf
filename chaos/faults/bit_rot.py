"""Bit rot: data on a disk becomes unreadable; a checksum shows it when the node starts."""

from random import Random
from typing import Annotated, ClassVar, Literal

from splitbrain.actors.node import Actor
from splitbrain.actors.real.container import ContainerActor
from splitbrain.actors.settings import Most, Size, Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording


class BitRot(Fault, frozen=True, omit_defaults=True):
    """Crash `nodes`, and corrupt a random entry in one of their logs.

    After the restart, the log ends before that entry.

    On a real server, it damages the files that match `files`, so the server may exit or refuse to start. If no file
    matches, the run is not ok, unless the step has `allow_empty: true`. Only regular files in the node's folder match.
    The fault follows no symbolic links, and skips a file that has a hard link outside that folder.
    """

    effects: ClassVar = ()
    stops: ClassVar = True
    takes_down: ClassVar = True
    wording: ClassVar = BuiltInWording(
        begins="{nodes} crash{es}, and one log entry on the disk is corrupted",
        rewords=("a log item rotten", "with a corrupted log entry"),
    )

    nodes: Target
    files: str | None = None  # a pattern of paths in a real server's folder, in which `*` matches `/` too
    how: Literal["flip", "truncate", "delete"] = "flip"  # what happens to a file
    pick: Literal["random", "newest", "all"] = "random"  # which of the matching files to damage
    bits: Annotated[int, Most(1_000_000)] = 1  # how many random bits `flip` changes in each file
    by: Size | None = None  # how much `truncate` cuts off; by default a random part

    def problems(self) -> list[tuple[str, str]]:
        if self.files is None:
            is_plain = (self.how, self.pick, self.bits, self.by) == ("flip", "random", 1, None)
            return [] if is_plain else [("", "how, pick, bits and by need `files`, such as files: '*.log'")]
        problems = []
        if not self.files or self.files.startswith(("/", "~")) or ".." in self.files.split("/"):
            problems.append(("files", "it must stay inside the node's folder; write a pattern such as 'data/*.log'"))
        if self.bits < 1 or (self.bits > 1 and self.how != "flip"):
            problems.append(("bits", "it must be at least 1, and needs how: flip"))
        if self.by is not None and (self.by < 1 or self.how != "truncate"):
            problems.append(("by", "it must be at least 1 byte, and needs how: truncate"))
        return problems

    def lacks(self, system: type[Actor]) -> str | None:
        if issubclass(system, ContainerActor):
            return None if self.files else "is real, so bit_rot needs a pattern, such as files: '*.log'"
        return "has no real files, so bit_rot can't take `files`" if self.files else None

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes = resolve(self.nodes)
        restart = control.crash(nodes)
        if self.files is None:
            control.damage(nodes, "rotten")
            return Injected(nodes, f"{control.topology.names(nodes)} a log item rotten", restart)
        from splitbrain.cluster.processes.file_damage import FileDamage  # imported late: few runs have real servers

        for node in nodes:
            damage = FileDamage(self.files, self.how, self.pick, self.bits, self.by, seed=rng.getrandbits(64))
            control.shell.damage(node, damage, may_fail=control.allows_empty)
        return Injected(nodes, f"{control.topology.names(nodes)} {self.how} {self.files}", restart)
