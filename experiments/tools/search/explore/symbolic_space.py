"""The spaces in which any time may pass between two steps. Only they can give a proof."""

from collections.abc import Collection, Iterator, Sequence

from msgspec.structs import replace

from splitbrain.actors.message import NodeId
from splitbrain.experiments.tools.search.explore.moves import Move
from splitbrain.experiments.tools.search.explore.schedule import waits_ns
from splitbrain.experiments.tools.search.explore.space import Space, State, Successor
from splitbrain.experiments.tools.search.explore.target import Target
from splitbrain.experiments.tools.search.explore.transitions import SENT, Numbered, Transition
from splitbrain.experiments.tools.search.explore.zone import ZERO, Guard, Variable, Zone


class LocalTimeSpace(Space):
    """Each node knows only how its own times relate, so a state has no time, and many states are equal.

    It has every possible order, and some that no times fit, such as one in which a long timer beats a short one that
    another node set earlier.
    """

    def _take(self, action: str, state: State, node: NodeId, given: int) -> Iterator[Successor]:
        for transition in self.transitions.of(node, state.locals[node], given):
            for guards, after in self._after(state, node, transition):
                yield Move(action, node, given, transition, guards), after

    def _waits_ns(self, path: Sequence[Move]) -> list[int] | None:
        return waits_ns(self._start, path, self._pace)


class GlobalTimeSpace(LocalTimeSpace):
    """A state's time is the number of a zone, which relates the times of all nodes and of the messages in flight."""

    def __init__(self, target: Target, *, stalls: bool) -> None:
        super().__init__(target, stalls=stalls)
        self._zones: Numbered[Zone] = Numbered()
        zone = Zone({})
        for step, sent in self._start.flying.items():
            zone = zone.assuming(Guard(ZERO, _send_time(step.node, sent.given), 0))
        zone = self._pace.end(zone, ZERO)
        self._zones.number(zone, zone.key())

    def _take(self, action: str, state: State, node: NodeId, given: int) -> Iterator[Successor]:
        sent = {SENT: ZERO if action == "repeat" else _send_time(node, given)}
        for transition in self.transitions.of(node, state.locals[node], given):
            timing = transition.timing
            zone = self._pace.begin(
                self._zones[state.time], timing.now, (guard.renamed(sent) for guard in timing.guards)
            )
            if zone is None:
                continue
            for guards, after in self._after(state, node, transition):
                if (part := zone.where(guards)) is not None:
                    move = Move(action, node, given, transition, guards)
                    part = self._zone_after(part, state, node, transition)
                    yield move, after and replace(after, time=self._zones.number(part, part.key()))

    def _zone_after(self, zone: Zone, state: State, node: NodeId, transition: Transition) -> Zone:
        """The zone after a transition, without the times that nothing refers to any more."""
        envelopes = (self._envelopes[number] for number in state.flying)
        flying = {_send_time(envelope.receiver, envelope.given) for envelope in envelopes}
        zone = zone.only(flying | {variable for variable in zone.variables() if variable[0] >= 0})
        zone = self._pace.end(_with_sends(zone, transition, flying), transition.timing.now)
        names = dict(transition.timing.names)
        return zone.only(name for name in zone.variables() if name[0] != node or name in names).renamed(names)


def _send_time(receiver: NodeId, given: int) -> Variable:
    """When a message was sent. Equal messages share the time of the oldest, which allows the most orders."""
    return -2 - receiver, given


def _with_sends(zone: Zone, transition: Transition, flying: Collection[Variable]) -> Zone:
    """Add the times of a transition's messages. A guard only asks whether they are early, so one bound is enough."""
    for receiver, given in transition.sent:
        if receiver >= 0 and (sent := _send_time(receiver, given)) not in flying:
            zone = zone.assuming(Guard(transition.timing.now, sent, 0))
    return zone
