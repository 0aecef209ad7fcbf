"""What each kind of system can do, and how its runs differ: Python classes, programs and real servers.

Commands require an ability (`experiments/define/plan/abilities.py`) or read a field here; they don't test for a class.
So if a kind gains an ability, only its record changes. A run never mixes kinds.
"""

from typing import Literal, NamedTuple, TypeAlias

from splitbrain.actors.node import Actor
from splitbrain.actors.programs.process import ProcessActor
from splitbrain.actors.real.container import ContainerActor
from splitbrain.cluster.fabric_table import RAY

Ability: TypeAlias = Literal["simulate", "step", "repeat", "read_state", "read_messages", "steer"]

NEEDS: dict[Ability, str] = {
    "simulate": "the simulator",
    "step": "the simulator's virtual time",
    "repeat": "the simulator to repeat a run",
    "read_state": "to read the state of nodes",
    "read_messages": "messages that name their operation",
    "steer": "to keep the order of timers on Ray",
}
"""Ability -> what a command needs if it requires that ability, for messages."""


class SystemKind(NamedTuple):
    """One kind of system. The defaults are those of a Python class."""

    title: str  # for headings
    clause: str  # for messages, after the name of a run or a file
    abilities: frozenset[Ability]
    may_diverge: bool = False  # whether only a second run shows that it repeats
    has_pipes: bool = False  # whether the simulator holds pipes to its nodes, which a fork would inherit
    is_slow: bool = False  # whether a simulated run takes seconds, so that a hunt makes few and stops at a failure
    implicit_checks: tuple[str, ...] = ()  # which every run has
    checks_clients: bool = False  # whether clients run foreign code, so that a run fails if none gets an answer
    has_default_final: bool = False  # whether it gets a final phase if a check needs one
    has_handshake: bool = False  # whether a node must be initialised before an order can begin
    first_number: int = 1  # in the name of the first server
    spares_clients: bool = False  # whether network faults spare the links of clients
    about_logs: str = ""  # for reports
    has_containers: bool = False  # whether its nodes are real servers, on either clock
    needs_simulator: bool = False  # whether it can't run on Ray

    def can(self, ability: Ability) -> bool:
        return ability in self.abilities

    def fabric(self, wanted: str) -> str:
        """The fabric of its runs. What can't be simulated runs on Ray, whichever fabric is wanted."""
        return wanted if self.can("simulate") else RAY

    def why_not_on(self, fabric: str) -> str | None:
        """Why it can't run on a fabric, with the remedy; None if it can."""
        if self.needs_simulator and fabric == RAY:
            return "servers with `clock: virtual` need the simulator; leave out --fabric ray, or set `clock: real`"
        return None

    def why_not(self, ability: Ability, what: str, subject: str) -> str | None:
        """Why `what`, a command that requires an ability, can't take `subject`, a run or a file; None if it can."""
        if self.can(ability):
            return None
        hint = " without `clock: virtual`" if self is REAL_SERVER and VIRTUAL_SERVER.can(ability) else ""
        return f"{what} needs {NEEDS[ability]}, and {subject} {self.clause}{hint}"


EMULATED = SystemKind("Emulated nodes", "runs emulated nodes", frozenset(NEEDS))

PROGRAM = SystemKind(
    "Programs",
    "runs a program",
    frozenset({"simulate", "step", "repeat", "read_messages"}),
    may_diverge=True,
    has_pipes=True,
    is_slow=True,
    implicit_checks=("servers-up",),
    has_default_final=True,
    has_handshake=True,
    first_number=0,  # as in Maelstrom
    spares_clients=True,
    about_logs="They hold standard error.",
)

REAL_TIME_PROGRAM = PROGRAM._replace(
    clause="runs in real time (`clock: real`)", abilities=frozenset({"simulate", "read_messages"})
)

REAL_SERVER = SystemKind(
    "Real servers",
    "runs real servers",
    frozenset(),
    implicit_checks=("servers-up",),
    checks_clients=True,
    about_logs="A probe's log has the errors of the client that polls a server.",
    has_containers=True,
)

VIRTUAL_SERVER = REAL_SERVER._replace(
    abilities=frozenset({"simulate", "step", "repeat"}),
    may_diverge=True,
    has_pipes=True,
    is_slow=True,
    needs_simulator=True,
)


def system_kind(system: type[Actor], clock: object = None) -> SystemKind:
    """The kind of a system, whose setting `clock` has this value; None if it has no such setting."""
    if issubclass(system, ContainerActor):
        return VIRTUAL_SERVER if clock == "virtual" else REAL_SERVER
    if not issubclass(system, ProcessActor):
        return EMULATED
    return REAL_TIME_PROGRAM if clock == "real" else PROGRAM
