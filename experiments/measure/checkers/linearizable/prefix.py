"""Finds the shortest prefix of a history that is not linearizable."""

from bisect import bisect_left
from collections.abc import Sequence
from dataclasses import replace

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.columns import FAIL, INFO, NEVER_NS, OK, Columns, Ints
from splitbrain.experiments.measure.checkers.linearizable.models import KeyValue, Model
from splitbrain.experiments.measure.checkers.linearizable.objects import IndexedOperation, ObjectHistory, object_history
from splitbrain.experiments.measure.checkers.linearizable.search import Limits, return_ns, search
from splitbrain.experiments.measure.checkers.linearizable.zones import Zones, zones


def shortest_failing_prefix(
    history: ObjectHistory, model: Model, limits: Limits, furthest_ns: int = 0
) -> tuple[ObjectHistory, IndexedOperation]:
    """The shortest prefix, in time, of a history that is not linearizable. Operations open at its end become unknown.

    Prefixes of a linearizable history are linearizable, so the end is found by doubling and bisection from the furthest
    point that the search reached.

    Args:
        furthest_ns: the operations that returned before this time can be ordered.

    Returns: the prefix, and the last operation to return in it: all that returned before can be ordered, but not
        this one as well. Where a limit is met, the shortest prefix that is known to fail.
    """
    by_return = sorted(history.definite, key=return_ns)
    furthest = bisect_left(by_return, furthest_ns - history.bound_ns, key=return_ns)
    good, bad, step = min(furthest, len(by_return) - 1), len(by_return), 1  # operations that have returned
    while bad - good > 1:
        middle = min(good + step, (good + bad) // 2)
        step *= 2
        finding = search(_prefix(history, by_return, middle), model, limits)
        if finding.linearizable is None:
            break
        good, bad = (middle, bad) if finding.linearizable else (good, middle)
    return _prefix(history, by_return, bad), by_return[bad - 1]


def _prefix(history: ObjectHistory, by_return: Sequence[IndexedOperation], length: int) -> ObjectHistory:
    """The history up to the return of the length-th operation to return."""
    end_ns = return_ns(by_return[length - 1]) + 2 * history.bound_ns
    done = sorted(by_return[:length], key=lambda operation: operation.invoke_ns)
    still_open = [operation for operation in by_return[length:] if operation.outcome == "ok"]
    begun = [operation for operation in (*history.unknown, *still_open) if operation.invoke_ns <= end_ns]
    return history._replace(definite=done, unknown=begun)


def shortest_prefix_that_clashes(
    history: Columns, key: int, model: Model, bound_ns: int, limits: Limits
) -> tuple[ObjectHistory, IndexedOperation]:
    """The shortest failing prefix of a key that zones found invalid, reduced to two values and their writes.

    If an earlier prefix clashes only by the order of a process's operations that touch in time, zones can't decide it,
    and a search finds the prefix.

    Args:
        key: an index into `history.keys`.
    """
    rows = np.flatnonzero(history.key == key)
    of_key = history.take(rows)
    returned = np.flatnonzero((of_key.outcome == OK) & (of_key.return_ns != NEVER_NS))
    returned = returned[np.lexsort((returned, of_key.return_ns[returned]))]
    good, bad = 0, len(returned)
    while bad - good > 1:
        middle = (good + bad) // 2
        clashes = _judge_prefix(of_key, returned[:middle], model, bound_ns)[1].clashes
        good, bad = (good, middle) if clashes else (middle, bad)
    if good and _judge_prefix(of_key, returned[:good], model, bound_ns)[1].disputed:
        whole = object_history(history.keys[key], zip(history.places(rows), of_key, strict=True), model, bound_ns)
        return shortest_failing_prefix(whole, model, limits)
    prefix, found_by_zones = _judge_prefix(of_key, returned[:bad], model, bound_ns)
    clashes = found_by_zones.clashes
    (stuck,) = history.places(rows[returned[bad - 1 : bad]])
    shown = sorted(prefix[row] for row in clashes[0].rows)
    indices = history.places(rows[np.array(shown)])
    operations = [(index, of_key[row]) for index, row in zip(indices, shown, strict=True)]
    reduced = object_history(history.keys[key], operations, model, bound_ns)
    done = set(history.places(rows[returned[:bad]]))
    definite = [operation for operation in reduced.definite if operation.place in done]
    begun = [operation for operation in reduced.definite if operation.place not in done]
    shortest = reduced._replace(definite=definite, unknown=[*reduced.unknown, *begun])
    return shortest, next(operation for operation in definite if operation.place == stuck)


def _judge_prefix(history: Columns, returned: Ints, model: Model, bound_ns: int) -> tuple[list[int], Zones]:
    """The rows and zones of the prefix that ends with `returned`. Later returns become unknown outcomes."""
    assert isinstance(model, KeyValue), "zones judge nothing else"
    end_ns = history.return_ns[returned[-1]] + 2 * bound_ns
    done = np.zeros(len(history), dtype=bool)
    done[returned] = True
    rows = np.flatnonzero(done | ((history.invoke_ns <= end_ns) & (history.outcome != FAIL)))
    part = history.take(rows)
    still_open = ~done[rows]
    part = replace(
        part,
        return_ns=np.where(still_open, NEVER_NS, part.return_ns),
        outcome=np.where(still_open, INFO, part.outcome).astype(np.int8),
    )
    return rows.tolist(), zones(part, initial=model.reads_at_first, bound_ns=bound_ns)
