"""The contents of results.edn, with Maelstrom's names for its fields."""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Literal, TypeAlias

from msgspec.structs import replace

from splitbrain.actors.errors import is_answered
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.coverage import UNCOVERED
from splitbrain.experiments.measure.checkers.one_client import ONLY_LACK
from splitbrain.experiments.measure.checkers.verdict import Verdict, worst_of
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import ordinary_operations
from splitbrain.experiments.measure.recording.programs import (
    COMMIT,
    client_messages,
    counted_operations,
    protocol_error,
)
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.tools.maelstrom.experiment import BOUNDS, Options
from splitbrain.experiments.tools.maelstrom.stricter import why_stricter
from splitbrain.experiments.tools.maelstrom.workload_fields import FIELDS, Keyword

Valid: TypeAlias = bool | Literal["unknown"]

ENOUGH_ATTEMPTS = 20  # of a function that never succeeds, to blame the program and not chance
VALID_IF_EMPTY = ("echo", "lin-kv", "unique-ids")  # the workloads whose checkers in Maelstrom pass an empty history


def results_of(options: Options, summary: Summary, recording: Recording) -> dict[str, Any]:
    """The results of a finished run. Each part has `valid?`, and `errors` with the reasons if that is not true."""
    history, counted = recording.history, counted_operations(recording.history)
    is_idle = options.rate == 0 and options.workload in VALID_IF_EMPTY  # as in the tutorial, to watch an election
    verdicts = _verdicts(summary, is_idle=is_idle)
    parts = {
        "stats": _stats(history, counted, is_idle=is_idle),
        "availability": _availability(options.availability, summary, ordinary_operations(recording)),
        "net": _net(recording, len(counted)),
        "workload": _workload(options.workload, verdicts, history),
    }
    if options.bounds:
        parts["bounds"] = _bounds(options.bounds, summary)
    valid = _worst(part["valid?"] for part in parts.values())
    remarks: dict[str, Any] = {}
    if valid is True:
        remarks["untested"] = ["the clients sent no request"] if is_idle else _untested(summary)
    elif "servers-up" in verdicts or False not in (parts["stats"]["valid?"], parts["availability"]["valid?"]):
        remarks["stricter"] = why_stricter(options, verdicts, recording)
    return {**parts, **{key: value for key, value in remarks.items() if value}, "seed": summary.seed, **_judged(valid)}


def _verdicts(summary: Summary, *, is_idle: bool) -> dict[str, Verdict]:
    """The verdicts that count. A program's own failure replaces the others, which it may have caused."""
    verdicts = dict(summary.verdicts)
    if (failure := verdicts.pop("servers-up")).valid is not True:
        return {"servers-up": failure}
    if is_idle:
        return {}
    weak = {ONLY_LACK, UNCOVERED}  # Maelstrom passes such a test
    return {name: replace(one, valid=True) if weak & one.evidence.keys() else one for name, one in verdicts.items()}


def _untested(summary: Summary) -> list[str]:
    untested = list(summary.untested)
    if any(ONLY_LACK in verdict.evidence for verdict in summary.verdicts.values()):
        untested.append("no transactions were concurrent (raise --concurrency and --rate)")
    return untested


def _worst(values: Iterable[Valid]) -> Valid:
    return min(values, key=(False, "unknown", True).index, default=True)


def _judged(valid: Valid, errors: Sequence[str] = ()) -> dict[str, Any]:
    return {
        "valid?": Keyword(valid) if isinstance(valid, str) else valid,
        **({"errors": list(errors)} if errors else {}),
    }


def _stats(history: Sequence[Operation], counted: Sequence[Operation], *, is_idle: bool) -> dict[str, Any]:
    """Counts by outcome. It is invalid if a function never works; a compare that fails or a missing key is no sign."""
    by_function: dict[str, list[Operation]] = {}
    for operation in history:
        by_function.setdefault(operation.function, []).append(operation)
    by_f, errors = {}, [] if history or is_idle else ["the clients sent no request; raise --time-limit or --rate"]
    for function, operations in sorted(by_function.items()):
        valid: Valid = any(map(is_answered, operations)) or (len(operations) < ENOUGH_ATTEMPTS and "unknown")
        if function == "cas" and (reason := _why_no_cas_works(operations, history)):
            valid = False
            errors.append(reason)
        elif valid is not True:
            error = Counter(map(protocol_error, operations)).most_common(1)[0][0]
            errors.append(f"no {function} succeeded, of {len(operations):,}; the most frequent error was {error}")
        by_f[function] = _judged(valid) | _counts([one for one in counted if one.function == function])
    valid = _worst(part["valid?"] for part in by_f.values()) if history or is_idle else "unknown"
    by_f.pop(COMMIT, None)
    return {**_judged(valid, errors), **_counts(counted), "by-f": by_f}


def _why_no_cas_works(compares: Sequence[Operation], history: Sequence[Operation]) -> str:
    """The reason if many compares all failed, and one of them certainly expected the key's value; else empty."""
    if len(compares) < ENOUGH_ATTEMPTS or any(cas.outcome == "ok" for cas in compares):
        return ""
    changes: dict[str, list[Operation]] = {}
    for operation in history:
        if operation.function != "read" and operation.outcome != "fail":
            changes.setdefault(operation.key, []).append(operation)
    for cas in filter(is_answered, compares):
        value: Any = cas.value
        *earlier, last = [one for one in changes.get(cas.key, ()) if one.invoke_ns <= (cas.return_ns or 0)] or [cas]
        if last.value == value[0] and _precedes(last, cas) and all(_precedes(one, last) for one in earlier):
            example = f"the one at {cas.invoke_ns / 1e9:.3f} s got {protocol_error(cas)}"
            return f"no cas succeeded, of {len(compares):,}; {example}, although key {cas.key} had its from, {value[0]}"
    return ""


def _precedes(first: Operation, second: Operation) -> bool:
    return first.outcome == "ok" and (first.return_ns or 0) < second.invoke_ns


def _counts(operations: Sequence[Operation]) -> dict[str, Any]:
    outcomes = Counter(operation.outcome for operation in operations)
    return {"count": len(operations), **{f"{name}-count": outcomes[name] for name in ("ok", "fail", "info")}}


def _availability(least: float | None, summary: Summary, history: Sequence[Operation]) -> dict[str, Any]:
    """The share of operations that succeeded. If it is too low, the error names the first that did not."""
    fraction = {"ok-fraction": summary.metrics.get("ok_fraction")}
    if least is None or summary.metrics.get("ok_fraction", 1) >= least:
        return _judged(True) | fraction
    failed = [(index, operation) for index, operation in enumerate(history) if operation.outcome != "ok"]
    index, first = failed[0]
    request = f"{first.function} at {first.invoke_ns / 1e9:.3f} s"
    example = f"the first is operation {index} ({request}): {protocol_error(first)}"
    error = f"{len(failed):,} of {len(history):,} operations did not succeed, which is too many for --availability"
    return _judged(False, [f"{error}; {example}"]) | fraction


def _bounds(bounds: Mapping[str, float], summary: Summary) -> dict[str, Any]:
    """Whether each metric is below the value of its option."""
    exceeded, missing = [], []
    for option, bound in bounds.items():
        value = summary.metrics.get(BOUNDS[option])
        if value is None:
            missing.append(f"{option}: the run has no {BOUNDS[option]}; raise --time-limit or --rate")
        elif value >= bound:
            exceeded.append(f"{option}: {BOUNDS[option]} is {value:g}, and must be below {bound:g}")
    if exceeded:
        return _judged(False, exceeded)
    return _judged("unknown" if missing else True, missing)


def _net(recording: Recording, operations: int) -> dict[str, Any]:
    """The numbers of messages, without those of the handshake. Services count as servers."""
    traffic, clients = recording.traffic, client_messages(recording)
    servers = max(0, traffic.sent - clients)

    def counts(sent: int) -> dict[str, Any]:
        return {"send-count": sent, "msg-count": sent} | ({"msgs-per-op": sent / operations} if operations else {})

    everyone = counts(traffic.sent) | {"recv-count": traffic.sent - traffic.dropped}  # with those still under way
    return {"all": everyone, "clients": counts(clients), "servers": counts(servers), "valid?": True}


def _workload(workload: str, verdicts: Mapping[str, Verdict], history: Sequence[Operation]) -> dict[str, Any]:
    """The worst verdict, with the workload's own fields."""
    if not verdicts:
        return _judged(True)
    verdict = worst_of(verdicts.values())
    fields = FIELDS[workload](verdict.evidence, history) if verdict.evidence and "servers-up" not in verdicts else {}
    return _judged(verdict.valid, [] if verdict.valid is True else [verdict.reason]) | fields
