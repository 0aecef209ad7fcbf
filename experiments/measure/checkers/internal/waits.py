"""Finds the longest time in the recovery phase in which requests were pending and none was answered."""

from collections import deque
from collections.abc import Iterator
from heapq import heappop, heappush

from splitbrain.actors.errors import is_progress
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.internal.recovery_phase import RecoveryPhase

PRUNE_AT = 1_000  # operations held before the ended ones are dropped


class Waits:
    """Computes the longest wait for an answer, from operations in order of invocation. It stores only open ones.

    A wait begins with an answer, or with the first open invocation if that is later, and ends with the next answer.
    """

    def __init__(self, calm: RecoveryPhase, pause_ns: int) -> None:
        self._phase = calm
        self._pause_ns = pause_ns  # a longer pause between operations ends a wait
        self._since_ns = calm.start_ns  # the last answer
        self._ends: list[int] = []  # a heap of the times of future answers
        self._open: deque[Operation] = deque()  # open ones, and ended ones behind them in the queue
        self._prune_at = PRUNE_AT
        self._answers = 0
        self._longest: tuple[int, int, int] | None = None  # how long, since when, how many were open

    def take(self, operation: Operation) -> None:
        """Add one operation: all answers up to its invocation are known."""
        while self._ends and self._ends[0] <= operation.invoke_ns:
            self._answer()
        if operation.ended_ns is None or operation.ended_ns > self._since_ns:
            self._open.append(operation)
        if len(self._open) > self._prune_at:
            self._open = deque(
                queued for queued in self._open if queued.ended_ns is None or queued.ended_ns > self._since_ns
            )
            self._prune_at = max(PRUNE_AT, 2 * len(self._open))
        end_ns, phase = operation.return_ns, self._phase
        if end_ns is not None and phase.start_ns <= end_ns < phase.end_ns and is_progress(operation):
            heappush(self._ends, end_ns)

    def end(self) -> tuple[int, tuple[int, int, int]]:
        """Returns: how many answers there were, and the longest wait: how long, since when, how many were open."""
        while self._ends:
            self._answer()
        self._wait_until(self._phase.end_ns)
        return self._answers, self._longest or (0, self._phase.start_ns, 0)

    def _answer(self) -> None:
        end_ns = heappop(self._ends)
        self._answers += 1
        self._wait_until(end_ns)
        self._since_ns = end_ns

    def _wait_until(self, end_ns: int) -> None:
        start_ns, waiting = self._since_ns, self._open
        while waiting and waiting[0].ended_ns is not None and waiting[0].ended_ns <= start_ns:
            waiting.popleft()
        if not waiting or waiting[0].invoke_ns >= end_ns:
            return
        if self._longest is not None and end_ns - max(start_ns, waiting[0].invoke_ns) < self._longest[0]:
            return
        for since_ns, until_ns, pending in self._pending_spans(start_ns, end_ns):
            self._longest = max(self._longest or (0, 0, 0), (until_ns - since_ns, since_ns, pending))

    def _pending_spans(self, start_ns: int, end_ns: int) -> Iterator[tuple[int, int, int]]:
        """Yield (start, end, operations) for each span in which operations were open, apart from short pauses."""
        since_ns = until_ns = pending = 0
        for operation in self._open:
            if operation.invoke_ns >= end_ns:
                break
            if operation.ended_ns is not None and operation.ended_ns <= start_ns:
                continue
            if pending and operation.invoke_ns > until_ns + self._pause_ns:
                yield since_ns, until_ns, pending
                pending = 0
            if not pending:
                since_ns = until_ns = max(start_ns, operation.invoke_ns)
            until_ns = max(until_ns, end_ns if operation.ended_ns is None else min(end_ns, operation.ended_ns))
            pending += 1
        yield since_ns, until_ns, pending
