"""Debian's Prometheus for tests: found, fed from an OpenMetrics file, started on a port of its own and asked."""

import json
import shutil
import socket
import subprocess
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from support.requirements import require
from support.waiting import PATIENCE_S


def tool(name: str) -> str:
    """The path of `prometheus` or `promtool`; without it the test is skipped, or fails where it is required."""
    require(name)
    return shutil.which(name)


def check_metrics(text: str) -> str:
    """What `promtool check metrics` has to say against an exposition; "" if nothing."""
    done = subprocess.run([tool("promtool"), "check", "metrics"], input=text, capture_output=True, text=True)
    return "" if done.returncode == 0 else done.stdout + done.stderr or f"exit code {done.returncode}"


def backfill(file: Path, data: Path) -> str:
    """Make blocks of an OpenMetrics file. Gives what promtool printed; it must accept the file."""
    command = [tool("promtool"), "tsdb", "create-blocks-from", "openmetrics", str(file), str(data)]
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


class Prometheus:
    """A running server."""

    def __init__(self, url: str) -> None:
        self.url = url

    def ask(self, path: str, **parameters: Any) -> Any:
        """The `data` of an API's answer, which must be a success."""
        query = urllib.parse.urlencode(parameters, doseq=True)
        try:
            with urllib.request.urlopen(f"{self.url}/api/v1/{path}?{query}", timeout=PATIENCE_S) as answer:
                document = json.load(answer)
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{path} {parameters}: {error.read().decode()}") from error
        assert document["status"] == "success", document
        return document["data"]

    def values(self, query: str, *, at_s: float) -> dict[str, float]:
        """An instant query's values by their labels, written as a=1,b=2 without the metric's name."""
        found = self.ask("query", query=query, time=at_s)["result"]
        return {_labels(one["metric"]): float(one["value"][1]) for one in found}

    def curves(self, query: str, *, start_s: float, end_s: float, step_s: float) -> dict[str, list[float]]:
        """A range query's values by their labels; what is no number is left out."""
        found = self.ask("query_range", query=query, start=start_s, end=end_s, step=step_s)["result"]
        return {_labels(one["metric"]): [float(value) for _, value in one["values"] if value != "NaN"] for one in found}


def _labels(metric: dict[str, str]) -> str:
    return ",".join(f"{name}={value}" for name, value in sorted(metric.items()) if name != "__name__")


@contextmanager
def prometheus(data: Path, *, config: str = "", receives: bool = False) -> Iterator[Prometheus]:
    """A server over a folder of blocks, on a free port of the loopback. `receives`: it accepts remote write."""
    binary, port = tool("prometheus"), free_port()
    file = data.parent / "prometheus.yml"
    file.write_text(config)
    command = [
        binary,
        f"--config.file={file}",
        f"--storage.tsdb.path={data}",
        "--storage.tsdb.retention.time=100y",
        f"--web.listen-address=127.0.0.1:{port}",
        "--log.level=error",
        *(["--web.enable-remote-write-receiver"] if receives else []),
    ]
    log = (data.parent / "prometheus.log").open("w")
    process = subprocess.Popen(command, stdout=log, stderr=log)
    try:
        server = Prometheus(f"http://127.0.0.1:{port}")
        _await(server, process, data.parent / "prometheus.log")
        yield server
    finally:
        process.terminate()
        process.wait(PATIENCE_S)
        log.close()


def _await(server: Prometheus, process: subprocess.Popen[bytes], log: Path) -> None:
    deadline_s = time.monotonic() + PATIENCE_S
    while time.monotonic() < deadline_s:
        assert process.poll() is None, log.read_text()
        try:
            with urllib.request.urlopen(f"{server.url}/-/ready", timeout=2):
                return
        except OSError:
            time.sleep(0.1)
    raise AssertionError(f"Prometheus is not ready after {PATIENCE_S:.0f} s: {log.read_text()}")


def free_port() -> int:
    """A port of the loopback that nobody listens on now."""
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port: int = probe.getsockname()[1]
        return port
