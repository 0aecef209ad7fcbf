"""The space in which times are numbers, for code that needs them. It lacks other times, so it gives no proof.

A timer moves the clock to its deadline. Other steps take no time, so that different orders meet in equal states, unless
the target has exact time.
"""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from splitbrain.actors.message import NodeId
from splitbrain.experiments.tools.search.explore.moves import Move
from splitbrain.experiments.tools.search.explore.space import Space, State, Successor


class FixedTimeSpace(Space):
    """A state's time is its clock, in ns."""

    def _take(self, action: str, state: State, node: NodeId, given: int) -> Iterator[Successor]:
        local, now_ns = state.locals[node], state.time
        if action == "restart":  # it takes the time of a second step
            now_ns += self._pace.step_ns
        elif action == "timer":
            deadlines_ns = self.transitions.locals[local].deadlines_ns
            due_ns = deadlines_ns[self.transitions.inputs[given].what]
            if due_ns > self.target.longest_ns or (due_ns > min(deadlines_ns.values()) and not self._any_timer):
                return
            now_ns = max(now_ns, due_ns)
        for transition in self.transitions.of(node, local, given, now_ns):
            for _, after in self._after(replace(state, time=now_ns), node, transition):
                yield Move(action, node, given, transition), after

    def first(self) -> State | None:
        state = super().first()
        return state and replace(state, time=self._pace.start_ns)

    def moves(self, state: State) -> Iterator[Successor]:
        return super().moves(replace(state, time=state.time + self._pace.step_ns))

    def _overdue(self, local: int, time: int) -> frozenset[str]:
        """If steps take no time, a timer that is just due may fire after the message."""
        last_ns = time if self._pace.step_ns else time - 1
        return super()._overdue(local, time) | self._due_by(local, last_ns)

    def _waits_ns(self, path: Sequence[Move]) -> list[int]:
        return [0] * len(path)
