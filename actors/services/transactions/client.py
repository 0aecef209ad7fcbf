"""Clients that run interactive transactions: begin, reads and writes one by one, then commit or abort.

The history has one operation `txn` for each attempt. Its value and its result are micro-operations `(f, key, value)`,
with f `append`, `r` or `w`, or `range` with the key `(low, high)`. An attempt that the store aborts ends with fail, and
the next one follows after a pause. An attempt that ends before its commit was sent can never commit, so it fails too.
"""

from bisect import insort
from collections.abc import Callable
from typing import Annotated, Any, ClassVar

import msgspec

from splitbrain.actors.caller import NOBODY, Slot
from splitbrain.actors.client import Client
from splitbrain.actors.errors import LOST, outcome_of
from splitbrain.actors.events.transactions import TriedAgain
from splitbrain.actors.history import Invoke
from splitbrain.actors.message import NodeId, Value
from splitbrain.actors.request import Command, Redirect, Reply, Request
from splitbrain.actors.services.transactions.levels import Level
from splitbrain.actors.services.transactions.micro_operations import Step as Step
from splitbrain.actors.services.transactions.micro_operations import recorded
from splitbrain.actors.settings import MS, DurationNs, Most, Share
from splitbrain.actors.workload import Call, Workload

_MAX_TRIES = 1_000


class TransactionWorkload(Workload, frozen=True):
    """The base class of workloads that run transactions; they add `plan` and `steps`."""

    functions: ClassVar = ("txn",)

    level: Level | None = None  # the isolation level; without it the store's default
    tries: Annotated[int, Most(_MAX_TRIES)] = 10
    """The maximum attempts at a transaction that is aborted, including the first."""
    try_again_ns: DurationNs = 5 * MS
    """The mean pause before the second attempt; it grows linearly with each further one."""
    roll_back: Share = 0.0  # the percentage of transactions that the client aborts after the last step

    known_before: ClassVar[bool] = False  # whether all steps are known before the first is answered

    def plan(self, draws: Any) -> Value:
        """Draw what the next transaction will do; each of its attempts follows the same plan."""
        raise NotImplementedError

    def steps(self, plan: Value, done: tuple[Step, ...], unique: Callable[[], int]) -> tuple[Step, ...]:
        """The next steps of a transaction, which may depend on what it has read; empty when it is finished.

        Args:
            done: its micro-operations so far; none at first.
            unique: each call returns a number that is unique in this run.
        """
        raise NotImplementedError

    @property
    def _final_calls_are_steps(self) -> bool:
        """Whether the value of a final call is sent step by step, between begin and commit."""
        return False

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.read_at == "near" and not self.known_before:
            problems.append(("read_at", "only transactions whose steps are known before go to near servers"))
        if not 1 <= self.tries <= _MAX_TRIES:
            problems.append(("tries", f"it must be from 1 to {_MAX_TRIES:,}"))
        if self.try_again_ns < 0:
            problems.append(("try_again_ns", "a pause can't be below 0"))
        return problems


class Attempt(msgspec.Struct):
    """One try of a transaction."""

    plan: Value
    intended_ns: int
    number: int = 1
    transaction: int = 0  # its number at the store; 0: not begun
    rolls_back: bool = False
    todo: tuple[Step, ...] = ()
    step: int = 0  # the number of steps sent so far
    done: tuple[Step, ...] = ()  # as micro-operations
    rested: bool = False  # whether the pause before it has been taken


class TransactionClient(Client):
    """A pool of client processes that run transactions. Other workloads run as with any other system."""

    volatile: ClassVar = {**Client.volatile, "attempts": dict[int, Attempt], "again": dict[int, Attempt]}
    events: ClassVar = (*Client.events, TriedAgain)

    def __init__(self, node: Any, settings: Any) -> None:
        super().__init__(node, settings)
        self.attempts: dict[int, Attempt] = {}  # in progress, by slot index
        self.again: dict[int, Attempt] = {}  # retries that have yet to begin, by slot index

    @property
    def workload(self) -> TransactionWorkload:
        """The workload, which must be a `TransactionWorkload`."""
        workload = self.settings.workload
        assert isinstance(workload, TransactionWorkload)
        return workload

    def unique(self) -> int:
        """A number that is unique in this run."""
        self.issued += 1
        return self.issued * self.settings.pools + self.settings.pool + 1

    def begin(self, number: int, intended_ns: int) -> None:
        if not isinstance(self.settings.workload, TransactionWorkload):
            super().begin(number, intended_ns)
        elif self.node.monotonic_ns() < self.stop_ns:
            self.attempt(number, Attempt(self.workload.plan(self.calls), intended_ns))

    def attempt(self, number: int, attempt: Attempt) -> None:
        """Begin an attempt of a transaction in the slot `number`."""
        slot, workload = self.slots[number], self.workload
        self.attempts[number] = attempt
        session = self._session_server(slot, self.issued)
        attempt.todo = workload.steps(attempt.plan, (), self.unique)
        attempt.rolls_back = workload.roll_back > 0 and self.calls.random() < workload.roll_back
        micro_operations = tuple(micro for step in attempt.todo for micro in recorded(step, None))
        self.node.emit(Invoke(slot.process, self.settings.name, "txn", "", micro_operations, attempt.intended_ns))
        if attempt.number > 1:
            self.node.emit(TriedAgain(slot.process, attempt.number))
        slot.until_ns = self.node.monotonic_ns() + workload.timeout_ns
        slot.to = NOBODY
        if workload.read_at == "near" and all(f in ("r", "range") for f, _, _ in attempt.todo):
            slot.to = self._first_server(session, is_near_read=True)
            self.ask_for(slot, "txn", workload.level or "", attempt.todo)
        else:
            self.ask_for(slot, "begin", workload.level or "")

    def _open_final_read(self, slot: Slot, call: Call, now_ns: int) -> None:
        workload = self.settings.workload
        if not isinstance(workload, TransactionWorkload) or not workload._final_calls_are_steps:
            super()._open_final_read(slot, call, now_ns)
            return
        steps: Any = call.value
        self.attempts[self.places[slot.process]] = Attempt((), now_ns, todo=steps)
        self.node.emit(Invoke(slot.process, self.settings.name, "txn", "", steps, now_ns))
        slot.serial += 1
        slot.open, slot.to = Command(slot.process, slot.serial, "begin", workload.level or "", None), NOBODY

    def ask_for(self, slot: Slot, function: str, key: str, value: Value = None) -> None:
        """Send the next request of a transaction. All its requests go to the server that began it."""
        slot.serial += 1
        slot.open = Command(slot.process, slot.serial, function, key, value)
        target = slot.to
        if target == NOBODY:
            target = self._first_server(self._session_of(slot), is_near_read=False)
        if function in ("commit", "txn"):
            slot.to = NOBODY  # another server may have to answer: the next leader knows what was committed
        self.launch(slot, target, self.node.monotonic_ns())

    def end(self, slot: Slot, error: str | None, value: Value) -> None:
        """Handle the end of a request: go on with its transaction, or close the attempt."""
        attempt = self.attempts.get(self.places[slot.process])
        if attempt is None:
            super().end(slot, error, value)
            return
        assert slot.open is not None
        function = slot.open.function
        if function == "txn" and error is None:
            attempt.done = value  # type: ignore[assignment]
        if error is not None or function in ("commit", "abort", "txn"):
            self.close(slot, attempt, error)
            return
        if function == "begin":
            assert isinstance(value, int)
            attempt.transaction, slot.to = value, slot.target
        else:
            attempt.done += recorded(attempt.todo[0], value)
            attempt.todo = attempt.todo[1:]
        self.go_further(slot, attempt)

    def go_further(self, slot: Slot, attempt: Attempt) -> None:
        """Send the next step, or else the commit or abort."""
        name = str(attempt.transaction)
        if not attempt.todo and attempt.step and self.final_reads is None:
            attempt.todo = self.workload.steps(attempt.plan, attempt.done, self.unique)
        if attempt.todo:
            attempt.step += 1
            self.ask_for(slot, "step", name, (attempt.step, *attempt.todo[0]))
        else:
            self.ask_for(slot, "abort" if attempt.rolls_back else "commit", name)

    def on_reply(self, server: NodeId, reply: Reply) -> None:
        """Note which server replied: it holds the transaction, even if the request was resent to another since."""
        slot = self.slot_of(reply.process, reply.serial)
        if slot is not None:
            slot.target = server
        super().on_reply(server, reply)

    def on_redirect(self, server: NodeId, redirect: Redirect) -> None:
        """Follow a redirect, unless it comes from the transaction's server: a deposed leader has lost it."""
        slot = self.slot_of(redirect.process, redirect.serial)
        if slot is not None and slot.to == slot.target == server:
            self.end(slot, LOST, None)
        else:
            super().on_redirect(server, redirect)

    def told(self, slot: Slot, error: str | None) -> str | None:
        """The error to record. A refusal is definite: the store refuses all duplicates of a request, or none."""
        return error if is_refusal(error) else super().told(slot, error)

    def close(self, slot: Slot, attempt: Attempt, error: str | None) -> None:
        """Record the end of an attempt, and schedule a retry if it was aborted and tries are left."""
        number = self.places[slot.process]
        assert slot.open is not None
        del self.attempts[number]
        aborted = is_refusal(error) or (error == LOST and slot.open.function != "commit")
        if error is not None and (error.startswith("busy: ") or error == "copy-refused"):
            self.leave(slot, attempt)  # the store had no room for the request, so the transaction holds its locks
        elif slot.open.function not in ("commit", "abort") and outcome_of(error) == "info":
            self.leave(slot, attempt)
        if slot.open.function == "abort":
            error = "refused: rolled back"
        elif slot.open.function != "commit" and outcome_of(error) == "info":
            error = f"busy: {error} before the commit"
        if aborted and attempt.number < self.workload.tries:
            self.again[number] = Attempt(attempt.plan, attempt.intended_ns, attempt.number + 1)
        self.end_whole(slot, error, attempt.done)

    def end_whole(self, slot: Slot, error: str | None, done: tuple[Step, ...]) -> None:
        """Record the transaction in the history, with its micro-operations."""
        super().end(slot, error, done)

    def leave(self, slot: Slot, attempt: Attempt) -> None:
        """Send the store an abort for a transaction that the client gives up, without waiting for an answer."""
        server = slot.target if slot.to == NOBODY else slot.to
        if attempt.transaction and server != NOBODY:
            slot.serial += 1
            abort = Command(slot.process, slot.serial, "abort", str(attempt.transaction), None)
            self._send_request(server, Request(abort))

    def go_on(self, number: int) -> None:
        """Start a slot's next operation. The retry of an aborted transaction comes first, after a pause."""
        attempt, now_ns = self.again.get(number), self.node.monotonic_ns()
        if attempt is None or now_ns >= self.stop_ns:
            self.again.pop(number, None)
            super().go_on(number)
        elif attempt.rested or not self.workload.try_again_ns:
            del self.again[number]
            self.attempt(number, attempt)
        else:
            attempt.rested = True
            slot = self.slots[number]
            slot.resting = True
            pause_ns = int(2 * self.waits.random() * self.workload.try_again_ns * (attempt.number - 1)) + 1
            insort(self.rests, (now_ns + pause_ns, slot.process, slot.serial))
            self.node.set_timer("rest", self.rests[0][0] - now_ns)


def is_refusal(error: str | None) -> bool:
    """Whether the store has refused; then the transaction is over."""
    return error is not None and error.startswith("refused: ")
