"""Linearizability of a history that does not fit in memory: a few keys at a time, and a large key window by window."""

import time
from collections.abc import Callable, Iterable, Iterator
from copy import copy
from itertools import islice

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.checkers.available_memory import may_take_mb
from splitbrain.experiments.measure.checkers.columns import FIELDS, columns_from, columns_of
from splitbrain.experiments.measure.checkers.linearizable.checker import (
    CONFIGURATIONS,
    EXPLAINING_S,
    Anomaly,
    Part,
    anomaly_of,
    check_function,
    judge_part,
    verdict_of_parts,
)
from splitbrain.experiments.measure.checkers.linearizable.explanation import Naming, found_by, left_by
from splitbrain.experiments.measure.checkers.linearizable.models import KeyValue, Model, model_named
from splitbrain.experiments.measure.checkers.linearizable.objects import (
    IndexedOperation,
    ObjectHistory,
    in_model_terms,
    is_answer,
)
from splitbrain.experiments.measure.checkers.linearizable.prefix import shortest_failing_prefix
from splitbrain.experiments.measure.checkers.linearizable.search import Limits
from splitbrain.experiments.measure.checkers.linearizable.windows import Cut, Windows, seen_unknown
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording.long_history import HELD, LongHistory, Piece

TIMEOUT_S = 60.0
US_AN_OPERATION = 500  # extra time for a long history
BYTES_AN_OPERATION = 1_500  # memory of a search that must hold a whole key
OPEN = "(outcome = 'info' OR return_ns IS NULL)"


def linearizable_long(
    history: LongHistory, *, model: str, clock_bound_ns: int = 0, name: Callable[[NodeId], str] | None = None
) -> Verdict:
    """Like `linearizable`, for a history on disk. Operations are numbered by their index in the whole history.

    Keys are loaded in batches of up to HELD operations. A larger key of a store without appends is judged in windows.
    Any other large key needs all its operations at once, and is undecided if they don't fit into memory.

    Raises: as `linearizable`.
    """
    rules, naming = model_named(model), Naming(name)
    functions = "SELECT function, min(place) AS first FROM history GROUP BY function ORDER BY first"
    for function, index in history.ask(functions):
        check_function(rules, function, index, model)
    deadline_s = time.monotonic() + TIMEOUT_S + len(history) * US_AN_OPERATION / 1e6
    parts: list[Part] = []
    left = len(history)
    for piece in [Piece.all_of(history)] if rules.together else history.pieces():
        now_s = time.monotonic()
        limits = Limits(now_s + max(0.0, deadline_s - now_s) * piece.count / left, CONFIGURATIONS)
        left -= piece.count
        judge = _judge_large if piece.is_large else _judge_whole
        parts.append(judge(piece, rules, clock_bound_ns, limits=limits, naming=naming))
    return verdict_of_parts(parts, clock_bound_ns)


def _judge_whole(piece: Piece, rules: Model, bound_ns: int, *, limits: Limits, naming: Naming) -> Part:
    """Judge keys that are small enough to load."""
    fields = piece.fields(FIELDS)
    columns = columns_from(fields, places=fields["place"])
    del fields  # the columns hold the same in a tenth of the memory
    return judge_part(columns, rules, bound_ns, limits, naming)


def _judge_large(piece: Piece, rules: Model, bound_ns: int, *, limits: Limits, naming: Naming) -> Part:
    """Judge a large key: in windows, or as a whole if windows don't apply."""
    key = LargeKey(piece, rules, bound_ns)
    if isinstance(rules, KeyValue) and not key.appends():
        return _judge_in_windows(key, rules, limits, naming)
    needs_mb, may_mb = piece.count * BYTES_AN_OPERATION // 1_000_000, may_take_mb()
    if needs_mb <= may_mb:
        return _judge_whole(piece, rules, bound_ns, limits=limits, naming=naming)
    why = f"its {piece.count:,} operations must be held at once, which takes about {needs_mb:,} MB; {may_mb:,} MB are"
    return Part(piece.count, True, 0, 1, 0, {key.name: f"{why} allowed. More keys or a shorter run need less"}, [])


def may_hold() -> int:
    """The most operations that may be searched at once when windows don't suffice; at least HELD."""
    return max(HELD, may_take_mb() * 1_000_000 // BYTES_AN_OPERATION)


class LargeKey:
    """A key of a long history, read in the model's terms."""

    def __init__(self, piece: Piece, rules: Model, bound_ns: int) -> None:
        self.piece = piece
        self.rules = rules
        self.bound_ns = bound_ns
        self.name = ", ".join(sorted(key for key in piece.keys if key))

    def appends(self) -> bool:
        """Whether anything is ever appended to it."""
        return any(self.piece.where("function = 'append'"))

    def is_observed(self) -> bool:
        """Whether any operation has a result that depends on the state."""
        return not all(map(self.rules.is_blind, self.definite()))

    def definite(self, from_place: int = 0) -> Iterator[IndexedOperation]:
        """The operations that succeeded or failed revealing the state, from an index on, in order of invocation."""
        for index, operation in self.piece.where(f"place >= ? AND NOT {OPEN}", from_place):
            if operation.outcome == "ok" or is_answer(operation):
                yield in_model_terms(operation, index, self.rules)

    def unknown(self) -> list[IndexedOperation]:
        """The operations of unknown outcome."""
        return [in_model_terms(operation, index, self.rules) for index, operation in self.piece.where(OPEN)]

    def failed(self) -> Iterator[IndexedOperation]:
        """The failed operations, which certainly changed nothing."""
        return (
            in_model_terms(operation, index, self.rules) for index, operation in self.piece.where("outcome = 'fail'")
        )

    def until(self, place: int, most: int) -> list[tuple[int, Operation]]:
        """The first `most` (index, operation) pairs before the history index `place`."""
        return [(row.place, row.operation) for row in islice(self.piece.where("place < ?", place), most)]


def _judge_in_windows(key: LargeKey, rules: KeyValue, limits: Limits, naming: Naming) -> Part:
    unknown = seen_unknown(key.unknown(), key.definite(), rules)
    search = Windows(key.name, rules, key.bound_ns, read=key.definite, unknown=unknown, most=may_hold())
    result = search.judge(limits)
    part = Part(
        checked=key.piece.count,
        tested=result.condemned is not None or key.is_observed(),
        zoned=0,
        searched=1,
        configurations=result.finding.configurations,
        undecided={key.name: result.finding.reason} if result.finding.linearizable is None else {},
        anomalies=[],
        windows=result.windows,
    )
    if result.condemned is None:
        return part
    return part._replace(anomalies=_explained(key, rules, *result.condemned, naming=naming))


def _explained(key: LargeKey, rules: KeyValue, cut: Cut, end: int, *, naming: Naming) -> list[Anomaly]:
    """Explain why no order exists after a settled cut: from the whole prefix if that fits, else from the cut."""
    limits = Limits(time.monotonic() + EXPLAINING_S, CONFIGURATIONS)
    most = may_hold()
    before = key.until(end, most + 1)
    if len(before) <= most:
        columns = columns_of([operation for _, operation in before], places=[end for end, _ in before])
        return judge_part(columns, rules, key.bound_ns, limits, naming).anomalies
    from_cut = copy(rules)
    from_cut.initial = cut.state
    definite = [*cut.waiting, *_until(key.definite(cut.place), end)]
    history = ObjectHistory(key.name, definite, [operation.operation for operation in cut.unknown], key.bound_ns)
    prefix, stuck = shortest_failing_prefix(history, from_cut, limits)
    writers = [operation for operation in _until(key.definite(), stuck.place) if left_by(operation) == found_by(stuck)]
    earlier = [operation for operation in writers if operation not in prefix.definite]
    return [anomaly_of(prefix._replace(definite=[*earlier, *prefix.definite]), stuck, from_cut, naming, key.failed())]


def _until(operations: Iterable[IndexedOperation], end: int) -> Iterator[IndexedOperation]:
    for operation in operations:
        if operation.place >= end:
            return
        yield operation
