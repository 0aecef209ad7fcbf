"""The contents of results.edn, with Maelstrom's names for its fields."""

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Any, Literal, TypeAlias

from splitbrain.actors.errors import is_answered
from splitbrain.actors.history import Operation
from splitbrain.actors.programs.lines import ProgramFailed
from splitbrain.experiments.recording import Recording
from splitbrain.experiments.recording.recording import of_kinds
from splitbrain.experiments.store import Summary

Valid: TypeAlias = bool | Literal["unknown"]

ENOUGH_ATTEMPTS = 20  # of a function that never succeeds, to blame the program and not chance
UNANSWERED = ("timed-out", "no-answer")
STABLE_LATENCIES = {"0": "min", "0.5": "p50", "0.95": "p95", "0.99": "p99", "1": "max"}


def results_of(summary: Summary, recording: Recording) -> dict[str, Any]:
    """The results of a finished run. Each part has `valid?`, and `errors` with the reasons if that is not true."""
    history = recording.history
    parts = {
        "stats": _stats(history),
        "availability": _availability(summary),
        "net": _net(recording),
        "workload": _workload(summary, recording),
    }
    return {**parts, "seed": summary.seed, "valid?": _worst(part["valid?"] for part in parts.values())}


def _worst(values: Iterable[Valid]) -> Valid:
    return min(values, key=(False, "unknown", True).index, default=True)


def _judged(valid: Valid, errors: Sequence[str]) -> dict[str, Any]:
    return {"valid?": valid, **({"errors": list(errors)} if errors else {})}


def _stats(history: Sequence[Operation]) -> dict[str, Any]:
    """Counts by outcome. It is invalid if a function never works; a compare that fails or a missing key is no sign."""
    by_function: dict[str, list[Operation]] = {}
    for operation in history:
        by_function.setdefault(operation.function, []).append(operation)
    by_f, errors = {}, [] if history else ["the clients sent no request; raise --time-limit or --rate"]
    for function, operations in sorted(by_function.items()):
        valid: Valid = any(map(is_answered, operations)) or (len(operations) < ENOUGH_ATTEMPTS and "unknown")
        by_f[function] = {"valid?": valid, **_counts(operations)}
        if valid is not True:
            error = Counter(operation.error for operation in operations).most_common(1)[0][0]
            errors.append(f"no {function} succeeded, of {len(operations):,}; the most frequent error was {error}")
    valid = _worst(part["valid?"] for part in by_f.values()) if history else "unknown"
    return {**_judged(valid, errors), **_counts(history), "by-f": by_f}


def _counts(operations: Sequence[Operation]) -> dict[str, Any]:
    outcomes = Counter(operation.outcome for operation in operations)
    return {"count": len(operations), **{f"{name}-count": outcomes[name] for name in ("ok", "fail", "info")}}


def _availability(summary: Summary) -> dict[str, Any]:
    fraction = summary.metrics.get("ok_fraction")
    errors = [f"availability: {line.text} does not hold; it is {fraction}" for line in summary.expect if not line.holds]
    return {**_judged(_worst(line.holds for line in summary.expect), errors), "ok-fraction": fraction}


def _net(recording: Recording) -> dict[str, Any]:
    """The numbers of messages, without those of the handshake. An answer after the time-out counts for the servers."""
    operations, total = len(recording.history), recording.traffic.sent
    answers = sum(operation.error not in UNANSWERED for operation in recording.history)
    servers = max(0, total - operations - answers)

    def counts(messages: int) -> dict[str, Any]:
        return {"send-count": messages, "msg-count": messages, "msgs-per-op": messages / max(1, operations)}

    return {"all": counts(total), "clients": counts(total - servers), "servers": counts(servers), "valid?": True}


def _workload(summary: Summary, recording: Recording) -> dict[str, Any]:
    """The verdicts of the checkers. A program's own failure comes first, since it may cause the others."""
    verdicts = dict(sorted(summary.verdicts.items(), key=lambda item: item[0] != "servers-up"))
    errors = [f"{name}: {verdict.reason}" for name, verdict in verdicts.items() if verdict.valid is not True]
    part = _judged(_worst(verdict.valid for verdict in verdicts.values()), errors)
    if "servers-up" not in verdicts and (failed := next(iter(of_kinds(recording.events, ProgramFailed)), None)):
        event = failed.event
        assert isinstance(event, ProgramFailed)
        part = _judged(False, [f"n{event.server} {event.what}", *errors])
    metrics = {share: summary.metrics.get(f"stable_latency_{name}_ms") for share, name in STABLE_LATENCIES.items()}
    if latencies := {share: round(ms) for share, ms in metrics.items() if ms is not None}:
        part["stable-latencies"] = latencies
    return part
