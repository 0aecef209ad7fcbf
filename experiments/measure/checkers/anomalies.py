"""Builds a verdict from the anomalies that a checker found."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from msgspec.structs import replace

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.checkers.violation import Indexed, Violation

LISTED = 20  # the most cases of each kind that a verdict lists


def verdict_of(
    anomalies: Mapping[str, Sequence[Any]],
    *,
    checked: int,
    method: str,
    unknown: str = "",
    harmless: Sequence[str] = (),
    history: Indexed | None = None,
    suspected: Violation | None = None,
    **evidence: Any,
) -> Verdict:
    """Invalid if there is an anomaly of any kind that is not harmless; else unknown if `unknown` gives a reason.

    Args:
        anomalies: kind -> cases, as `violation_of` takes them.
        unknown: why nothing, or not everything, was tested.
        harmless: kinds that are reported but do not make the history invalid.
        history: the operations that the cases refer to; without it the verdict has no violations.
        suspected: what `unknown` describes, if the last reads came too soon to judge it.
    """
    listed = {kind: list(map(as_evidence, cases[:LISTED])) for kind, cases in anomalies.items() if cases}
    counts = {kind: len(cases) for kind, cases in anomalies.items() if cases}
    broken = [kind for kind in listed if kind not in harmless]
    reason = "; ".join(f"{kind.replace('-', ' ')}: {first_case(listed[kind], counts[kind])}" for kind in broken)
    violations = [
        violation_of(kind, case, history, in_reason=not number)
        for kind in broken
        for number, case in enumerate(anomalies[kind][:LISTED])
        if history is not None
    ]
    return Verdict(
        valid=False if broken else "unknown" if unknown else True,
        checked=checked,
        method=method,
        reason=reason or unknown,
        evidence={**evidence, "anomalies": listed, "counts": counts},
        violations=tuple(violations),
        suspected=None if broken else suspected,
    )


def violation_of(kind: str, case: Any, history: Indexed, *, in_reason: bool = True) -> Violation:
    """One case of an anomaly as a violation.

    Args:
        case: a mapping with its sentence under `what`, and indexes in the history under `operations` and `operation`,
            which is the one that shows it. `about` may hold fields of the violation that the evidence lacks, with
            `operations` as indexes.
    """
    facts = case if isinstance(case, Mapping) else {}
    indexes = [*facts.get("operations", ()), *([facts["operation"]] if "operation" in facts else ())]
    fields = {"operations": indexes, **facts.get("about", {})}
    return Violation.of(
        history, *fields.pop("operations"), property=kind, text=_case_text(case), in_reason=in_reason, **fields
    )


def as_evidence(case: Any) -> Any:
    """A case without `about`."""
    return {name: fact for name, fact in case.items() if name != "about"} if isinstance(case, Mapping) else case


def first_case(cases: Sequence[Any], count: int) -> str:
    """The text of the first case, followed by the number of further cases."""
    return _case_text(cases[0]) + (f" (and {count - 1:,} more)" if count > 1 else "")


def _case_text(case: Any) -> str:
    return str(case["what"]) if isinstance(case, Mapping) and "what" in case else str(case)


def named(
    operation: Operation, place: int, name: Callable[[NodeId], str] | None = None, *, what: str = "", when: str = ""
) -> str:
    """An operation in a sentence, by the number that a counterexample gives it: "operation 17 (read by process 4)".

    Args:
        name: gives the name of a client's node, if known: "operation 17 (read by c1/4)".
        what: replaces the function, such as "write of 7".
        when: its interval, which follows the process.
    """
    who = f"process {operation.process}" if name is None else f"{name(operation.node)}/{operation.process}"
    return f"operation {place} ({what or operation.function} by {who}{f', {when}' if when else ''})"


def with_servers(verdict: Verdict, history: Sequence[Operation], name: Callable[[NodeId], str]) -> Verdict:
    """A verdict that also says which servers answered the operations of its first violation, as far as known."""
    indexes = sorted(operation.index for violation in verdict.violations[:1] for operation in violation.operations)
    servers = {str(index): name(server) for index in indexes if (server := history[index].server) is not None}
    if not servers:
        return verdict
    answers = ", ".join(f"{server} answered operation {index}" for index, server in servers.items())
    return replace(verdict, reason=f"{verdict.reason}; {answers}", evidence=verdict.evidence | {"answered_by": servers})


def span(operation: Operation) -> str:
    """An operation's interval in ms, with enough digits to show different ends."""
    start, end = operation.invoke_ns, operation.return_ns
    if end is None:
        return f"sent at {start / 1e6:.1f} ms, never answered"
    digits = next((digits for digits in (1, 3) if end - start >= 2 * 10 ** (6 - digits)), 6)
    return f"{start / 1e6:.{digits}f}-{end / 1e6:.{digits}f} ms"
