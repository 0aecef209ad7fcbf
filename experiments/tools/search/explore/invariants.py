"""The invariants that read more than one node's state: `check_with_peers` and `check_with_history`."""

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from typing import Any, NamedTuple, TypeAlias

from splitbrain.actors.invariant_results import check_invariant
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.cluster.guard.exits import exiting_line
from splitbrain.cluster.sim.copies import detached
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.tools.search.explore.fingerprint import fingerprint
from splitbrain.experiments.tools.search.explore.symbolic_time import NeedsNumbers, branches, time_of
from splitbrain.experiments.tools.search.explore.transitions import Numbered, Transition, Transitions
from splitbrain.experiments.tools.search.explore.zone import NEXT, Guard, Zone

NO_VARIABLES = 0


class Passed(NamedTuple):
    """What invariants that hold leave behind."""

    variables: int  # the number of the history variables
    changed: tuple[tuple[NodeId, int], ...] = ()  # the nodes whose actors they have changed, with their new states

    def applied_to(self, locals_: tuple[int, ...]) -> tuple[int, ...]:
        """The states of all nodes afterwards."""
        for node, local in self.changed:
            locals_ = (*locals_[:node], local, *locals_[node + 1 :])
        return locals_


Outcome: TypeAlias = tuple[tuple[Guard, ...], Passed | None]
"""(the times at which it happens, None if an invariant is broken)."""


class Check(NamedTuple):
    """The invariants that are called after one handler."""

    copy: Actor | None  # of the actor after it; None for the last handler of a step
    has_peers: bool
    has_history: bool


class Invariants:
    """Checks each transition once for each state of the peers and of the history variables."""

    def __init__(self, topology: Topology, transitions: Transitions, *, follows: bool) -> None:
        """Args:
        follows: as `Target.follows_invariants`.
        """
        self._topology, self._transitions, self._follows = topology, transitions, follows
        self._variables: Numbered[dict[Any, Any]] = Numbered()
        self._variables.number({}, fingerprint({}))
        self._known: dict[tuple[int, int, tuple[int, ...]], list[Outcome]] = {}

    def after(self, node: NodeId, transition: Transition, locals_: tuple[int, ...], variables: int) -> list[Outcome]:
        """The outcomes of the checks after each handler of a transition. Raises NeedsNumbers.

        Args:
            locals_: the states after it of the nodes that have started; empty to skip `check_with_peers`.
        """
        servers = self._topology.peers(node)
        states = locals_[servers[0] : servers[-1] + 1] if node in self._transitions.read_by_peers else ()
        key = transition.number, variables, states
        if key not in self._known:
            self._transitions.hidden.classes.begin()  # leaving that context takes longer than most checks
            self._known[key] = self._outcomes(node, transition, dict(zip(servers, states, strict=False)), variables)
        return self._known[key]

    def _outcomes(
        self, node: NodeId, transition: Transition, states: Mapping[NodeId, int], variables: int
    ) -> list[Outcome]:
        timing = transition.timing
        has_history = node in self._transitions.with_history and transition.synced is None
        checks = [Check(copy, bool(states), has_history) for copy in (*transition.between, None)][transition.is_sync :]
        checks += (Check(copy, has_peers=False, has_history=True) for copy in transition.synced or ())
        states = {**states, node: transition.local}
        outcomes: list[Outcome] = [((), Passed(variables))]
        for check in checks:
            names = {NEXT: timing.now} | {new: old for old, new in timing.names if check.copy is None}
            before, outcomes = outcomes, []
            for guards, earlier in before:
                for more, after in self._check(node, check, states, before=earlier, now_ns=timing.now_ns):
                    outcomes.append(((*guards, *(guard.renamed(names) for guard in more)), after))
        passed = {after for _, after in outcomes if after is not None}
        if len(passed) == 1:  # times that the checks have compared need not tell the states apart
            return [*(outcome for outcome in outcomes if outcome[1] is None), ((), passed.pop())]
        return outcomes

    def _actor(self, local: int, now_ns: int) -> Actor:
        lone = self._transitions.kept.nodes[local]
        lone.now_ns = now_ns if type(now_ns) is int else time_of(NEXT)
        return lone.node.actor

    def _check(
        self, node: NodeId, check: Check, states: Mapping[NodeId, int], *, before: Passed | None, now_ns: int
    ) -> Iterator[tuple[Sequence[Guard], Passed | None]]:
        if before is None:
            yield (), None
            return
        states = {**states, **dict(before.changed)}
        for branch in branches(Zone({})):
            if (private := self._transitions.hidden.private) is not None:
                private.use()  # each actor has its own class attributes then
            actors = {server: self._actor(local, now_ns) for server, local in states.items()}
            if check.copy is not None:
                actors[node] = check.copy
            history = detached(self._variables[before.variables]) if check.has_history else None
            peers = actors if check.has_peers else {}
            if passes := branch.run(partial(_passes, actors[node], peers, history)):
                branch.require_no_text()
            if any(self._transitions.kept.nodes[local].node.record for local in states.values()):
                self._transitions.hidden.note("an invariant over several servers saves; move that to a handler")
            changed = self._transitions.after_invariants(states, history) if self._follows else {}
            if passes:
                variables = before.variables if history is None else self._number(history)
                yield branch.guards, Passed(variables, (*before.changed, *changed.items()))
            else:
                yield branch.guards, None

    def _number(self, history: dict[Any, Any]) -> int:
        key = fingerprint(history)
        if key is None:
            self._transitions.hidden.note("a history variable can't be compared; keep plain values in `history`")
        elif key.times:
            raise NeedsNumbers("a history variable holds a time")
        return self._variables.number(detached(history), key)


def _passes(actor: Any, peers: Mapping[NodeId, Actor], history: dict[Any, Any] | None) -> bool:
    try:
        if peers:
            check_invariant("check_with_peers", actor.check_with_peers, peers)
        if history is not None:
            check_invariant("check_with_history", actor.check_with_history, history)
    except SystemExit as exiting:
        if exiting_line(exiting) is None:
            raise
        return False
    except Exception:  # as in `InvariantChecker`
        return False
    return True
