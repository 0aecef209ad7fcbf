"""Breadth-first search of a space. The first failure has the fewest steps; the simulator must confirm it."""

import time
from collections.abc import Callable
from typing import Literal, NamedTuple, TypeAlias

from msgspec.structs import replace

from splitbrain.cluster.fabric import SharedState
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.search.explore.moves import Move
from splitbrain.experiments.tools.search.explore.space import Space, State
from splitbrain.experiments.tools.search.orders.run import OrderRun

Stop: TypeAlias = Literal["finished", "violation", "budget", "states", "interrupt", "unconfirmed"]
FEW_STATES = 1_000  # with more, looking for changed actors after each level takes too long


class Limits(NamedTuple):
    """When a search gives up."""

    until_s: float | None = None  # by `time.monotonic`
    states: int = 5_000_000
    unconfirmed: int | None = None  # steps that fail in the space, and not on the simulator


class Failure(NamedTuple):
    """An order that fails on the simulator."""

    steps: list[OrderStep]
    violation: str
    is_shortest: bool


class NeedsStalls(Exception):
    """A server has used `send_unsaved`, so the search must begin again in a space with stalls."""


class ChangesActors(Exception):
    """An invariant has changed an actor, so the search must begin again with `Target.follows_invariants`."""


class ChangesState(Exception):
    """Further state in a class or a module has changed, so the search must begin again with it private."""

    def __init__(self, shared: tuple[SharedState, ...]) -> None:
        self.shared = shared


class Search:
    """One search. Its attributes tell how far it has got."""

    def __init__(self, space: Space, limits: Limits, watch: Callable[[Search], None] = lambda _: None) -> None:
        self.space = space
        self.parents: dict[State, State | None] = {}  # all states so far
        self.steps = 0  # that were taken, also to known states
        self.depth = 0  # all orders of up to this many steps are checked
        self.is_cut_by_depth = False
        self.unconfirmed = 0  # steps that fail in the space, and not on the simulator
        self.untimed = 0  # paths that the simulator could not try, because no times fit them
        self.unjudged = 0  # final phases that no check could judge
        self.decided: set[str] = set()  # the checks that found a run on the simulator valid or invalid
        self.why_fixed_time = ""  # why the spaces with all times gave no answer, if they were tried
        self.failure: Failure | None = None
        self._limits, self._watch = limits, watch
        self._has_final = space.target.subject.plan.final is not None

    def run(self) -> Stop:
        """Search until one of the reasons to stop.

        Raises: NeedsStalls, ChangesState, ChangesActors, NeedsNumbers and BadRequest.
        """
        try:
            stop = self._run()
            if self.failure is None:
                self._check_state()
                self._check_actors()
            return stop
        except KeyboardInterrupt:
            self.space.transitions.kept.look_for_changes()
            return "interrupt"
        except BadRequest:  # such state may be why steps don't repeat
            self._check_state()
            raise
        finally:
            self.space.transitions.kept.end()

    def _run(self) -> Stop:
        first = self.space.first()
        if self._fails([]):
            return "violation"
        if first is None:
            self.unconfirmed += 1
            return "finished"
        self.parents[first] = None
        level = [first]
        while level and self.depth != self.space.target.bounds.depth:
            following: list[State] = []
            for state in level:
                if stop := self._reason_to_stop():
                    return stop
                if self._expand(state, following):
                    return "violation"
            self._check_stalls()
            if len(self.parents) < FEW_STATES:
                self._check_actors()
            level = following
            self.depth += bool(level)
        self.is_cut_by_depth = bool(level)
        return "finished"

    def _expand(self, state: State, following: list[State]) -> bool:
        """Add the new states after `state` to `following`. Returns whether a step fails."""
        parents = self.parents
        for move, after in self.space.moves(state):
            self.steps += 1
            if after is None:
                self._check_stalls()
                if self._fails([*self.path_to(state), move]):
                    return True
                self.unconfirmed += 1
            elif after not in parents and not self._is_known_with_more_stalls(after):
                parents[after] = state
                following.append(after)
                if self._has_final and self._fails(self.path_to(after)):
                    return True
        return False

    def _is_known_with_more_stalls(self, state: State) -> bool:
        """Most stalls change nothing in the end, and the state without the stall has the same futures and more."""
        left = state.left
        return self.space.stalls and replace(state, left=replace(left, stalls=left.stalls + 1)) in self.parents

    def _check_state(self) -> None:
        known, shared = self.space.target.shared, self.space.transitions.hidden.classes.shared()
        if new := tuple(one for one in shared if one not in known):
            raise ChangesState((*known, *new))

    def _check_actors(self) -> None:
        target, kept = self.space.target, self.space.transitions.kept
        kept.look_for_changes()
        if kept.has_missed_change and not target.follows_invariants and not target.prefix.steps:
            raise ChangesActors

    def _reason_to_stop(self) -> Stop | None:
        self._check_state()
        self._check_stalls()
        self._watch(self)
        if self._limits.until_s is not None and time.monotonic() >= self._limits.until_s:
            return "budget"
        if self._limits.unconfirmed is not None and max(self.unconfirmed, self.untimed) >= self._limits.unconfirmed:
            return "unconfirmed"
        return "states" if len(self.parents) >= self._limits.states else None

    def _check_stalls(self) -> None:
        space = self.space
        bounds = space.target.bounds
        if space.transitions.sends_unsaved and bounds.crashes and bounds.stalls and not space.stalls:
            raise NeedsStalls

    def path_to(self, state: State) -> list[Move]:
        """The moves that first led to a state."""
        path = []
        while (parent := self.parents[state]) is not None:
            path.append(next(move for move, after in self.space.moves(parent) if after == state))
            state = parent
        return path[::-1]

    def _fails(self, path: list[Move]) -> bool:
        """Whether a path fails on the simulator. If so, it becomes `failure`."""
        subject = self.space.target.subject
        steps = self.space.steps_of(path)
        if steps is None:
            self.untimed += 1
            return False
        with OrderRun(subject, subject.plan.seed) as run:
            run.start()
            run.follow(steps)
        decided = run.decided
        self.decided |= decided
        self.space.histories.note_gaps(run.recording)
        self.unjudged += self._has_final and not decided
        if run.violated:
            is_shortest = not self.unconfirmed and len(run.steps) <= len(steps)  # the simulator may add timers
            self.failure = Failure(run.steps, min(run.violated), is_shortest)
        return bool(run.violated)
