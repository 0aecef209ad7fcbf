"""The search for a linearization: Wing and Gong's, with Lowe's memoisation and just-in-time linearization.

Sources: Wing and Gong, "Testing and verifying concurrent objects", JPDC 17, 1993; Lowe, "Testing for
linearizability", Concurrency and Computation 29(4), 2017. The last rule below is ours; for registers whose values are
unique it amounts to the zones of Gibbons and Korach, "Testing shared memories", SIAM J. Computing 26(4), 1997.

The search holds a *configuration*: which operations have taken effect, and the state that they left. The next one to
take effect may be any that was invoked before the earliest return among those still to come (that operation is *due*).
Five rules keep the number of configurations small, none of which loses a linearization:

- Just in time: the due operation is tried first; others are tried before it only if that fails.
- A read-only operation (a read, a failed compare) takes effect as soon as the state allows it. It changes nothing, so
  in any linearization it could be moved forward to that point.
- An operation of unknown outcome may take effect at any time from its invoke on, or never.
- A configuration seen before, or one that differs from it only in that more unknown ones took effect, is not entered
  again: whatever can follow it can follow the one seen before. Of identical unknown ones the earliest goes first.
- A state is not left while a remaining operation needs it and no remaining operation could restore it.
"""

import time
from collections import defaultdict
from collections.abc import Hashable, Iterable, Sequence
from itertools import pairwise
from typing import NamedTuple, TypeAlias

from splitbrain.actors.history import Operation, Outcome
from splitbrain.actors.message import Value
from splitbrain.experiments.measure.checkers.linearizable.lookahead import GrowingLookahead, Lookahead
from splitbrain.experiments.measure.checkers.linearizable.models import REFUSED, Model, State
from splitbrain.experiments.measure.checkers.linearizable.objects import IndexedOperation, ObjectHistory
from splitbrain.experiments.measure.checkers.linearizable.visited import Visited, windows

NEVER_NS = 1 << 63
FEW_OPEN = 10  # operations at once; with more, excluding all orders may take minutes
CHECK_CLOCK_EVERY = 256  # loop iterations

StepArguments: TypeAlias = tuple[str, Value, Value, Outcome]
"""function, value, result, outcome: the arguments of `Model.step`"""


class Limits(NamedTuple):
    """When to give up."""

    deadline_s: float  # of time.monotonic()
    configurations: int


class Finding(NamedTuple):
    """The result of checking one object."""

    linearizable: bool | None  # None: it gave up
    configurations: int
    reason: str = ""  # why it gave up
    furthest_ns: int = 0  # all operations that return before this can be ordered
    timed_out: bool = False


class Frame:
    """A configuration on the current search path, and the choices that remain to be tried from it."""

    __slots__ = ("candidates", "choices", "due", "expanded", "looked", "lowest", "mask", "state", "taken", "unknown")

    def __init__(self, lowest: int, mask: int, unknown: int, state: State) -> None:
        self.lowest = lowest
        self.mask = mask
        self.unknown = unknown
        self.state = state
        self.looked: list[int] = []  # read-only operations that took effect on entering
        self.candidates: list[int] = []  # definite ones that may come next
        self.due = -1
        self.choices: list[tuple[int, State]] = []  # tried last to first; ~n is the n-th unknown operation
        self.expanded = False  # whether all choices have been listed
        self.taken = -1  # the definite operation that is being tried, -1 if none


class Search:
    """One search. Definite operations are numbered in order of invocation; the remaining ones form a linked list."""

    def __init__(self, history: ObjectHistory, model: Model) -> None:
        self.history = history
        self.step = model.step
        self.effects = model.effects
        self.foresight = (GrowingLookahead if model.prefixes else Lookahead)(history, model)
        bound = history.bound_ns
        definite = history.definite
        self.count = count = len(definite)
        self.asked = [_step_arguments(operation) for operation in definite]
        self.looks = [model.only_looks(operation.function, operation.outcome) for operation in definite]
        self.invoke = [operation.invoke_ns - bound for operation in definite]
        self.due_ns = [return_ns(operation) + bound for operation in definite]
        self.before = _process_order(history)
        self.after = [*range(1, count + 1), 0]  # linked list of remaining operations; its head is `count`
        self.ahead = [count, *range(count)]
        self.waits = [True] * count
        self.unknown_asked = [(operation.function, operation.value) for operation in history.unknown]
        self.unknown_invoke = [operation.invoke_ns - bound for operation in history.unknown]
        self.unknown_before = _process_order_of_unknown(history)
        self.any_held_up = any(self.unknown_before)
        self.memory = Visited(windows(self.invoke, self.due_ns))
        self.classes = _classes(history.unknown)
        self.configurations = 0
        self.furthest_ns = 0
        self.frames: list[Frame] = []
        self.last: Frame | None = None  # the configuration in which nothing was left to order

    def run(self, initial: State, limits: Limits) -> Finding:
        """Search from this state, depth first. An explicit stack allows histories of any length."""
        if time.monotonic() > limits.deadline_s:
            return self.give_up("the time limit passed before its search began", timed_out=True)
        turns = 0
        if self.enter(Frame(0, 0, 0, initial)):
            return Finding(True, self.configurations)
        while self.frames:
            if self.memory.held >= limits.configurations:
                return self.give_up(f"its search reached the memory limit at {self.memory.held:,} configurations")
            turns += 1
            if turns % CHECK_CLOCK_EVERY == 0 and time.monotonic() > limits.deadline_s:
                return self.give_up(f"its search timed out after {self.configurations:,} configurations")._replace(
                    timed_out=True
                )
            frame = self.frames[-1]
            if frame.taken >= 0:
                self.put_back(frame.taken)
                frame.taken = -1
            if not frame.choices and not frame.expanded:
                self.expand(frame)
            if not frame.choices:
                self.leave()
                continue
            choice, state = frame.choices.pop()
            following = self.take(frame, choice, state)
            if state != frame.state and self.foresight.is_missed(frame.state, state, following.unknown):
                continue
            if self.enter(following):
                return Finding(True, self.configurations)
        return Finding(False, self.configurations, furthest_ns=self.furthest_ns)

    def order(self) -> list[tuple[int, State]]:
        """The linearization that was found, as (operation, state after it); ~n is the n-th unknown operation."""
        assert self.last is not None, "only a search that came to its end has one"
        linearization: list[tuple[int, State]] = []
        for frame, following in pairwise((*self.frames, self.last)):
            linearization += [(number, frame.state) for number in frame.looked]
            unknown = following.unknown & ~frame.unknown
            linearization.append((frame.taken if not unknown else ~(unknown.bit_length() - 1), following.state))
        return [*linearization, *((number, self.last.state) for number in self.last.looked)]

    def give_up(self, reason: str, *, timed_out: bool = False) -> Finding:
        return Finding(None, self.configurations, reason, timed_out=timed_out)

    def enter(self, frame: Frame) -> bool:
        """Enter a configuration, unless a visited one subsumes it. Returns whether all operations are now ordered."""
        self.look(frame)
        if self.after[self.count] == self.count:
            self.last = frame
            return True
        if not self.memory.is_new(frame.lowest, (frame.lowest, frame.mask, frame.state), frame.unknown):
            self.undo_looks(frame)
            return False
        self.configurations += 1
        self.frames.append(frame)
        due = frame.due
        self.furthest_ns = max(self.furthest_ns, self.due_ns[due])
        if not self.looks[due]:
            state = self.step(frame.state, *self.asked[due])
            if state is not REFUSED:
                frame.choices.append((due, state))
                return False
        self.expand(frame)
        return False

    def look(self, frame: Frame) -> None:
        """Apply every read-only operation that can take effect; find the candidates and the due operation.

        One pass is enough: only operations invoked earlier can block one, and those come earlier in the pass.
        """
        invoke, due_ns, before, waits, after = self.invoke, self.due_ns, self.before, self.waits, self.after
        limit_ns = NEVER_NS
        number = after[self.count]
        while number != self.count and invoke[number] <= limit_ns:
            blocked = before[number] >= 0 and waits[before[number]]
            if not blocked:
                if self.looks[number] and self.step(frame.state, *self.asked[number]) is not REFUSED:
                    self.lift(number)
                    self.mark(frame, number)
                    frame.looked.append(number)
                    number = after[number]
                    continue
                frame.candidates.append(number)
            if due_ns[number] < limit_ns:
                limit_ns, frame.due = due_ns[number], number
            number = after[number]

    def expand(self, frame: Frame) -> None:
        """List all operations that may take effect next, the most promising last. Skip the due one if it was tried."""
        frame.expanded = True
        tried = not self.looks[frame.due] and self.step(frame.state, *self.asked[frame.due]) is not REFUSED
        writers = [number for number in frame.candidates if not self.looks[number]]
        writers.sort(key=self.due_ns.__getitem__, reverse=True)
        ranked: tuple[list[tuple[int, State]], list[tuple[int, State]]] = ([], [])
        for choice in (*self.open_unknown(frame), *writers):
            if choice == frame.due and tried:
                continue
            for state in self.outcomes(frame.state, choice):
                helps = not tried and self.step(state, *self.asked[frame.due]) is not REFUSED
                ranked[choice == frame.due or helps].append((choice, state))
        frame.choices = ranked[0] + ranked[1]

    def outcomes(self, state: State, choice: int) -> Iterable[State]:
        """The possible states after an operation. For an unknown operation, the unchanged state is left out."""
        if choice < 0:
            function, value = self.unknown_asked[~choice]
            return [after for after in self.effects(state, function, value) if after != state]
        after = self.step(state, *self.asked[choice])
        return () if after is REFUSED else (after,)

    def open_unknown(self, frame: Frame) -> list[int]:
        """Operations of unknown outcome that may take effect now, as complements of their numbers."""
        limit_ns = self.due_ns[frame.due]
        choices = []
        for mask, numbers in self.classes:
            taken = (frame.unknown & mask).bit_count()
            # Of identical operations the earliest goes first: whatever can follow a later one can follow it.
            for number in numbers[taken:] if not self.any_held_up else numbers:
                if self.unknown_invoke[number] > limit_ns:
                    break
                if not frame.unknown >> number & 1 and not self.held_up(number):
                    choices.append(~number)
                    break
        return choices

    def held_up(self, unknown: int) -> bool:
        """Whether an earlier operation of this unknown operation's process has yet to take effect."""
        return any(self.waits[number] for number in self.unknown_before[unknown])

    def take(self, frame: Frame, choice: int, state: State) -> Frame:
        """The configuration after one more operation."""
        if choice < 0:
            return Frame(frame.lowest, frame.mask, frame.unknown | 1 << ~choice, state)
        self.lift(choice)
        frame.taken = choice
        following = Frame(frame.lowest, frame.mask, frame.unknown, state)
        self.mark(following, choice)
        return following

    def mark(self, frame: Frame, number: int) -> None:
        """Record that a definite operation took effect. `lowest` is the first that has not; `mask` marks later ones."""
        mask = frame.mask | 1 << number - frame.lowest
        if mask & 1:
            run = (mask ^ (mask + 1)).bit_length() - 1
            frame.lowest += run
            mask >>= run
        frame.mask = mask

    def leave(self) -> None:
        self.undo_looks(self.frames.pop())

    def undo_looks(self, frame: Frame) -> None:
        for number in reversed(frame.looked):
            self.put_back(number)

    def lift(self, number: int) -> None:
        """Remove an operation from the list of remaining ones."""
        ahead, after = self.ahead[number], self.after[number]
        self.after[ahead] = after
        self.ahead[after] = ahead
        self.waits[number] = False
        self.foresight.lift(number)

    def put_back(self, number: int) -> None:
        """Undo the last `lift` that is not undone."""
        self.after[self.ahead[number]] = number
        self.ahead[self.after[number]] = number
        self.waits[number] = True
        self.foresight.put_back(number)


def _classes(unknown: Sequence[IndexedOperation]) -> list[tuple[int, list[int]]]:
    """Group unknown operations by function and value, as (mask, numbers in order of invocation)."""
    alike: dict[Hashable, list[int]] = defaultdict(list)
    for number in sorted(range(len(unknown)), key=lambda number: unknown[number].invoke_ns):
        alike[unknown[number].function, unknown[number].value].append(number)
    return [(sum(1 << number for number in numbers), numbers) for numbers in alike.values()]


def _step_arguments(operation: Operation) -> StepArguments:
    return operation.function, operation.value, operation.result, operation.outcome


def return_ns(operation: Operation) -> int:
    assert operation.return_ns is not None, "a definite operation has returned"
    return operation.return_ns


def _process_order(history: ObjectHistory) -> list[int]:
    """For each definite operation, its predecessor in its process if times alone don't order them; else -1."""
    last: dict[int, int] = {}
    before = []
    for number, operation in enumerate(history.definite):
        former = last.get(operation.process, -1)
        if former >= 0 and not _ordered_only_by_process(history.definite[former], operation, history):
            former = -1
        before.append(former)
        last[operation.process] = number
    return before


def _process_order_of_unknown(history: ObjectHistory) -> list[list[int]]:
    """For each unknown operation, its definite predecessors in its process that times alone don't order."""
    by_process: dict[int, list[int]] = defaultdict(list)
    for number, operation in enumerate(history.definite):
        by_process[operation.process].append(number)
    return [
        [
            number
            for number in by_process.get(operation.process, ())
            if _ordered_only_by_process(history.definite[number], operation, history)
        ]
        for operation in history.unknown
    ]


def _ordered_only_by_process(former: IndexedOperation, operation: IndexedOperation, history: ObjectHistory) -> bool:
    """Whether `former` ended before `operation` in the order of their process, but not by widened times."""
    end_ns, bound_ns = return_ns(former), history.bound_ns
    if end_ns + bound_ns < operation.invoke_ns - bound_ns or end_ns > operation.invoke_ns:
        return False
    return former.invoke_ns < operation.invoke_ns or former.place < operation.place


def search(history: ObjectHistory, model: Model, limits: Limits) -> Finding:
    """Decide whether the operations on one object have a linearization.

    Sound: "not linearizable" only after all orders have been excluded, and "linearizable" only if one was found.
    Complete up to the limits: beyond them the outcome is None. The problem is NP-complete (Gibbons and Korach, 1997):
    time and memory grow linearly with histories of real systems, and exponentially with the number of writers that are
    open at once in the worst case.
    """
    unknown = model.simplify(history.unknown, history.definite).visible(history.unknown, history.definite)
    rules = model.simplify(unknown, history.definite)
    history = history._replace(unknown=unknown)
    if _has_many_open(history):
        from splitbrain.experiments.measure.checkers.linearizable.chains import by_chains  # lazy: few histories need it

        if (is_linearizable := by_chains(history, rules)) is not None:
            return Finding(is_linearizable, 0)
    return Search(history, rules).run(rules.initial, limits)


def _has_many_open(history: ObjectHistory) -> bool:
    """Whether more than FEW_OPEN definite operations are open at once, or as many are unknown."""
    pairs = zip(history.definite[FEW_OPEN:], sorted(map(return_ns, history.definite)), strict=False)
    return len(history.unknown) > FEW_OPEN or any(operation.invoke_ns < end_ns for operation, end_ns in pairs)
