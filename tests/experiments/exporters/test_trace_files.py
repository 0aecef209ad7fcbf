"""The files that traces are written to: for a browser, and for OpenTelemetry."""

import json
import os
import pty
import re
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace
from support.command import ROOT, splitbrain, write
from support.outside.otlp_parser import Parsed, parsed
from support.stores.traced_runs import RAFT, simulated, traced
from support.waiting import PATIENCE_S

import splitbrain as door
from splitbrain.actors.history import CallBegan, CallEnded
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.measure.recording import FaultRecord
from splitbrain.experiments.results.opening import find_run, open_run
from splitbrain.experiments.results.store import StoredRun, create, load_recording, tabled
from splitbrain.experiments.run.request import Changes, plans_of_mapping
from splitbrain.experiments.run.runner import run_plan
from splitbrain.experiments.views.exporters import otlp
from splitbrain.experiments.views.exporters.paths import Traced
from splitbrain.experiments.views.exporters.spans import trace_items

pytestmark = pytest.mark.costly


@pytest.fixture(scope="module")
def requests(tmp_path_factory: pytest.TempPathFactory) -> tuple[StoredRun, list[Traced], Path]:
    stored, found = simulated(2, True, (4,))
    writer = otlp.Writer(topology_of(stored.plan), stored.origin.run, start_ns=stored.origin.created_ns)
    path = tmp_path_factory.mktemp("otlp") / "run.jsonl"
    path.write_text("".join(otlp.lines(writer.requests(traced(found), [], end_ns=0))))
    return stored, list(traced(found)), path


def test_opentelemetrys_own_types_read_the_traces(requests: tuple[StoredRun, list[Traced], Path]) -> None:
    stored, operations, path = requests
    spans: dict[tuple[str, str], Parsed] = {}
    for span in parsed(path):
        assert (len(span.trace_id), len(span.span_id)) == (32, 16)
        assert (span.trace_id, span.span_id) not in spans
        assert stored.origin.created_ns <= span.start_ns <= span.end_ns
        spans[span.trace_id, span.span_id] = span
    for span in spans.values():
        if span.parent_id:
            parent = spans[span.trace_id, span.parent_id]
            assert parent.start_ns <= span.start_ns <= span.end_ns <= parent.end_ns
    assert {"n1", "n2", "n3", "c1"} <= {span.service for span in spans.values()}
    roots = [span for span in spans.values() if not span.parent_id]
    assert len(roots) == len(operations) == len({span.trace_id for span in roots})
    assert sorted(span.end_ns - span.start_ns for span in roots) == sorted(
        one.span.end_ns - one.span.start_ns for one in operations
    )


def test_each_line_is_a_request_as_the_json_form_wants_it(requests: tuple[StoredRun, list[Traced], Path]) -> None:
    """Ids in hexadecimal and 64-bit integers as text, which protobuf's own JSON would let pass otherwise."""
    _, _, path = requests
    for line in path.read_text().splitlines():
        for resource in json.loads(line)["resourceSpans"]:
            for span in resource["scopeSpans"][0]["spans"]:
                assert re.fullmatch("[0-9a-f]{32}", span["traceId"])
                assert re.fullmatch("[0-9a-f]{16}", span["spanId"])
                assert re.fullmatch("([0-9a-f]{16})?", span["parentSpanId"])
                assert span["startTimeUnixNano"].isdecimal()
                assert span["endTimeUnixNano"].isdecimal()


def spans_in(lines: list[str]) -> list[tuple[str, dict[str, Any]]]:
    """Each span with its resource, in order of its ids."""
    found = [
        (json.dumps(resource["resource"]), span)
        for line in lines
        for resource in json.loads(line)["resourceSpans"]
        for span in resource["scopeSpans"][0]["spans"]
    ]
    return sorted(found, key=lambda one: (one[1]["traceId"], one[1]["spanId"]))


@pytest.mark.parametrize("limit_bytes", [1_500, 4_001, 50_000])
def test_requests_are_cut_by_bytes_also_within_a_trace_and_hold_each_span_once(
    requests: tuple[StoredRun, list[Traced], Path], monkeypatch: pytest.MonkeyPatch, limit_bytes: int
) -> None:
    stored, operations, _ = requests
    writer = otlp.Writer(topology_of(stored.plan), "run", start_ns=0)
    fault = FaultRecord(
        number=0, fault="crash", planned_ns=0, injected_ns=0, healed_ns=1, nodes=(0,), detail="", step=0
    )
    faults = [replace(fault, number=number) for number in range(20)]
    whole = list(otlp.lines(writer.requests(operations[:20], faults, end_ns=1)))
    monkeypatch.setattr(otlp, "MAX_REQUEST_BYTES", limit_bytes)
    cut = list(otlp.lines(writer.requests(operations[:20], faults, end_ns=1)))
    assert limit_bytes / 2 < max(map(len, cut)) <= limit_bytes < len(whole[0])
    assert (spans_in(cut), writer.truncated) == (spans_in(whole), 0)


def test_a_span_that_fits_no_request_is_cut_marked_and_counted(requests: tuple[StoredRun, list[Traced], Path]) -> None:
    stored, (first, *_), _ = requests
    text = "\N{GRINNING FACE}" * 200_000
    huge = replace(first.operation, key=text, value=text, result=text, error=text, workload=text, outcome="fail")
    writer = otlp.Writer(topology_of(stored.plan), "run", start_ns=0)
    one = replace(first, span=replace(first.span, name=text, operation=huge))
    lines = list(otlp.lines(writer.requests([one], [], end_ns=0)))
    assert max(map(len, lines)) <= otlp.MAX_REQUEST_BYTES < 4 * 2**20
    assert (writer.truncated, "".join(lines).count("splitbrain.truncated")) == (1, 1)


@pytest.fixture(scope="module")
def store(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("traces")
    experiment = {**RAFT, "duration": "4s", "chaos": [{"at": "2s", "crash": {"nodes": "leader"}, "for": "1s"}]}
    door.run(experiment, store=folder / "runs")
    return folder / "runs"


def test_the_command_writes_a_file_that_json_reads_with_a_band_and_marks_for_the_fault(
    store: Path, tmp_path: Path
) -> None:
    told = splitbrain("trace", "@last", "--out", tmp_path / "run.json", "--json", store=store)
    assert (told.code, told.document["whole"]) == (0, told.document["operations"])
    events = json.loads((tmp_path / "run.json").read_text())["traceEvents"]
    faults = [(event["ph"], event["ts"]) for event in events if event.get("cat") == "fault"]
    assert faults == [("b", 2e6), ("e", 3e6), ("i", 2e6), ("i", 3e6)]
    regions = [event["args"]["name"] for event in events if event["name"] == "process_name"]
    assert regions[0] == "faults"
    assert len(regions) == 2


@pytest.mark.parametrize(("form", "suffix"), [("chrome", ".json"), ("otlp", ".jsonl")])
@pytest.mark.sampled(every=2)
def test_a_terminal_gets_the_name_of_a_file_and_a_pipe_gets_the_trace(
    store: Path, tmp_path: Path, form: str, suffix: str
) -> None:
    screen, terminal = pty.openpty()
    with open(screen, "rb", buffering=0) as shown, open(terminal, "wb") as out:
        command = [sys.executable, "-m", "splitbrain", "trace", "@last", "--to", form, "--store", str(store)]
        env = {**os.environ, "PYTHONPATH": str(ROOT)}
        subprocess.run(command, stdout=out, cwd=tmp_path, env=env, check=True, timeout=PATIENCE_S)
        (file,) = tmp_path.glob(f"trace-*{suffix}")
        assert file.name.encode() in shown.read(4096)
    assert splitbrain("trace", "@last", "--to", form, store=store).out == file.read_text()


def test_the_documents_command_sends_each_line_whole_however_long_it_is(tmp_path: Path) -> None:
    """One is longer than an argument of a command can be."""
    lines = [json.dumps({"resourceSpans": [], "x": "%s \\ ' é" * count}, ensure_ascii=False) for count in (1, 50_000)]
    (tmp_path / "run.jsonl").write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
    with taking() as (url, taken):
        done = documented_loop(url, tmp_path)
    assert (done.returncode, done.stderr) == (0, "")
    assert [body.decode() for body in taken] == lines


@pytest.mark.parametrize(
    ("status", "reply"),
    [(400, "request body too large"), (503, ""), (307, ""), (200, '{"partialSuccess": {"rejectedSpans": "12"}}')],
)
def test_the_documents_command_fails_with_the_reply_if_a_request_is_refused(
    tmp_path: Path, status: int, reply: str
) -> None:
    (tmp_path / "run.jsonl").write_text("{}\n" * 3)
    with taking({2: (status, reply)}) as (url, taken):
        done = documented_loop(url, tmp_path)
    assert (done.returncode, f"{reply} status {status}" in done.stderr, len(taken)) == (1, True, 2)


def documented_loop(url: str, folder: Path) -> subprocess.CompletedProcess[str]:
    text = (Path(door.__file__).parents[1] / "docs/reference/operation.md").read_text()
    command = re.search(r"^\($.*?^\)$", text, re.MULTILINE | re.DOTALL)
    assert command is not None
    shell = command[0].replace("http://localhost:4318", url)
    return subprocess.run(["sh", "-c", shell], cwd=folder, capture_output=True, text=True, timeout=PATIENCE_S)


@contextmanager
def taking(refusals: dict[int, tuple[int, str]] | None = None) -> Iterator[tuple[str, list[bytes]]]:
    """A server that takes what is sent to /v1/traces: its address, and the bodies. Refusals are by request, from 1."""
    taken: list[bytes] = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            if self.path == "/v1/traces" and self.headers["Content-Type"] == "application/json":
                taken.append(self.rfile.read(int(self.headers["Content-Length"])))
            status, reply = (refusals or {}).get(len(taken), (200, '{"partialSuccess":{"rejectedSpans":"0"}}'))
            self.send_response(status)
            self.end_headers()
            self.wfile.write(reply.encode())

        def log_message(self, format: str, *args: object) -> None:
            """No news."""

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
    try:
        yield f"http://127.0.0.1:{server.server_address[1]}", taken
    finally:
        server.shutdown()
        server.server_close()


def test_a_window_holds_the_operations_that_lie_in_it(store: Path, tmp_path: Path) -> None:
    window = ("--from", "1s", "--until", "1500ms")
    splitbrain("trace", "@last", *window, "--out", tmp_path / "part.json", store=store)
    events = json.loads((tmp_path / "part.json").read_text())["traceEvents"]
    times = [event["ts"] for event in events if event["ph"] in "Xbe"]
    assert min(times) >= 0.9e6  # an open loop's operation may have been meant for a moment before
    assert max(times) <= 1.5e6
    assert any(event["ph"] == "b" for event in events)


def test_each_operation_of_a_window_has_a_span_or_is_counted(store: Path, tmp_path: Path) -> None:
    command = ("trace", "@last", "--to", "otlp", "--from", "2100ms", "--until", "2700ms")
    said = splitbrain(*command, "--out", tmp_path / "part.jsonl", "--json", store=store)
    run, omitted = load_recording(find_run(store, "@last").path), said.document["omitted"]
    touched = [one for one in run.history if one.invoke_ns <= 2.7e9 and one.ended_ns >= 2.1e9]
    inside = [one for one in touched if one.invoke_ns >= 2.1e9 and one.ended_ns <= 2.7e9]
    assert said.document["operations"] == len(inside)
    assert omitted["crossing_operations"] == len(touched) - len(inside) > 0
    assert said.document["spans"] == len(spans_in((tmp_path / "part.jsonl").read_text().splitlines()))
    assert len(said.err.splitlines()) == len(said.document["warnings"]) == sum(map(bool, omitted.values()))
    assert splitbrain(*command, store=store).err == said.err, "also if the trace goes to standard output"


def test_operations_and_calls_that_never_ended_are_counted(tmp_path: Path) -> None:
    services = {"web": {"web": {}}, "cache": {"cache": {}}, "db": {"database": {"query": "20ms"}}}
    workload = {"service": "web", "register": {"clients": 5}}
    file = {"name": "cut", "services": services, "workload": workload, "duration": "3s", "record": "messages"}
    (plan,) = plans_of_mapping({**file, "seed": 1}, Changes()).plans
    with create(tmp_path, plan, group="killed") as folder:
        run_plan(plan, folder.path, watch=lambda _: None)
    (journal,) = (path for path in (folder.path / "journal").iterdir() if "messages" not in path.name)
    journal.write_bytes(journal.read_bytes()[: journal.stat().st_size // 2])
    run = load_recording(folder.path)
    unfinished = sum(one.ended_ns is None for one in run.history)
    calls = sum(isinstance(one.event, CallBegan) - isinstance(one.event, CallEnded) for one in run.events)
    assert min(unfinished, calls) > 0
    trace, samples = (
        splitbrain(name, folder.path, "--out", tmp_path / name, "--json") for name in ("trace", "prometheus")
    )
    assert trace.document["omitted"]["unfinished_calls"] == calls
    for said in (trace, samples):
        assert (said.document["omitted"]["unfinished_operations"], "is cut off" in said.err) == (unfinished, True)


def test_what_cannot_be_traced_is_refused_with_the_remedy(store: Path, tmp_path: Path) -> None:
    splitbrain("run", write(tmp_path), store=tmp_path / "runs")
    refused = splitbrain("trace", "@last", store=tmp_path / "runs")
    assert (refused.code, "--set record=messages" in refused.err) == (2, True)
    backwards = splitbrain("trace", "@last", "--from", "2s", "--until", "1s", store=store)
    assert (backwards.code, "--until 1s" in backwards.err) == (2, True)
    assert splitbrain("trace", "@last", "--json", store=store).code == 2


def test_a_run_that_was_cut_off_tells_what_its_journals_hold(tmp_path: Path) -> None:
    """Whoever killed it left no tables; as far as it came, its trace is that of the whole run."""
    (plan,) = plans_of_mapping({**RAFT, "seed": 1}, Changes()).plans
    with create(tmp_path, plan, group="killed") as folder:
        run_plan(plan, folder.path, watch=lambda _: None)
    stored = open_run(folder.path)
    assert stored.state == "cut off"
    with tabled(stored) as whole:
        found = list(traced(list(trace_items(whole))))
    assert found == list(traced(simulated(1, False, ())[1]))
