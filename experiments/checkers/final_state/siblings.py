"""Checkers for stores with siblings: lost writes, false siblings, resurrected values and stale reads.

Every put and delete names the values of its key that its process had seen; it may replace those, and no others. This
is enough to judge a history of gets, for any protocol:

- a write *replaces* the values that it had seen, and all that those had replaced;
- a read that begins after a put was acknowledged shows its value, or one that has replaced it, unless a delete may have
  removed it. Else the read is stale; if it is the key's last read, the value is lost;
- if the last read shows a value that an acknowledged put has replaced, or shows it beside its replacement, that is a
  false sibling. If an acknowledged delete has replaced it, it is a resurrection. Where read quorums meet write quorums,
  no read at all that begins after such a delete may show it.

A put that its client sent more than once may have been carried out twice, by two servers independently: its value then
stands for two events, and a write that saw one of them replaces that one alone. Such values count neither as false
siblings nor as resurrected.

A last read right after the last write does not prove a loss: the missing value may still be on its way, for example to
another continent. So it gives unknown, not invalid. So does a last read while replicas are cut off from each other, if
read quorums need not meet write quorums. Writes that follow a key's last read are not judged.

Sound: each finding names operations that no store with this guarantee could have answered so.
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
from splitbrain.experiments.checkers.anomalies import named, span
from splitbrain.experiments.checkers.checker import SIBLINGS, Checker
from splitbrain.experiments.checkers.final_state.delays import is_held_up, too_soon
from splitbrain.experiments.checkers.final_state.missed_replicas import of_judged_stores, replicas_apart_in
from splitbrain.experiments.checkers.final_state.replacements import seen_by, shown_by, value_of
from splitbrain.experiments.checkers.final_state.write_anomalies import (
    JUDGED,
    Finding,
    Judged,
    KeyHistory,
    judge_siblings,
    resends_in,
)
from splitbrain.experiments.checkers.verdict import Verdict, first_in_reason
from splitbrain.experiments.checkers.violation import Violation
from splitbrain.experiments.recording import Observed, Recording, of_kinds
from splitbrain.experiments.recording.long_history import by_key
from splitbrain.experiments.recording.pending_work import SETTLE, Span, settle_times_in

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
        events: the run's; the store's configuration and stops of nodes are read from them.
        held_up: the times in which a read may miss the replicas that hold a write.
        settle: how long work may go on after a write, and after one of those times.
        quorums: those of each workload; by default as in the store's configuration.

    Returns: unknown if no key has a read after its last write, or if the read that misses a value came too soon.
    """
    judged = judge_siblings(history)
    found = _but_forgotten(judged.lost, events, quorums or {})
    return _last_verdict(history, judged, found, LOST, name, held_up, settle)


def _but_forgotten(found: list[Finding], events: Iterable[Observed], quorums: Mapping[str, Quorums]) -> list[Finding]:
    """The findings about writes that at least one of their first W replicas must still hold.

    A store whose replicas lose their data in a crash keeps a write, also a delete or a replacement, only as long as
    fewer than its W replicas crash after it.
    """
    configured: Configured | None = None
    stops: list[tuple[int, int]] = []  # (time, node)
    for one in of_kinds(events if found else (), Configured, NodeStopped):
        if isinstance(one.event, Configured):
            configured = one.event
        elif isinstance(one.event, NodeStopped):
            stops.append((one.time_ns, one.node))

    def is_forgotten(write: Operation) -> bool:
        store = quorums.get(write.workload, configured)
        if store is None or not store.forgets:
            return False
        return len({node for at_ns, node in stops if at_ns >= write.invoke_ns}) >= store.w

    return [one for one in found if not is_forgotten(one.write)]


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
    found = _but_forgotten(judged.resurrected, events, quorums or {})
    return _last_verdict(history, judged, found, BACK, name, held_up, settle)


def deletes_visible(
    history: Sequence[Operation], name: Callable[[int], str], events: Iterable[Observed] = ()
) -> Verdict:
    """A read that begins after a delete was confirmed does not show what was deleted.

    This is the half of a regular register's guarantee that `acknowledged_visible` leaves out.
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
    found = _but_forgotten(judged.false_siblings, events, quorums or {})
    return _last_verdict(history, judged, found, REPLACED, name, held_up, settle)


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

    A value that it has deleted, or has seen disappear, does not come back. These are read your writes and monotonic
    reads (Terry and others, "Session guarantees for weakly consistent replicated data", 1994), each process a session.
    """
    resent, checked = resends_in(events), 0
    missed: list[Finding] = []
    back: list[Finding] = []
    for _, placed in by_key(history):
        operations = [one for _, one in placed if one.function in JUDGED]
        key = KeyHistory(operations, resent)
        stale = {(one.read.process, one.read.invoke_ns) for one in key.stale()}
        sessions: dict[int, list[Operation]] = defaultdict(list)
        for one in sorted(operations, key=lambda one: one.invoke_ns):
            if one.outcome == "ok":
                sessions[one.process].append(one)
        checked += sum(_judge_session(session, key, stale, missed=missed, back=back) for session in sessions.values())
    if not checked:
        return Verdict(valid="unknown", checked=0, reason="no process read a key that it had read or written before")
    first = min(missed or back, key=lambda one: (one.read.process, one.key), default=None)
    violations = _violations(history, [first] if first else [], MISSED if missed else RETURNED, name)
    return Verdict(
        valid=first is None,
        checked=checked,
        method="what each process knew",
        reason=violations[0].text if violations else "",
        evidence={"found": len(missed) + len(back)},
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
        stale: (process, start in ns) of the reads that miss an acknowledged write. Any other read shows what has
            replaced such a write, which saves following the later ones.
    """
    seen: dict[Value, Operation] = {}
    gone: dict[Value, Operation] = {}
    checked = 0
    for one in session:
        if one.function == "put":
            seen[value_of(one)] = one
        elif one.function == "delete":
            gone |= dict.fromkeys(seen_by(one), one)
        else:
            checked += bool(seen or gone)
            shown, due_from_ns = shown_by(one), 0 if (one.process, one.invoke_ns) in stale else one.invoke_ns
            wrong = None
            for value, source in seen.items():
                if value in shown:
                    continue
                if key.replacements.explains(value, one, due_from_ns=due_from_ns):
                    gone.setdefault(value, one)
                else:
                    wrong = wrong or Finding(one.key, value, source, one)
            missed += [wrong] if wrong else ()
            if not gone.keys().isdisjoint(shown):
                again = [value for value in shown if value in gone and value not in key.several]
                back += [Finding(one.key, value, gone.pop(value), one) for value in again[:1]]
            seen = dict.fromkeys(shown, one)
    return checked


def conclusive(
    judged: Judged, found: list[Finding], held_up: Sequence[Span] = (), settle: SettleTimes = SETTLE
) -> list[Finding]:
    """The findings whose last read began late enough after the key's last write, and after each of the spans."""
    settled = (one for one in found if judged.settled_ns[one.key] >= settle.after_write_ns)
    return [one for one in settled if not is_held_up(one.read, held_up, settle.after_fault_ns)]


def _by_last_reads(check: Callable[..., Verdict], run: Recording) -> Verdict:
    """The verdict of a checker of last reads, with what the run and its plan say of the store."""
    run = of_judged_stores(run)
    quorums = {name: one for known in run.known_of.values() for name, one in known.quorums.items()}
    apart, settle = replicas_apart_in(run), settle_times_in(run)
    return check(run.history, run.topology.name, run.events, held_up=apart, settle=settle, quorums=quorums)


def _last_verdict(
    history: Sequence[Operation],
    judged: Judged,
    found: list[Finding],
    text: str,
    name: Callable[[int], str],
    held_up: Sequence[Span],
    settle: SettleTimes,
) -> Verdict:
    """The verdict by last reads; those that came too soon give unknown, not invalid."""
    wrong = conclusive(judged, found, held_up, settle)
    verdict = _verdict(history, judged, wrong, text, name)
    if wrong or not found:
        return verdict
    after = f"that read came {judged.settled_ns[found[0].key] / 1e9:.3f} s after the key's last write"
    remedy = f"give the workload a settle time above {settle.after_write_ns / 1e9:g} s, in which it only reads"
    (suspected,) = _violations(history, found[:1], text, name)
    reason = f"{suspected.text}. But {after}, too soon to tell: {remedy}"
    if is_held_up(found[0].read, held_up, settle.after_fault_ns):
        reason = too_soon(suspected.text, settle.after_fault_ns)
    return msgspec.structs.replace(
        verdict, valid="unknown", reason=reason, evidence={"too_soon": len(found)}, suspected=suspected
    )


def _verdict(
    history: Sequence[Operation],
    judged: Judged,
    found: list[Finding],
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
    violations = _violations(history, found[:5], text, name)
    sentences = [violation.text for violation in violations]
    return Verdict(
        valid=not found,
        checked=checked,
        method="what each write had seen",
        reason=sentences[0] if found else "",
        evidence={"found": len(found), "writes": judged.writes, "first": sentences},
        violations=violations,
    )


def _violations(
    history: Sequence[Operation], found: list[Finding], text: str, name: Callable[[int], str]
) -> tuple[Violation, ...]:
    """A few findings as violations. The history supplies the indexes of their operations."""
    if not found:
        return ()
    wanted = [operation for one in found for operation in (one.write, one.read)]
    keys = {one.key for one in found}
    numbered = [pair for key, placed in by_key(history) if key in keys for pair in placed if pair[1] in wanted]

    def violation(finding: Finding) -> Violation:
        write, read = (next(index for index, one in numbered if one == own) for own in (finding.write, finding.read))
        sentence = text.replace("{why}", UNSHOWN if finding.was_seen else UNSEEN).format(
            value=finding.value,
            key=finding.key,
            writer=named(finding.write, write, name, when=span(finding.write)),
            reader=named(finding.read, read, name, when=span(finding.read)),
        )
        operations = {write: finding.write, read: finding.read}
        return Violation.of(operations, write, read, property=ANOMALY_OF[text], text=sentence, values=(finding.value,))

    return first_in_reason(map(violation, found))


CONTEXT_SESSIONS = Checker(
    "context-sessions",
    context_sessions,
    lambda run: context_sessions(run.history, run.topology.name, run.events),
    models=SIBLINGS,
    bytes_an_operation=400,
)

DELETES_FINAL = Checker(
    "deletes-final",
    no_resurrection,
    partial(_by_last_reads, no_resurrection),
    models=SIBLINGS,
    reads_the_end=True,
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
)

NO_FALSE_SIBLINGS = Checker(
    "no-false-siblings",
    no_false_siblings,
    partial(_by_last_reads, no_false_siblings),
    models=SIBLINGS,
    reads_the_end=True,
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
)
