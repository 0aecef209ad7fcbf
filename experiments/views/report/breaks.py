"""The moments at which a run's checks failed, for the marks on its charts and the command that replays it."""

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.measure.checkers.verdict import MOST_VIOLATIONS, Verdict
from splitbrain.experiments.measure.metrics.sample import NoValue
from splitbrain.experiments.measure.metrics.stale_reads import stale_reads
from splitbrain.experiments.measure.recording.services import sent_by
from splitbrain.experiments.results.anomalies.contradictions import Contradiction, contradictions
from splitbrain.experiments.results.overview.formatting import precise_time
from splitbrain.experiments.results.store.source import Source, once_per_source

TEXT_LENGTH = 240  # characters of a mark's tooltip


class Break(NamedTuple):
    """A violation that has a time. One of the final state, for example, has none."""

    at_ns: int
    check: str
    text: str


def breaks(source: Source) -> list[Break]:
    """The violations that the failed checks list, in order of time."""
    failed = _failed(source)
    found = [mark for check, verdict in failed.items() for mark in _listed(check, verdict)]
    if unlisted := [check for check, verdict in failed.items() if not verdict.violations]:
        cases = contradictions(source)[0]
        found += [mark for check in unlisted for mark in _recovered(source, check, cases)]
    return sorted(found)


def _listed(check: str, verdict: Verdict) -> Iterator[Break]:
    for violation in verdict.violations:
        at_ns = violation.time_ns
        if at_ns is None and violation.operations:
            at_ns = violation.operations[-1].invoke_ns
        if at_ns is not None:
            yield Break(at_ns, check, violation.text or verdict.reason)


def _recovered(source: Source, check: str, cases: Sequence[Contradiction]) -> list[Break]:
    """The moments of a verdict without violations, from the run's record."""
    checker, service = split_check_name(check)
    if checker != "invariants":
        return [Break(_shown_at_ns(case), check, case.words) for case in cases if case.check == check]
    query = "SELECT time_ns, node, fields->>'invariant' FROM events WHERE kind = 'InvariantBroken' ORDER BY place"
    topology = source.recording.topology
    return [
        Break(time_ns, check, f"assertion failed on {topology.name(node)}: {invariant}")
        for time_ns, node, invariant in source.connection.execute(query).fetchall()
        if not service or service == topology.service_of(node)
    ][:MOST_VIOLATIONS]


def _shown_at_ns(case: Contradiction) -> int:
    """When the unexplained operation returned, or when the last of several leaders began to lead."""
    stuck = [interval for interval in case.named if interval.mark == "stuck"]
    if len(stuck) == 1:
        return stuck[0].to_ns or stuck[0].from_ns
    return max(interval.from_ns for interval in case.named)


def _later_stale_reads(source: Source, first: Break) -> list[Break]:
    """Stale reads from all over the run. Each violates `linearizable`, which lists only a key's first violation."""
    checker, service = split_check_name(first.check)
    if checker != "linearizable":
        return []
    run, topology = source.recording, source.recording.topology
    history = run.history or [operation for _, operation in source.placed("true")]
    if service:
        history = sent_by(history, [node for node in topology.clients if topology.service_of(node) == service])
    try:
        found = stale_reads(replace(run, history=history))
    except NoValue:
        return []
    return [
        Break(read.invoke_ns, first.check, f"a read of {read.key or 'the set'} is stale by {precise_time(age_ns)}")
        for read, age_ns in (found.examples.values() if found else ())
        if read.invoke_ns > first.at_ns
    ]


@once_per_source
def drawn(source: Source) -> dict[str, Any]:
    """A run's breaks as data for charts.

    Returns: `breaks`, in which `first` is true for the earliest of each check; `unmarked`, the other failed checks.
    """
    found = breaks(source)
    firsts = {mark.check: mark for mark in reversed(found)}
    found = sorted([*found, *(mark for first in firsts.values() for mark in _later_stale_reads(source, first))])
    marks = [
        {"at": mark.at_ns, "check": mark.check, "text": shortened(mark.text), "first": mark is firsts[mark.check]}
        for mark in found
    ]
    return {"breaks": marks, "unmarked": [check for check in _failed(source) if check not in firsts]}


def _failed(source: Source) -> dict[str, Verdict]:
    verdicts = source.stored.summary.verdicts if source.stored.summary else {}
    return {check: verdict for check, verdict in verdicts.items() if verdict.valid is False}


def shortened(text: str) -> str:
    """A reason, cut to what a tooltip or a line below a sentence can hold."""
    return text if len(text) <= TEXT_LENGTH else f"{text[: TEXT_LENGTH - 1]}…"
