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

import pytest
from support.command import ROOT, splitbrain, write
from support.outside.otlp_parser import Parsed, parsed
from support.stores.traced_runs import RAFT, simulated, traced
from support.waiting import PATIENCE_S

import splitbrain as door
from splitbrain.experiments.exporters import otlp
from splitbrain.experiments.exporters.spans import Traced, happenings
from splitbrain.experiments.plan.actors import topology_of
from splitbrain.experiments.run.request import Changes, plans_of_mapping
from splitbrain.experiments.run.runner import run_plan
from splitbrain.experiments.store import StoredRun, create, open_run, tabled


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
    text = (Path(door.__file__).parents[1] / "docs" / "traces.md").read_text()
    command = re.search(r"^    while read.*?^    done < run.jsonl$", text, re.MULTILINE | re.DOTALL)
    assert command is not None
    with taking() as (url, taken):
        shell = command[0].replace("http://localhost:4318", url)
        done = subprocess.run(["sh", "-c", shell], cwd=tmp_path, capture_output=True, text=True, timeout=PATIENCE_S)
    assert (done.returncode, done.stderr) == (0, "")
    assert [body.decode() for body in taken] == lines


@contextmanager
def taking() -> Iterator[tuple[str, list[bytes]]]:
    """A server that takes what is sent to /v1/traces: its address, and the bodies."""
    taken: list[bytes] = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            if self.path == "/v1/traces" and self.headers["Content-Type"] == "application/json":
                taken.append(self.rfile.read(int(self.headers["Content-Length"])))
            self.send_response(200)
            self.end_headers()

        def log_message(self, format: str, *args: object) -> None:
            """No news."""

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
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
        found = list(traced(list(happenings(whole))))
    assert found == list(traced(simulated(1, False, ())[1]))
