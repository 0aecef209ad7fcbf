"""Checkers for stores with siblings: lost writes, false siblings, resurrected values and stale reads.

Every put and delete names the values of its key that its process had seen; it may replace those, and no others. This
is enough to judge a history of gets, for any protocol:

- a write *replaces* the values that it had seen, and all that those had replaced;
- a read that begins after a put was acknowledged shows its value, or one that has replaced it, unless a delete may have
  removed it. Else the read is stale; if it is the key's last read, the value is lost;
- if the last read shows a value that an acknowledged put has replaced, or shows it beside its replacement, that is a
  false sibling. If an acknowledged delete has replaced it, it is a resurrection. Where read and write quorums overlap,
  no read at all that begins after such a delete may show it.

A put that its client sent more than once may have been carried out twice, by two servers independently: its value then
stands for two events, and a write that saw one of them replaces that one alone. Such values count neither as false
siblings nor as resurrected.

A last read right after the last write does not prove a loss: the missing value may still be on its way, for example to
another continent. So it gives unknown, not invalid. So does a last read while replicas are cut off from each other, if
read quorums need not meet write quorums. Writes that follow a key's last read are not judged.

Sound: each finding names operations that no store with this guarantee could have answered that way.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence, Set
from functools import partial

import msgspec

from splitbrain.actors.events.replicas import Configured
from splitbrain.actors.guarantees import Quorums, SettleTimes
from splitbrain.actors.history import Operation
from splitbrain.actors.message import Value
from splitbrain.cluster.journal import NodeStopped
from splitbrain.experiments.measure.checkers.anomalies import named, span
from splitbrain.experiments.measure.checkers.checker import SIBLINGS, Checker
from splitbrain.experiments.measure.checkers.final_state.delays import is_held_up, too_soon
from splitbrain.experiments.measure.checkers.final_state.missed_replicas import of_judged_stores, replicas_apart_in
from splitbrain.experiments.measure.checkers.final_state.replacements import seen_by, shown_by, value_of
from splitbrain.experiments.measure.checkers.final_state.write_anomalies import (
    JUDGED,
    Finding,
    Judged,
    KeyHistory,
    judge_siblings,
    resends_in,
)
from splitbrain.experiments.measure.checkers.verdict import Verdict, first_in_reason
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import Observed, Recording, of_kinds
from splitbrain.experiments.measure.recording.long_history import by_key
from splitbrain.experiments.measure.recording.pending_work import SETTLE, Span, settle_times_in

BACK = "{key}: {value} is back: {writer} deleted it, but {reader} returns it again"
LOST = "{key}: {writer} wrote {value} and was acknowledged. The last read, {reader}, does not return it, {why}"
UNSEEN = "and no later write had read {value}, so none was allowed to replace it"
UNSHOWN = "nor the value of any write that had read {value}"
MISSED = "{key}: {reader} no longer returns {value}, although its process had seen it in {writer}"
RETURNED = "{key}: {reader} returns {value} again, although its process had seen it go in {writer}"
REPLACED = "{key}: {writer} replaced {value}, but the last read, {reader}, still returns it as a sibling"
STALE = "{key}: {reader} does not return {value}, although {writer} had written it before"
ANOMALY_OF = {
    BACK: "resurrection",
    LOST: "lost-write",
    MISSED: "non-monotonic-read",
    RETURNED: "resurrection",
    REPLACED: "false-sibling",
    STALE: "stale-read",
}


def acknowledged_kept(
    history: Sequence[Operation],
    name: Callable[[int], str],
    events: Iterable[Observed] = (),
    *,
    held_up: Sequence[Span] = (),
    settle: SettleTimes = SETTLE,
    quorums: Mapping[str, Quorums] | None = None,
) -> Verdict:
    """No confirmed write is lost: the last read of its key shows it, or a write that had read it and replaced it.

    Args:
        events: the run's events; the store's configuration and stops of nodes are read from them.
        held_up: the times in which a read may miss the replicas that hold a write.
        settle: how long work may continue after a write, and after a span in `held_up`.
        quorums: the quorums of each workload; by default those in the store's configuration.

    Returns: unknown if no key has a read after its last write, or if the read that misses a value came too soon.
    """
    judged = judge_siblings(history)
    findings = _except_forgotten(judged.lost, events, quorums or {})
    return _last_verdict(history, judged, findings, LOST, name, held_up, settle)


def _except_forgotten(
    findings: list[Finding], events: Iterable[Observed], quorums: Mapping[str, Quorums]
) -> list[Finding]:
    """The findings about writes that at least one of their first W replicas must still hold.

    A store whose replicas lose their data in a crash keeps a write, also a delete or a replacement, only as long as
    fewer than its W replicas crash after it.
    """
    if not findings:
        return []
    configured: Configured | None = None
    stops: list[tuple[int, int]] = []  # (time, node)
    for observed in of_kinds(events, Configured, NodeStopped):
        if isinstance(observed.event, Configured):
            configured = observed.event
        elif isinstance(observed.event, NodeStopped):
            stops.append((observed.time_ns, observed.node))

    def is_forgotten(write: Operation) -> bool:
        store = quorums.get(write.workload, configured)
        if store is None or not store.forgets:
            return False
        return len({node for at_ns, node in stops if at_ns >= write.invoke_ns}) >= store.w

    return [finding for finding in findings if not is_forgotten(finding.write)]


def no_resurrection(
    history: Sequence[Operation],
    name: Callable[[int], str],
    events: Iterable[Observed] = (),
    *,
    held_up: Sequence[Span] = (),
    settle: SettleTimes = SETTLE,
    quorums: Mapping[str, Quorums] | None = None,
) -> Verdict:
    """A deleted value does not come back: the last read of its key does not show it."""
    judged = judge_siblings(history, events)
    findings = _except_forgotten(judged.resurrected, events, quorums or {})
    return _last_verdict(history, judged, findings, BACK, name, held_up, settle)


def deletes_visible(
    history: Sequence[Operation], name: Callable[[int], str], events: Iterable[Observed] = ()
) -> Verdict:
    """A read that begins after a delete was confirmed does not show what was deleted.

    This is the half of a regular register's guarantee that `writes-visible` leaves out.
    """
    judged = judge_siblings(history, events)
    if not judged.deletes_read:
        return Verdict(valid="unknown", checked=0, reason="no acknowledged delete was followed by a read")
    return _verdict(history, judged, judged.undeleted, BACK, name, checked=judged.reads)


def no_false_siblings(
    history: Sequence[Operation],
    name: Callable[[int], str],
    events: Iterable[Observed] = (),
    *,
    held_up: Sequence[Span] = (),
    settle: SettleTimes = SETTLE,
    quorums: Mapping[str, Quorums] | None = None,
) -> Verdict:
    """The last read of a key shows no value that a confirmed write had replaced."""
    judged = judge_siblings(history, events)
    findings = _except_forgotten(judged.false_siblings, events, quorums or {})
    return _last_verdict(history, judged, findings, REPLACED, name, held_up, settle)


def acknowledged_visible(history: Sequence[Operation], name: Callable[[int], str]) -> Verdict:
    """Every read shows all writes that were confirmed before it began, or what replaced them.

    This is a regular register's guarantee, weaker than linearizability: two reads may still see concurrent writes in
    either order.
    """
    judged = judge_siblings(history)
    if not judged.writes_read:
        return Verdict(valid="unknown", checked=0, reason="no acknowledged write was followed by a read")
    return _verdict(
        history,
        judged,
        judged.stale,
        STALE,
        name,
        checked=judged.reads,
    )


def context_sessions(
    history: Sequence[Operation], name: Callable[[int], str], events: Iterable[Observed] = ()
) -> Verdict:
    """A process that has read or written a value finds it again later, or a newer one in its place.

    A value that it has deleted, or has seen disappear, does not come back. These are the guarantees "read your writes"
    and "monotonic reads" (Terry and others, 1994), with each process as a session.
    """
    resent, checked = resends_in(events), 0
    missed: list[Finding] = []
    resurrected: list[Finding] = []
    for _, indexed in by_key(history):
        operations = [operation for _, operation in indexed if operation.function in JUDGED]
        key = KeyHistory(operations, resent)
        stale = {(finding.read.process, finding.read.invoke_ns) for finding in key.stale()}
        sessions: dict[int, list[Operation]] = defaultdict(list)
        for operation in sorted(operations, key=lambda operation: operation.invoke_ns):
            if operation.outcome == "ok":
                sessions[operation.process].append(operation)
        checked += sum(
            _judge_session(session, key, stale, missed=missed, back=resurrected) for session in sessions.values()
        )
    if not checked:
        return Verdict(valid="unknown", checked=0, reason="no process read a key that it had read or written before")
    first = min(missed or resurrected, key=lambda finding: (finding.read.process, finding.key), default=None)
    violations = _violations(history, [first] if first else [], MISSED if missed else RETURNED, name)
    return Verdict(
        valid=first is None,
        checked=checked,
        method="what each process knew",
        reason=violations[0].text if violations else "",
        evidence={"found": len(missed) + len(resurrected)},
        violations=violations,
    )


def _judge_session(
    session: list[Operation],
    key: KeyHistory,
    stale: Set[tuple[int, int]],
    *,
    missed: list[Finding],
    back: list[Finding],
) -> int:
    """Add the findings of one process's operations on a key. Returns the number of reads that could have had one.

    Args:
        stale: (process, start in ns) of the reads that miss an acknowledged write. Every other read shows such a write
        or a replacement, so later replacements need not be followed.
    """
    seen: dict[Value, Operation] = {}
    gone: dict[Value, Operation] = {}
    checked = 0
    for operation in session:
        if operation.function == "put":
            seen[value_of(operation)] = operation
        elif operation.function == "delete":
            gone |= dict.fromkeys(seen_by(operation), operation)
        else:
            checked += bool(seen or gone)
            shown, due_from_ns = (
                shown_by(operation),
                0 if (operation.process, operation.invoke_ns) in stale else operation.invoke_ns,
            )
            wrong = None
            for value, source in seen.items():
                if value in shown:
                    continue
                if key.replacements.explains(value, operation, due_from_ns=due_from_ns):
                    gone.setdefault(value, operation)
                else:
                    wrong = wrong or Finding(operation.key, value, source, operation)
            missed += [wrong] if wrong else ()
            if not gone.keys().isdisjoint(shown):
                again = [value for value in shown if value in gone and value not in key.several]
                back += [Finding(operation.key, value, gone.pop(value), operation) for value in again[:1]]
            seen = dict.fromkeys(shown, operation)
    return checked


def conclusive(
    judged: Judged, found: list[Finding], held_up: Sequence[Span] = (), settle: SettleTimes = SETTLE
) -> list[Finding]:
    """The findings whose last read began late enough after the key's last write, and after each of the spans."""
    settled = (finding for finding in found if judged.settled_ns[finding.key] >= settle.after_write_ns)
    return [finding for finding in settled if not is_held_up(finding.read, held_up, settle.after_fault_ns)]


def _by_last_reads(check: Callable[..., Verdict], run: Recording) -> Verdict:
    """Call a checker of last reads with the run's quorums, settle times and spans of unreachable replicas."""
    run = of_judged_stores(run)
    quorums = {name: quorum for facts in run.known_of.values() for name, quorum in facts.quorums.items()}
    held_up, settle = replicas_apart_in(run), settle_times_in(run)
    return check(run.history, run.topology.name, run.events, held_up=held_up, settle=settle, quorums=quorums)


def _last_verdict(
    history: Sequence[Operation],
    judged: Judged,
    findings: list[Finding],
    text: str,
    name: Callable[[int], str],
    held_up: Sequence[Span],
    settle: SettleTimes,
) -> Verdict:
    """The verdict from last reads. Findings of reads that came too soon give unknown, not invalid."""
    wrong = conclusive(judged, findings, held_up, settle)
    verdict = _verdict(history, judged, wrong, text, name)
    if wrong or not findings:
        return verdict
    after = f"that read came {judged.settled_ns[findings[0].key] / 1e9:.3f} s after the key's last write"
    remedy = f"give the workload a settle time above {settle.after_write_ns / 1e9:g} s, in which it only reads"
    (suspected,) = _violations(history, findings[:1], text, name)
    reason = f"{suspected.text}. But {after}, which is too early: {remedy}"
    if is_held_up(findings[0].read, held_up, settle.after_fault_ns):
        reason = too_soon(suspected.text, settle.after_fault_ns)
    return msgspec.structs.replace(
        verdict, valid="unknown", reason=reason, evidence={"too_soon": len(findings)}, suspected=suspected
    )


def _verdict(
    history: Sequence[Operation],
    judged: Judged,
    findings: list[Finding],
    text: str,
    name: Callable[[int], str],
    *,
    checked: int | None = None,
) -> Verdict:
    checked = judged.last_reads if checked is None else checked
    if not checked:
        return Verdict(
            valid="unknown", checked=0, reason="no key was read after its last write; give the workload a settle time"
        )
    violations = _violations(history, findings[:5], text, name)
    sentences = [violation.text for violation in violations]
    return Verdict(
        valid=not findings,
        checked=checked,
        method="what each write had seen",
        reason=sentences[0] if findings else "",
        evidence={"found": len(findings), "writes": judged.writes, "first": sentences},
        violations=violations,
    )


def _violations(
    history: Sequence[Operation], findings: list[Finding], text: str, name: Callable[[int], str]
) -> tuple[Violation, ...]:
    """A few findings as violations. The history supplies the indexes of their operations."""
    if not findings:
        return ()
    wanted = [operation for case in findings for operation in (case.write, case.read)]
    keys = {case.key for case in findings}
    numbered = [pair for key, indexed in by_key(history) if key in keys for pair in indexed if pair[1] in wanted]

    def violation(finding: Finding) -> Violation:
        write, read = (
            next(index for index, candidate in numbered if candidate == target)
            for target in (finding.write, finding.read)
        )
        sentence = text.replace("{why}", UNSHOWN if finding.was_seen else UNSEEN).format(
            value=finding.value,
            key=finding.key,
            writer=named(finding.write, write, name, when=span(finding.write)),
            reader=named(finding.read, read, name, when=span(finding.read)),
        )
        operations = {write: finding.write, read: finding.read}
        return Violation.of(operations, write, read, property=ANOMALY_OF[text], text=sentence, values=(finding.value,))

    return first_in_reason(map(violation, findings))


CONTEXT_SESSIONS = Checker(
    "context-sessions",
    context_sessions,
    lambda run: context_sessions(run.history, run.topology.name, run.events),
    models=SIBLINGS,
    bytes_an_operation=400,
    any_order=True,
)

DELETES_FINAL = Checker(
    "deletes-final",
    no_resurrection,
    partial(_by_last_reads, no_resurrection),
    models=SIBLINGS,
    reads_the_end=True,
    needs_final_reads=True,
    finds=("resurrection",),
    properties=("deletes are final",),
    bytes_an_operation=0,
)

DELETES_VISIBLE = Checker(
    "deletes-visible",
    deletes_visible,
    lambda run: deletes_visible(run.history, run.topology.name, run.events),
    models=SIBLINGS,
    finds=("resurrection",),
    properties=("deletes are final",),
    bytes_an_operation=0,
    any_order=True,
)

NO_FALSE_SIBLINGS = Checker(
    "no-false-siblings",
    no_false_siblings,
    partial(_by_last_reads, no_false_siblings),
    models=SIBLINGS,
    reads_the_end=True,
    needs_final_reads=True,
    finds=("false-sibling",),
    properties=("no false siblings",),
    bytes_an_operation=0,
)

WRITES_KEPT = Checker(
    "writes-kept",
    acknowledged_kept,
    partial(_by_last_reads, acknowledged_kept),
    models=SIBLINGS,
    reads_the_end=True,
    needs_final_reads=True,
    finds=("lost-write", "lost-update"),
    properties=("acknowledged writes are kept",),
    bytes_an_operation=0,
)

WRITES_VISIBLE = Checker(
    "writes-visible",
    acknowledged_visible,
    lambda run: acknowledged_visible(run.history, run.topology.name),
    models=SIBLINGS,
    finds=("stale-read",),
    properties=("acknowledged writes are kept", "reads see acknowledged writes", "reads show what was written"),
    bytes_an_operation=0,
    any_order=True,
)
