"""One rule for what a history has tested: a change succeeded, and a read saw each kind of effect.

Otherwise a store that keeps nothing gives the same answers. Each search stops at its first witness, so an ordinary
history costs a few operations.
"""

from bisect import bisect_left
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from operator import attrgetter
from typing import Any, NamedTuple

from msgspec.structs import replace

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.columns import Columns
from splitbrain.experiments.measure.checkers.effects import EFFECTS, TXN, Effect, Effects, scalars
from splitbrain.experiments.measure.checkers.functions import COMPARES
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording.long_history import LongHistory

NO_SUCCESS = "no {} succeeded"
UNSEEN = "no read saw any {}"
UNSEEN_BY_OTHERS = "no transaction saw another's {}"
UNCOVERED = "lacks_only_coverage"  # in the evidence of a verdict that would otherwise be valid
SHORT = 20  # operations; the reads of a shorter history may miss all its writes by chance or on purpose
CHUNK = 256  # rows of a file that are decoded at once


class Gap(NamedTuple):
    """A clause about a function or an effect, and whether it is true of a history."""

    clause: str
    name: str
    is_true: bool

    def __str__(self) -> str:
        return self.clause.format(self.name)


class Coverage(NamedTuple):
    """The operations of a history that follow one model."""

    history: Sequence[Operation]
    effects: Effects
    workloads: tuple[str, ...] = ()  # (): all

    def essential_gaps(self) -> Iterator[Gap]:
        """The conditions without which a check can't fail, up to the first that is unmet.

        Those on changes or reads that nobody called are left out.
        """
        effects = self.effects
        if not self._may_have_changes():
            return
        has_changed = self.has(effects.changes, outcome="ok")
        yield Gap(NO_SUCCESS, effects.name, not has_changed)
        if not has_changed or not effects.reads:
            return
        is_seen = any(self.witnesses())
        if is_seen or self.has(effects.reads):
            is_read = is_seen or self.has(effects.reads, outcome="ok")
            yield Gap(NO_SUCCESS, self._read_name(), not is_read)
            if is_read:
                yield Gap(UNSEEN_BY_OTHERS if effects.has_steps else UNSEEN, effects.name, not is_seen)

    def first_gap(self) -> Gap | None:
        """Why a check of these operations can't fail; None if it can."""
        return next((gap for gap in self.essential_gaps() if gap.is_true), None)

    def other_gaps(self, succeeded: Collection[str]) -> Iterator[Gap]:
        """Whether reads saw the other kinds of effects, given the functions that have succeeded."""
        for effect in self.effects.others:
            reads = effect.reads or self.effects.reads
            if any(name in succeeded for name in effect.changes) and any(name in succeeded for name in reads):
                yield Gap(UNSEEN, effect.name, not self._is_seen(effect, reads))

    def covers(self, workload: str) -> bool:
        """Whether it has the operations of a workload."""
        return not self.workloads or workload in self.workloads

    def may_see(self, workload: str, function: str) -> bool:
        """Whether such an operation is one of its reads, or a transaction."""
        return self.covers(workload) and function in ((TXN,) if self.effects.has_steps else self.effects.reads)

    def has(self, functions: Collection[str], outcome: str | None = None) -> bool:
        """Whether an operation, or a step of one, called one of these functions, and had the outcome if it is given."""
        calls = self._calls((TXN,) if self.effects.has_steps else functions)
        ended = (call for call in calls if outcome in (None, call.outcome))
        if self.effects.has_steps:
            return any(step[0] in functions for call in ended for step in _steps(call))
        return any(ended)

    def witnesses(self, since_ns: int | None = None) -> Iterator[Operation]:
        """The operations that saw the effect of another, of those that began at this time or later."""
        effects = self.effects
        if not effects.reads:
            return (call for call in self._calls(effects.changes, since_ns) if call.outcome == "ok")
        if effects.has_steps:
            return (call for call in self._calls((TXN,), since_ns) if _sees_another(call, effects))
        return (call for call in self._calls((*effects.reads, *COMPARES), since_ns) if effects.shows(_found(call)))

    def _may_have_changes(self) -> bool:
        """Whether a change was called. A transaction that ended early does not show the writes that it had planned."""
        unfinished = (call for call in self._calls((TXN,)) if call.outcome != "ok") if self.effects.has_steps else ()
        return self.has(self.effects.changes) or any(unfinished)

    def _read_name(self) -> str:
        return "read" if "read" in self.effects.reads else self.effects.reads[0]

    def _is_seen(self, effect: Effect, reads: Collection[str]) -> bool:
        last: dict[str, Any] = {}  # key -> the argument of its last change of this kind
        for call in self._calls((*effect.changes, *reads)):
            if call.outcome == "ok" and call.function in effect.changes:
                last[call.key] = call.value
            elif call.outcome == "ok" and call.key in last and effect.shows(last[call.key], call.result):
                return True
        return False

    def _calls(self, functions: Collection[str], since_ns: int | None = None) -> Iterable[Operation]:
        calls = _calls(self.history, frozenset(functions), since_ns)
        return (call for call in calls if self.covers(call.workload)) if self.workloads else calls


def coverages(history: Sequence[Operation], models: Mapping[str, str]) -> list[Coverage]:
    """The parts of a history whose effects are known, given the model of each workload."""
    workloads: dict[Effects, list[str]] = {}
    for workload, model in models.items():
        if model in EFFECTS:
            workloads.setdefault(EFFECTS[model], []).append(workload)
    return [
        Coverage(history, effects, () if len(names) == len(models) else tuple(names))
        for effects, names in workloads.items()
    ]


def unless_covered(verdict: Verdict, history: Sequence[Operation], parts: Iterable[Coverage]) -> Verdict:
    """Turn a valid verdict into unknown if nothing could have failed in a part of a history. A violation stands."""
    gap = next(filter(None, map(Coverage.first_gap, parts)), None) if verdict.valid is True else None
    if gap is None or (gap.clause != NO_SUCCESS and len(history) < SHORT):
        return verdict
    remedy = "" if gap.clause == NO_SUCCESS else "; it needs more operations, or fewer keys"
    return as_untested(verdict, f"{gap}, so nothing was tested{remedy}", UNCOVERED)


def as_untested(verdict: Verdict, reason: str, mark: str) -> Verdict:
    """A valid verdict as an unknown one, which claims no isolation level and has `mark` in its evidence."""
    no_levels = {"keeps": [], "ladder": ""} if "keeps" in verdict.evidence else {}
    return replace(verdict, valid="unknown", reason=reason, evidence=verdict.evidence | no_levels | {mark: True})


def _calls(history: Sequence[Operation], functions: frozenset[str], since_ns: int | None) -> Iterable[Operation]:
    """The calls of these functions. Only the history of a run may have `since_ns`."""
    if isinstance(history, LongHistory):
        where = "list_contains(?, function) AND invoke_ns >= ?"
        return (call for _, call in history.placed(where, sorted(functions), since_ns or 0))
    if isinstance(history, Columns):
        codes = [code for code, name in enumerate(history.functions) if name in functions]
        rows = np.flatnonzero(np.isin(history.function, codes))
        return (call for first in range(0, len(rows), CHUNK) for call in history.take(rows[first : first + CHUNK]))
    later = history[bisect_left(history, since_ns, key=attrgetter("invoke_ns")) :] if since_ns else history
    return (call for call in later if call.function in functions)


def _found(call: Operation) -> Any:
    """The value that a read or a compare found in its key; None if that is not known."""
    if call.function not in COMPARES:
        return call.result if call.outcome == "ok" else None
    if call.outcome == "ok":
        return call.value[:1] if isinstance(call.value, tuple | list) else None
    return call.result if call.error == "compare-failed" else None


def _steps(transaction: Operation) -> list[Any]:
    steps = (transaction.outcome == "ok" and transaction.result) or transaction.value
    return (
        [step for step in steps if isinstance(step, tuple | list) and step] if isinstance(steps, tuple | list) else []
    )


def _sees_another(transaction: Operation, effects: Effects) -> bool:
    """Whether a transaction has read something that it had not written itself."""
    if transaction.outcome != "ok":
        return False
    own: list[Any] = []
    for function, *rest in _steps(transaction):
        items = ((rest[0], item) for item in scalars(rest[-1])) if rest else ()  # each with its key
        if function in effects.changes:
            own += items
        elif function in effects.reads and any(item not in own for item in items):
            return True
    return False
