"""Command: a shell command runs in the containers of real servers, and another at the heal."""

from random import Random
from typing import ClassVar, Literal

from splitbrain.actors.node import Actor
from splitbrain.actors.real.container import ContainerActor
from splitbrain.actors.settings import SECOND, DurationNs, Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.cluster.control import Control


class Command(Fault, kw_only=True, frozen=True):
    """Run a shell command in the container and folder of each real server of `nodes`, whether it is up or down.

    The command sees the server's environment variables, and $PIDS lists the server's process ids. At the heal,
    `at_heal` runs on the same nodes, and then the servers that have exited restart. A command that fails or times out
    makes the run not ok, unless the step has `allow_empty: true`.
    """

    effects: ClassVar = ()
    stops: ClassVar = True
    cuts: ClassVar = False
    waits_for_starts: ClassVar = True

    nodes: Target
    run: str  # the command, for `sh -e`
    at_heal: str = ""  # the command to run when the fault heals
    timeout_ns: DurationNs = 30 * SECOND  # each command is killed after this time
    may_stop: Literal["all", "nodes", "nobody"] = "nodes"  # the servers that the command may stop or remove
    stop_within_ns: DurationNs = 3 * SECOND
    """How long after each command those servers may exit with an error; later they may only exit cleanly."""

    def problems(self) -> list[tuple[str, str]]:
        problems = [(key, "it has a NUL character") for key in ("run", "at_heal") if "\0" in getattr(self, key)]
        if not self.run.strip():
            problems.append(("run", "it is empty; write a shell command, such as kill -TERM $PIDS"))
        if self.timeout_ns <= 0:
            problems.append(("timeout_ns", "it must be above 0"))
        return problems

    def lacks(self, system: type[Actor]) -> str | None:
        return None if issubclass(system, ContainerActor) else "has no container in which a command could run"

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes, shell, may_fail = resolve(self.nodes), control.shell, control.allows_empty
        stoppable = {"all": tuple(control.topology.servers), "nodes": nodes, "nobody": ()}[self.may_stop]

        def run(command: str) -> None:
            shell.run(
                nodes,
                command,
                timeout_ns=self.timeout_ns,
                may_fail=may_fail,
                may_stop=stoppable,
                stop_within_ns=self.stop_within_ns,
            )

        def heal() -> None:
            if self.at_heal:
                run(self.at_heal)
            shell.restart_exited(stoppable)

        run(self.run)
        return Injected(nodes, control.topology.names(nodes), heal)
