"""A recorded run's operations as OpenTelemetry traces: OTLP in its JSON form, as OTLP/HTTP takes it.

Each operation is a trace, whose spans belong to the nodes where they happened. One more trace holds the run's faults. A
service's call belongs to the trace of the operation that caused it, even if it ends later. Each line is a whole
`ExportTraceServiceRequest`, which can be posted to `/v1/traces` by itself.

Source: OpenTelemetry Protocol 1.x, "JSON Protobuf Encoding": ids in hexadecimal, 64-bit integers as text.
"""

import json
from collections.abc import Iterable, Iterator
from hashlib import blake2b
from itertools import count
from typing import Any, TypeAlias

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.exporters.spans import Span, Traced
from splitbrain.experiments.recording import FaultRecord

BATCH = 200  # operations a request
INTERNAL, CLIENT, PRODUCER = 1, 3, 4  # kinds of spans
OK, ERROR = 1, 2  # states of spans
SCOPE = {"name": "splitbrain"}
Fields: TypeAlias = dict[str, Any]


class Writer:
    """Makes requests of one run."""

    def __init__(self, topology: Topology, run: str, *, start_ns: int) -> None:
        """`start_ns`: the wall time of the run's start, since 1970."""
        self._topology = topology
        self._run = run
        self._start_ns = start_ns

    def requests(self, traced: Iterable[Traced], faults: Iterable[FaultRecord], *, end_ns: int) -> Iterator[Fields]:
        """Requests with some operations each, then one with the faults.

        Args:
            end_ns: the end time for faults that were never healed.
        """
        spans: dict[NodeId, list[Fields]] = {}
        for number, one in enumerate(traced):
            self._add(number, one, spans)
            if number % BATCH == BATCH - 1:
                yield self._request(spans)
                spans = {}
        if spans:
            yield self._request(spans)
        injected = [self._fault(fault, end_ns) for fault in faults]
        if injected:
            resource = self._resource("chaos", "")
            yield {"resourceSpans": [{"resource": resource, "scopeSpans": [{"scope": SCOPE, "spans": injected}]}]}

    def _add(self, number: int, traced: Traced, spans: dict[NodeId, list[Fields]]) -> None:
        trace_id = _digest(f"{self._run}/{traced.root or number}", 16)
        numbers = count()
        waiting = [(traced.span, _digest(f"{trace_id}/{traced.parent}", 8) if traced.parent else "")]
        while waiting:
            span, parent = waiting.pop()
            span_id = _digest(f"{trace_id}/{span.id or f'{traced.span.id}/{next(numbers)}'}", 8)
            fields = self._span(span, trace_id=trace_id, span_id=span_id, parent=parent)
            if span.operation is not None:
                fields |= self._about(span, span.operation, traced)
            spans.setdefault(span.node, []).append(fields)
            waiting += [(child, span_id) for child in reversed(span.children)]

    def _span(self, span: Span, *, trace_id: str, span_id: str, parent: str) -> Fields:
        attributes: Fields = {"splitbrain.part": span.kind, "splitbrain.on_path": span.on_path}
        if span.target is not None:
            attributes["splitbrain.to"] = self._topology.name(span.target)
        return {
            "traceId": trace_id,
            "spanId": span_id,
            "parentSpanId": parent,
            "name": span.name,
            "kind": {"operation": CLIENT, "call": CLIENT, "message": PRODUCER}.get(span.kind, INTERNAL),
            "startTimeUnixNano": str(self._start_ns + span.start_ns),
            "endTimeUnixNano": str(self._start_ns + span.end_ns),
            "attributes": _attributes(attributes),
        }

    def _about(self, span: Span, operation: Operation, traced: Traced) -> Fields:
        """The name, attributes and status of an operation's or a call's own span."""
        about = {
            "splitbrain.part": span.kind,
            "splitbrain.on_path": span.on_path,
            "splitbrain.process": operation.process,
            "splitbrain.workload": operation.workload,
            "splitbrain.key": operation.key,
            "splitbrain.value": json.dumps(operation.value),
            "splitbrain.result": json.dumps(operation.result),
            "splitbrain.outcome": operation.outcome,
            **({"splitbrain.whole": traced.whole} if span is traced.span else {}),
        }
        status = {"code": OK} if operation.outcome == "ok" else {"code": ERROR, "message": operation.error or ""}
        name = span.name.removesuffix(f" {operation.key}")  # viewers group spans by name
        return {"name": name, "attributes": _attributes(about), "status": status}

    def _fault(self, fault: FaultRecord, end_ns: int) -> Fields:
        healed_ns = fault.healed_ns if fault.healed_ns is not None else max(end_ns, fault.injected_ns)
        nodes = self._topology.names(fault.nodes)
        about = {"splitbrain.nodes": nodes, "splitbrain.detail": fault.detail, "splitbrain.messages": fault.messages}
        return {
            "traceId": _digest(f"{self._run}/faults", 16),
            "spanId": _digest(f"{self._run}/faults/{fault.number}", 8),
            "name": fault.fault,
            "kind": INTERNAL,
            "startTimeUnixNano": str(self._start_ns + fault.injected_ns),
            "endTimeUnixNano": str(self._start_ns + healed_ns),
            "attributes": _attributes(about),
        }

    def _request(self, spans: dict[NodeId, list[Fields]]) -> Fields:
        return {
            "resourceSpans": [
                {
                    "resource": self._resource(self._topology.name(node), self._topology.regions[node]),
                    "scopeSpans": [{"scope": SCOPE, "spans": spans[node]}],
                }
                for node in sorted(spans)
            ]
        }

    def _resource(self, name: str, region: str) -> Fields:
        about = {"service.name": name, "service.namespace": "splitbrain", "splitbrain.run": self._run}
        return {"attributes": _attributes(about | ({"cloud.region": region} if region else {}))}


def lines(requests: Iterable[Fields]) -> Iterator[str]:
    """A request a line."""
    for request in requests:
        yield json.dumps(request, separators=(",", ":")) + "\n"


def _attributes(values: Fields) -> list[Fields]:
    return [{"key": key, "value": _value(value)} for key, value in values.items()]


def _value(value: Any) -> Fields:
    if isinstance(value, bool):
        return {"boolValue": value}
    return {"intValue": str(value)} if isinstance(value, int) else {"stringValue": str(value)}


def _digest(text: str, size_bytes: int) -> str:
    """An id: the same for the same run each time, and never all zeros."""
    return blake2b(text.encode(), digest_size=size_bytes).hexdigest()
