"""Checks a replicated grow-only set by the final read of every server."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import LISTED, verdict_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.final_reads import why_not_begun, why_unfinished
from splitbrain.experiments.measure.checkers.history.set_stability import (
    Known,
    at_shares,
    first_known,
    stable_latencies_ms,
)
from splitbrain.experiments.measure.checkers.history.sets import OneSet, items_of, sets_in
from splitbrain.experiments.measure.checkers.verdict import NO_FINAL_PHASE, Verdict
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import final_reads
from splitbrain.experiments.measure.recording.programs import server_names

METHOD = "the final read of every server"
MOST_ELEMENTS = 1_000  # in each list of the evidence

Case = dict[str, Any]


def replicated_set(run: Recording) -> Verdict:
    """The final read of every server has each element that was acknowledged, or that any earlier read returned.

    Earlier reads may be stale. But no read may return an element twice, or one that no client has sent, or one whose
    add got a definite error. `set-full`, which Maelstrom uses, checks only the last read of all servers together.

    Returns: unknown if a server never answered its final read, unless the other reads prove a violation.
    """
    history, finals = run.history, final_reads(run)
    sets, unknown = sets_in(history, None, "final-reads")
    cases, answered = _Cases(history, server_names(run)), {index for index, read in finals if read.outcome == "ok"}
    begin_ns = min((read.invoke_ns for _, read in finals), default=0)
    anomalies: dict[str, list[Case]] = {"lost": [], "unexpected": [], "duplicated": []}
    latencies: list[tuple[Any, int]] = []
    never_read, required = [], 0
    for key_set in sets:
        known = first_known(key_set)
        earlier = {element: since for element, since in known.items() if since.time_ns < begin_ns}
        required += len(earlier)
        lost = list(cases.lost(earlier, [pair for pair in key_set.reads if pair[0] in answered]))
        anomalies["lost"] += lost
        for kind, case in cases.impossible(key_set):
            anomalies[kind].append(case)
        stable, lost_elements = stable_latencies_ms(key_set, known), {case["element"] for case in lost}
        latencies += [pair for pair in stable.items() if pair[0] not in lost_elements]
        never_read += [add.value for add in key_set.adds if add.value not in stable and add.value not in lost_elements]
    unknown = unknown or why_not_begun(run) or (NO_FINAL_PHASE if run.final is None else "")
    unknown = unknown or why_unfinished(run, finals) or ("" if answered else "the workload has no final calls")
    return verdict_of(
        anomalies,
        history=history,
        checked=len(answered),
        method=METHOD,
        unknown=unknown or ("" if required else "no element was acknowledged or read before the final reads"),
        attempt_count=sum(len(key_set.adds) for key_set in sets),
        **_evidence(anomalies, latencies, never_read),
    )


def _evidence(
    anomalies: Mapping[str, Sequence[Case]], latencies: Sequence[tuple[Any, int]], never_read: Sequence[Any]
) -> dict[str, Any]:
    """The elements of each kind and their number, with the names of Jepsen's set-full."""
    stale = [(element, ms) for element, ms in latencies if ms]
    elements = {kind: [case["element"] for case in cases] for kind, cases in anomalies.items()}
    elements |= {"stale": [element for element, _ in stale], "never_read": list(never_read)}
    worst = sorted(stale, key=lambda pair: -pair[1])[:LISTED]
    return {
        "stable_count": len(latencies),
        **{f"{kind}_count": len(listed) for kind, listed in elements.items()},
        **{kind: listed[:MOST_ELEMENTS] for kind, listed in elements.items()},
        "worst_stale": [{"element": element, "stable_latency_ms": ms} for element, ms in worst],
        "stable_latencies_ms": at_shares([ms for _, ms in latencies]),
    }


class _Cases:
    """Finds the anomalies of a set, one case for each element."""

    def __init__(self, history: Sequence[Operation], servers: Mapping[int, str]) -> None:
        self._history, self._servers = history, servers

    def lost(self, known: Mapping[Any, Known], reads: Sequence[tuple[int, Operation]]) -> Iterator[Case]:
        """The known elements that any of these reads lacks."""
        shown = [(index, read, set(items_of(read))) for index, read in reads]
        for element, since in known.items():
            if lacking := [(index, read) for index, read, elements in shown if element not in elements]:
                (index, read), witness = lacking[0], self._history[since.operation]
                verb = "returned" if witness.function == read.function else "acknowledged"
                what = f"lacks {element!r}, which {self._server(witness)} {verb} at {since.time_ns / 1e9:.3f} s"
                if len(lacking) > 1:
                    what += f"; {len(lacking)} of {len(reads)} final reads lack it"
                yield self._case(element, what, read, since.operation, index)

    def impossible(self, key_set: OneSet) -> Iterator[tuple[str, Case]]:
        """The first read that has an element twice, and the first that has it although it can't exist, by kind."""
        adds = {add.value: add for add in reversed(key_set.adds)}
        adds |= {add.value: add for add in reversed(key_set.adds) if add.outcome != "fail"}
        seen, repeated = set[Any](), set[Any]()
        for index, read in sorted(key_set.reads, key=lambda pair: pair[1].return_ns or 0):
            items = items_of(read)
            distinct = set(items)
            if len(distinct) < len(items):
                for element, count in Counter(items).items():
                    if count > 1 and element not in repeated:
                        repeated.add(element)
                        what = f"reads {element!r} {count:,} times, but a read must list each value once"
                        yield "duplicated", self._case(element, what, read, index)
            for element in sorted(distinct - seen, key=repr):
                if why := self._why_impossible(adds.get(element), read):
                    sent = [key_set.added_at[element]] if element in adds else []
                    yield "unexpected", self._case(element, f"reads {element!r}, {why}", read, *sent, index)
            seen |= distinct

    def _why_impossible(self, add: Operation | None, read: Operation) -> str:
        if add is None or add.invoke_ns > (read.return_ns or 0):
            return "which no client had sent; a read must list only values that were sent"
        if add.outcome == "fail":
            return f"which {self._server(add)} refused with a definite error"
        return ""

    def _server(self, operation: Operation) -> str:
        return self._servers.get(operation.process, "a server")

    def _case(self, element: Any, what: str, read: Operation, *indexes: int) -> Case:
        nodes = [self._servers[read.process]] if read.process in self._servers else []
        text = f"{f'{read.key}: ' if read.key else ''}{self._server(read)} at {read.invoke_ns / 1e9:.3f} s {what}"
        return {"element": element, "what": text, "about": {"operations": indexes, "values": [element], "nodes": nodes}}


FINAL_READS = Checker(
    "final-reads",
    replicated_set,
    replicated_set,
    models=("linearizable-set",),
    bytes_an_operation=800,
    reads_the_end=True,
    needs_final_reads=True,
    finds=("lost-write", "phantom-element"),
    compares_servers=True,
)
