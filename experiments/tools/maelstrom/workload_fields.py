"""The fields under `:workload` in results.edn, which differ by workload. They come from the verdicts' evidence."""

from bisect import bisect_left
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from typing import Any, TypeAlias

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import LISTED
from splitbrain.experiments.measure.checkers.history.set_stability import SHARES
from splitbrain.experiments.measure.checkers.transactions.levels import LEVELS, weaker

Evidence: TypeAlias = Mapping[str, Any]
SET_KINDS = ("lost", "stale", "never_read", "duplicated", "unexpected")


class Keyword(str):
    """A text that EDN writes as a keyword."""

    __slots__ = ()


def _of_set(evidence: Evidence, _: Sequence[Operation]) -> dict[str, Any]:
    names = ("attempt_count", "stable_count", *(name for kind in SET_KINDS for name in (f"{kind}_count", kind)))
    fields = {name.replace("_", "-"): evidence[name] for name in names}
    fields["worst-stale"] = [
        {"element": stale["element"], "stable-latency": stale["stable_latency_ms"]} for stale in evidence["worst_stale"]
    ]
    latencies = {f"{SHARES[name] / 100:g}": ms for name, ms in evidence["stable_latencies_ms"].items()}
    return fields | ({"stable-latencies": latencies} if latencies else {})


def _of_counter(evidence: Evidence, _: Sequence[Operation]) -> dict[str, Any]:
    return {"final-reads": evidence.get("final_reads", []), "acceptable": evidence.get("acceptable")}


def _of_ids(_: Evidence, history: Sequence[Operation]) -> dict[str, Any]:
    ids = Counter(operation.result for operation in history if operation.outcome == "ok")
    duplicated = [[one, count] for one, count in ids.most_common() if count > 1]
    ordered: list[Any] = list(ids)
    has_order = {*map(type, ids)} in ({int}, {str})
    return {
        "attempted-count": len(history),
        "acknowledged-count": ids.total(),
        "duplicated-count": len(duplicated),
        "duplicated": duplicated[:LISTED],
        "range": [min(ordered), max(ordered)] if has_order else None,
    }


def _of_registers(evidence: Evidence, _: Sequence[Operation]) -> dict[str, Any]:
    return {"failures": [int(key) for key in evidence.get("invalid_keys", ())]}


def _of_transactions(evidence: Evidence, _: Sequence[Operation]) -> dict[str, Any]:
    broken = evidence.get("breaks", [])
    stronger = [level for level in LEVELS if not weaker(level).isdisjoint(broken)]
    return {
        "anomaly-types": _keywords(evidence["anomalies"]),
        "anomalies": {kind: [case["what"] for case in cases] for kind, cases in evidence["anomalies"].items()},
        "not": _keywords(broken),
        "also-not": _keywords(stronger),
    }


def _of_logs(evidence: Evidence, history: Sequence[Operation]) -> dict[str, Any]:
    kinds = {
        kind: {"count": evidence["counts"][kind], "errs": [case["what"] for case in cases]}
        for kind, cases in evidence["anomalies"].items()
    }
    return {"error-types": _keywords(kinds), **kinds, "worst-realtime-lag": worst_lag(history)}


def worst_lag(history: Sequence[Operation]) -> dict[str, Any] | None:
    """The poll that began longest after a send beyond its last offset was acknowledged, with times in seconds."""
    highest: dict[str, list[tuple[Any, int]]] = {}  # key -> each new highest offset, and when it was acknowledged
    answered = [operation for operation in history if operation.outcome == "ok"]
    for send in sorted((one for one in answered if one.function == "send"), key=lambda one: one.return_ns or 0):
        rises = highest.setdefault(send.key, [])
        if not rises or rises[-1][0] < send.result:
            rises.append((send.result, send.return_ns or 0))
    worst: dict[str, Any] | None = None
    for poll in (one for one in answered if one.function == "poll"):
        requested: Any = poll.value
        logs: Any = poll.result
        for key, unread in (dict(requested) | {key: records[-1][0] + 1 for key, records in logs}).items():
            rises = highest.get(key, [])
            index = bisect_left(rises, unread, key=lambda rise: rise[0])
            lag_s = max(0, poll.invoke_ns - rises[index][1]) / 1e9 if index < len(rises) else 0.0
            if worst is None or lag_s > worst["lag"]:
                worst = {"time": poll.invoke_ns / 1e9, "process": poll.process, "key": key, "lag": lag_s}
    return worst


def _keywords(names: Any) -> list[Keyword]:
    return sorted(map(Keyword, names))


FIELDS: dict[str, Callable[[Evidence, Sequence[Operation]], dict[str, Any]]] = {
    **dict.fromkeys(("broadcast", "g-set"), _of_set),
    **dict.fromkeys(("g-counter", "pn-counter"), _of_counter),
    **dict.fromkeys(("txn-list-append", "txn-rw-register"), _of_transactions),
    "kafka": _of_logs,
    "lin-kv": _of_registers,
    "unique-ids": _of_ids,
}
"""Workload -> its fields, from the evidence of its verdict and from the history."""
