"""OpenTelemetry's own protobuf types read a file of OTLP requests, in a process of their own.

They lie in a folder beside the virtual environment's packages (`make setup` puts them there), since Ray's agent takes
any package named `opentelemetry` for the whole of it.
"""

import json
import os
import subprocess
import sys
from base64 import b64encode
from pathlib import Path
from typing import Any, NamedTuple

IDS = ("traceId", "spanId", "parentSpanId")


class Parsed(NamedTuple):
    """A span as OpenTelemetry has it."""

    service: str
    trace_id: str
    span_id: str
    parent_id: str
    name: str
    start_ns: int
    end_ns: int


def parsed(path: Path) -> list[Parsed]:
    """All spans of a file of requests, a request a line. Fails if one is none."""
    from support.requirements import OPENTELEMETRY, require  # not in the process that parses

    require("opentelemetry")
    environment = {**os.environ, "PYTHONPATH": str(OPENTELEMETRY)}
    done = subprocess.run([sys.executable, __file__, str(path)], capture_output=True, text=True, env=environment)
    assert done.returncode == 0, done.stderr
    return [Parsed(*fields) for fields in json.loads(done.stdout)]


def main(path: Path) -> None:
    """Print the spans of a file as JSON."""
    from google.protobuf import json_format
    from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest

    found = []
    for line in path.read_text().splitlines():
        request = json_format.ParseDict(_readable(json.loads(line)), ExportTraceServiceRequest())
        for resource in request.resource_spans:
            about = {one.key: one.value.string_value for one in resource.resource.attributes}
            for span in resource.scope_spans[0].spans:
                ids = (span.trace_id.hex(), span.span_id.hex(), span.parent_span_id.hex())
                times = (span.start_time_unix_nano, span.end_time_unix_nano)
                found.append((about["service.name"], *ids, span.name, *times))
    print(json.dumps(found))


def _readable(value: Any, key: str = "") -> Any:
    """OTLP's JSON has ids in hexadecimal, protobuf's in base64."""
    if isinstance(value, list):
        return [_readable(one) for one in value]
    if isinstance(value, dict):
        return {name: _readable(one, name) for name, one in value.items()}
    return b64encode(bytes.fromhex(value)).decode() if key in IDS else value


if __name__ == "__main__":
    main(Path(sys.argv[1]))
