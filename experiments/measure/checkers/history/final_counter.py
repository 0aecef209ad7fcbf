"""Counters that are only eventually consistent: each final read is a possible sum of all additions.

Source: the workloads `g-counter` and `pn-counter` of Maelstrom (github.com/jepsen-io/maelstrom), which share a checker.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Mapping, Sequence
from functools import partial
from itertools import groupby
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import named, verdict_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.columns import Columns
from splitbrain.experiments.measure.checkers.final_reads import why_not_begun
from splitbrain.experiments.measure.checkers.functions import READS, is_number, refuse_unknown
from splitbrain.experiments.measure.checkers.history.counter import DECREMENTS, INCREMENTS, SIGNS
from splitbrain.experiments.measure.checkers.linearizable.models import BadOperation, UnusableModel
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import final_reads
from splitbrain.experiments.measure.recording.programs import server_names

MOST_BITS = 1 << 27  # of a bit set of sums: 16 MB
MOST_SUMS = 1 << 20  # sums kept in a plain set, where a bit set would be too large
WIDEST_RANGES = 20_000  # values between the least and the largest sum, for the evidence to list the possible ones
METHOD = "possible sums of the additions, for each final read"
NOT_MARKED = "no read is marked as final (`:final? true`, or `final` in JSON and CSV), and earlier reads may be stale"


def pn_counter(history: Sequence[Operation], *, initial: Any = 0, final: Collection[int] | None = None) -> Verdict:
    """Each final read is the sum of all acknowledged additions and any subset of those of unknown outcome.

    This is how Maelstrom checks its counters. Amounts are integers of either sign. Reads that are not final may return
    anything, and final reads need not agree. `counter` checks every read by the time at which it was made.

    Args:
        final: the indexes of the final reads; None: those that the history's file marks.

    Returns: unknown if a counter has no final read that was answered.
    Raises: BadOperation if an amount is no integer; UnusableModel if the initial value is no integer.
    """
    return _verdict(history, initial, final, {})


def _verdict(
    history: Sequence[Operation], initial: Any, final: Collection[int] | None, servers: Mapping[int, str]
) -> Verdict:
    """The verdict of `pn_counter`. `servers` has the server's name for the process of each final read, if known."""
    refuse_unknown(history, (INCREMENTS, DECREMENTS, READS), "this counter")
    if initial is not None and type(initial) is not int:
        raise UnusableModel(f"a counter can't begin with {initial!r}, which is not an integer")
    final = _marked(history) if final is None else frozenset(final)
    if not final:
        return verdict_of({}, checked=0, method=METHOD, unknown=NOT_MARKED)
    by_key: dict[str, list[tuple[int, Operation]]] = defaultdict(list)
    for index, operation in enumerate(history):
        if operation.function in SIGNS or (index in final and operation.outcome == "ok"):
            by_key[operation.key].append((index, operation))
    wrong, unknown, checked = [], [], 0
    evidence: dict[str, Any] = {"keys": len(by_key)}
    for key, operations in by_key.items():
        reads = [(index, operation) for index, operation in operations if operation.function in READS]
        sums = Sums(operations, initial or 0)
        checked += len(reads)
        wrong += [sums.case(index, read, servers) for index, read in reads if sums.has(read.result) is False]
        if servers and len(by_key) == 1:
            evidence |= {"final_reads": [read.result for _, read in reads], "acceptable": sums.ranges()}
        if not reads:
            unknown.append(f"no final read{f' of {key}' if key else ''} was answered")
        elif any(sums.has(operation.result) is None for _, operation in reads):
            unknown.append(f"the additions of unknown outcome have more than {MOST_SUMS:,} possible sums")
    why = unknown[0] if unknown else "" if checked else "no final read was answered"
    return verdict_of({"wrong-sum": wrong}, history=history, checked=checked, method=METHOD, unknown=why, **evidence)


def g_counter(history: Sequence[Operation], *, initial: Any = 0, final: Collection[int] | None = None) -> Verdict:
    """Each final read of a grow-only counter is the sum of all acknowledged additions and any of the unanswered ones.

    It is checked exactly as `pn-counter` is, as in Maelstrom.
    """
    return pn_counter(history, initial=initial, final=final)


def _marked(history: Sequence[Operation]) -> frozenset[int]:
    marks = history.final if isinstance(history, Columns) else None
    return frozenset(() if marks is None else marks.nonzero()[0].tolist())


class Sums:
    """The values that one counter can have after all its additions."""

    def __init__(self, operations: Sequence[tuple[int, Operation]], initial: int) -> None:
        added = [
            (operation.outcome, _amount(index, operation))
            for index, operation in operations
            if operation.function in SIGNS
        ]
        uncertain = [amount for outcome, amount in added if outcome == "info"]
        certain = initial + sum(amount for outcome, amount in added if outcome == "ok")
        # Leaving a subtraction out adds its size to the least sum, so only sizes matter from here on.
        self.least = certain + sum(amount for amount in uncertain if amount < 0)
        self.most = certain + sum(amount for amount in uncertain if amount > 0)
        self._refused = sum(outcome == "fail" for outcome, _ in added)
        self._is_sum = _subset_sums([abs(amount) for amount in uncertain])

    def has(self, value: Any) -> bool | None:
        """Whether the value is possible; None if there are too many sums to decide that."""
        if not is_number(value) or not self.least <= value <= self.most or value != int(value):
            return False
        return None if self._is_sum is None else self._is_sum(int(value) - self.least)

    def ranges(self) -> list[list[int]] | None:
        """The possible values as ranges with both ends included; None if they span more than `WIDEST_RANGES`."""
        if self.most - self.least > WIDEST_RANGES:
            return None
        runs = (list(values) for has, values in groupby(range(self.least, self.most + 1), self.has) if has)
        return [[values[0], values[-1]] for values in runs]

    def case(self, index: int, read: Operation, servers: Mapping[int, str]) -> dict[str, Any]:
        """The evidence for a read of an impossible value."""
        if self.least == self.most:
            why = f"the {'acknowledged ' if read.process in servers else ''}additions add up to {self.least}"
        else:
            why = f"no choice of the unanswered additions gives that; the sums lie between {self.least} and {self.most}"
        what = f"{named(read, index, what='final read')} returned {read.result!r}, but {why}"
        case = {"operation": index, "value": read.result, "least": self.least, "most": self.most, "what": what}
        if (server := servers.get(read.process)) is None:
            return case
        what = f"{server} at {read.invoke_ns / 1e9:.3f} s reads {read.result!r}{f' in {read.key}' if read.key else ''}"
        refused = f"; {self._refused:,} got a definite error, and must have no effect" if self._refused else ""
        return case | {"what": f"{what}, but {why}{refused}", "about": {"nodes": (server,)}}


def _amount(index: int, operation: Operation) -> int:
    amount = 1 if operation.value is None else operation.value
    if type(amount) is not int:
        raise BadOperation(f"{operation.function}: its amount is {amount!r}, which is not an integer", place=index)
    return SIGNS[operation.function] * amount


def _subset_sums(sizes: Sequence[int]) -> Callable[[int], bool] | None:
    """A test of whether some of the sizes add up to a number; None if there are too many sums."""
    # Equal sizes are bundled by 1, 2, 4, ... and the rest, from which every count of them can be made.
    bundles = []
    for size, count in Counter(sizes).items():
        whole = (count + 1).bit_length() - 1
        bundles += [size << power for power in range(whole)] + [size * (count + 1 - (1 << whole))]
    if sum(bundles) <= MOST_BITS:
        bits = 1
        for size in sorted(bundles):
            bits |= bits << size
        return lambda total: bool(bits >> total & 1)
    sums = {0}
    for size in bundles:
        sums |= {total + size for total in sums}
        if len(sums) > MOST_SUMS:
            return None
    return sums.__contains__


def _of_run(run: Recording) -> Verdict:
    if why := why_not_begun(run):
        return verdict_of({}, checked=0, method=METHOD, unknown=why)
    if run.final is None:
        return pn_counter(run.history)
    reads = [index for index, _ in final_reads(run)]
    if not reads:
        return verdict_of({}, checked=0, method=METHOD, unknown="the workload has no final calls")
    return _verdict(run.history, 0, reads, server_names(run))


_counter = partial(
    Checker, of_run=_of_run, bytes_an_operation=200, reads_files=True, reads_the_end=True, needs_final_reads=True
)

G_COUNTER = _counter("g-counter", g_counter, models=("g-counter",))

PN_COUNTER = _counter("pn-counter", pn_counter, models=("g-counter", "pn-counter"))
