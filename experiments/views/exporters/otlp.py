"""A recorded run's operations as OpenTelemetry traces: OTLP in its JSON form, as OTLP/HTTP takes it.

Each operation is a trace, whose spans belong to the nodes where they happened. One more trace holds the run's faults. A
service's call belongs to the trace of the operation that caused it, even if it ends later. Each line is a whole
`ExportTraceServiceRequest`, which can be posted to `/v1/traces` by itself. A trace may continue in the next request:
receivers join spans by their ids.

Source: OpenTelemetry Protocol 1.x, "JSON Protobuf Encoding": ids in hexadecimal, 64-bit integers as text.
"""

import json
from collections.abc import Iterable, Iterator
from functools import cache
from hashlib import blake2b
from itertools import chain, count, islice
from typing import Any, TypeAlias

from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NOBODY
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import FaultRecord
from splitbrain.experiments.views.exporters.paths import Span, Traced

BATCH = 200  # the most operations in one request
MAX_REQUEST_BYTES = 2_000_000  # of JSON, which is larger than protobuf; gRPC takes 4 MiB by default
MAX_TEXT_LENGTH = 20_000  # per text of a span too large for any request; JSON takes up to 12 bytes a character
INTERNAL, CLIENT, PRODUCER = 1, 3, 4  # span kinds
OK, ERROR = 1, 2  # status codes
SCOPE = {"name": "splitbrain"}
Fields: TypeAlias = dict[str, Any]
_encode = json.JSONEncoder(separators=(",", ":")).encode


class Writer:
    """Builds the OTLP requests of one run."""

    def __init__(self, topology: Topology, run: str, *, start_ns: int) -> None:
        """`start_ns`: the wall time of the run's start, since 1970."""
        self._topology = topology
        self._run = run
        self._start_ns = start_ns
        self.spans = 0  # in the requests so far
        self.truncated = 0  # spans whose texts were cut

    def requests(self, traced: Iterable[Traced], faults: Iterable[FaultRecord], *, end_ns: int) -> Iterator[Fields]:
        """Requests of at most MAX_REQUEST_BYTES each: those of the operations, then those of the faults.

        Args:
            end_ns: the end time for faults that were never healed.
        """
        numbered = enumerate(traced)
        for first in numbered:
            batch = chain([first], islice(numbered, BATCH - 1))
            yield from self._packed(span for number, trace in batch for span in self._spans(number, trace))
        yield from self._packed((NOBODY, self._fault(fault, end_ns)) for fault in faults)

    def _packed(self, spans: Iterable[tuple[NodeId, Fields]]) -> Iterator[Fields]:
        """Pack (node, span) pairs into requests of at most MAX_REQUEST_BYTES, truncating spans that are too large."""
        batch: dict[NodeId, list[Fields]] = {}
        empty_bytes = cache(lambda node: _size_bytes(self._request({node: []})))
        size_bytes = 0
        for node, original in spans:
            span, span_bytes = original, _size_bytes(original)
            if empty_bytes(node) + span_bytes > MAX_REQUEST_BYTES:
                span = _truncated(original)
                span_bytes = _size_bytes(span)
                self.truncated += 1
            if batch and size_bytes + empty_bytes(node) + span_bytes > MAX_REQUEST_BYTES:
                yield self._request(batch)
                batch, size_bytes = {}, 0
            size_bytes += span_bytes + (0 if node in batch else empty_bytes(node))
            batch.setdefault(node, []).append(span)
            self.spans += 1
        if batch:
            yield self._request(batch)

    def _spans(self, number: int, traced: Traced) -> Iterator[tuple[NodeId, Fields]]:
        trace_id = _digest(f"{self._run}/{traced.root or number}", 16)
        numbers = count()
        waiting = [(traced.span, _digest(f"{trace_id}/{traced.parent}", 8) if traced.parent else "")]
        while waiting:
            span, parent = waiting.pop()
            span_id = _digest(f"{trace_id}/{span.id or f'{traced.span.id}/{next(numbers)}'}", 8)
            ids = {"traceId": trace_id, "spanId": span_id, "parentSpanId": parent}
            yield span.node, ids | self._span(span, traced)
            waiting += [(child, span_id) for child in reversed(span.children)]

    def _span(self, span: Span, traced: Traced) -> Fields:
        """The fields of a span, without its ids. That of an operation or a call has more attributes, and a status."""
        fields = {
            "name": span.name,
            "kind": {"operation": CLIENT, "call": CLIENT, "message": PRODUCER}.get(span.kind, INTERNAL),
            "startTimeUnixNano": str(self._start_ns + span.start_ns),
            "endTimeUnixNano": str(self._start_ns + span.end_ns),
        }
        about: Fields = {"splitbrain.part": span.kind, "splitbrain.on_path": span.on_path}
        if span.target is not None:
            about["splitbrain.to"] = self._topology.name(span.target)
        if (operation := span.operation) is None:
            return fields | {"attributes": _attributes(about)}
        about |= {
            "splitbrain.process": operation.process,
            "splitbrain.workload": operation.workload,
            "splitbrain.key": operation.key,
            "splitbrain.value": json.dumps(operation.value),
            "splitbrain.result": json.dumps(operation.result),
            "splitbrain.outcome": operation.outcome,
        }
        if span is traced.span:
            about["splitbrain.whole"] = traced.whole
        if operation.server is not None:
            about["splitbrain.server"] = self._topology.name(operation.server)
        status = {"code": OK} if operation.outcome == "ok" else {"code": ERROR, "message": operation.error or ""}
        name = span.name.removesuffix(f" {operation.key}")  # viewers group spans by name
        return fields | {"name": name, "attributes": _attributes(about), "status": status}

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
                {"resource": self._resource(node), "scopeSpans": [{"scope": SCOPE, "spans": spans[node]}]}
                for node in sorted(spans)
            ]
        }

    def _resource(self, node: NodeId) -> Fields:
        name, region = ("chaos", "") if node == NOBODY else (self._topology.name(node), self._topology.regions[node])
        about = {"service.name": name, "service.namespace": "splitbrain", "splitbrain.run": self._run}
        return {"attributes": _attributes(about | ({"cloud.region": region} if region else {}))}


def lines(requests: Iterable[Fields]) -> Iterator[str]:
    """Yield one line of JSON per request."""
    for request in requests:
        yield _encode(request) + "\n"


def _size_bytes(fields: Fields) -> int:
    """The encoded size, including the comma or line feed that follows."""
    return len(_encode(fields)) + 1  # the text is ASCII


def _truncated(span: Fields) -> Fields:
    """A span with each text cut to MAX_TEXT_LENGTH, and marked with the attribute `splitbrain.truncated`."""

    def cut(value: Any) -> Any:
        if isinstance(value, dict):
            return {key: cut(inner) for key, inner in value.items()}
        if isinstance(value, list):
            return [cut(inner) for inner in value]
        return value[:MAX_TEXT_LENGTH] if isinstance(value, str) else value

    return {**cut(span), "attributes": [*cut(span["attributes"]), *_attributes({"splitbrain.truncated": True})]}


def _attributes(values: Fields) -> list[Fields]:
    return [{"key": key, "value": _value(value)} for key, value in values.items()]


def _value(value: Any) -> Fields:
    if isinstance(value, bool):
        return {"boolValue": value}
    return {"intValue": str(value)} if isinstance(value, int) else {"stringValue": str(value)}


def _digest(text: str, size_bytes: int) -> str:
    """A trace or span id in hexadecimal, derived from `text` so that every export of a run has the same ids."""
    return blake2b(text.encode(), digest_size=size_bytes).hexdigest()
