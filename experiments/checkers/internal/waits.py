"""The longest time of a calm in which requests were pending and none was answered."""

from collections import deque
from collections.abc import Iterator
from heapq import heappop, heappush

from splitbrain.actors.errors import is_progress
from splitbrain.actors.history import Operation
from splitbrain.experiments.checkers.internal.recovery_phase import RecoveryPhase

LET_GO_AT = 1_000  # operations held before the ended ones are dropped


class Waits:
    """The longest wait for an answer in a calm, from operations in order of invocation; it holds those that are open.

    A wait lasts from an answer, or from the first invocation of those that are open if that came later, to the next.
    """

    def __init__(self, calm: RecoveryPhase, pause_ns: int) -> None:
        self._calm = calm
        self._pause_ns = pause_ns  # a longer pause between operations ends a wait
        self._since_ns = calm.start_ns  # the last answer
        self._ends: list[int] = []  # of answers to come, a heap
        self._open: deque[Operation] = deque()  # open ones, and ended ones behind them in the queue
        self._let_go_at = LET_GO_AT
        self._answers = 0
        self._longest: tuple[int, int, int] | None = None  # how long, since when, how many were open

    def take(self, operation: Operation) -> None:
        """Add one operation: all answers up to its invocation are known."""
        while self._ends and self._ends[0] <= operation.invoke_ns:
            self._answer()
        if operation.ended_ns is None or operation.ended_ns > self._since_ns:
            self._open.append(operation)
        if len(self._open) > self._let_go_at:
            self._open = deque(one for one in self._open if one.ended_ns is None or one.ended_ns > self._since_ns)
            self._let_go_at = max(LET_GO_AT, 2 * len(self._open))
        end_ns, calm = operation.return_ns, self._calm
        if end_ns is not None and calm.start_ns <= end_ns < calm.end_ns and is_progress(operation):
            heappush(self._ends, end_ns)

    def end(self) -> tuple[int, tuple[int, int, int]]:
        """Returns: how many answers there were, and the longest wait: how long, since when, how many were open."""
        while self._ends:
            self._answer()
        self._wait_until(self._calm.end_ns)
        return self._answers, self._longest or (0, self._calm.start_ns, 0)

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
        for since_ns, until_ns, asked in self._asking(start_ns, end_ns):
            self._longest = max(self._longest or (0, 0, 0), (until_ns - since_ns, since_ns, asked))

    def _asking(self, start_ns: int, end_ns: int) -> Iterator[tuple[int, int, int]]:
        """The times without an answer in which operations were open, except for short pauses, and how many were."""
        since_ns = until_ns = asked = 0
        for one in self._open:
            if one.invoke_ns >= end_ns:
                break
            if one.ended_ns is not None and one.ended_ns <= start_ns:
                continue
            if asked and one.invoke_ns > until_ns + self._pause_ns:
                yield since_ns, until_ns, asked
                asked = 0
            if not asked:
                since_ns = until_ns = max(start_ns, one.invoke_ns)
            until_ns = max(until_ns, end_ns if one.ended_ns is None else min(end_ns, one.ended_ns))
            asked += 1
        yield since_ns, until_ns, asked
