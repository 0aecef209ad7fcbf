"""`splitbrain bench ui`: the time until the server has sent a page, for a store of 10,000 synthetic runs."""

import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import takewhile
from pathlib import Path
from statistics import median
from urllib.error import HTTPError
from urllib.request import ProxyHandler, build_opener

from splitbrain.benchmarks.failures import BenchmarkFailed, command_failed
from splitbrain.benchmarks.store import OF_A_GROUP, ROOT, RUNS, TRIES, Progress, fill

TABLES = {
    "table_10k_s": "",
    "table_10k_sorted_s": "&sort=latency_p99_ms",
    "table_10k_filtered_s": "&q=bench+nodes%3D3+p99%3E1ms",
    "table_10k_variants_s": "&by=variant",
}


def figures(progress: Progress, *, small: bool = False) -> dict[str, float]:
    """Time the first table, which builds the store's index, and then the median of some tries of each view."""
    with tempfile.TemporaryDirectory() as folder:
        store, runs = Path(folder) / "runs", OF_A_GROUP if small else RUNS
        fill(store, runs)
        with served(store) as url:
            results = {"runs": float(runs), "table_10k_without_index_s": answer_s(url)}
            for name, query in TABLES.items():
                results[name] = median(answer_s(url + query) for _ in range(TRIES))
                progress(f"{name:<22} {results[name]:.2f}")
    return results


@contextmanager
def served(store: Path) -> Iterator[str]:
    """Run `splitbrain ui` in a process of its own, and yield its address. Raises BenchmarkFailed."""
    command = [sys.executable, "-m", "splitbrain", "ui", "--no-open", "--json", "--port", "0", "--store", str(store)]
    with subprocess.Popen(command, env={**os.environ, "PYTHONPATH": str(ROOT)}, stdout=subprocess.PIPE) as server:
        try:
            assert server.stdout is not None
            printed = b"".join(takewhile(lambda line: line != b"}\n", server.stdout))
            if not printed or "url" not in (started := json.loads(printed + b"}")):
                raise command_failed("splitbrain ui", server.wait(), "")  # it has printed its error itself
            yield started["url"]
        except HTTPError as error:
            raise BenchmarkFailed(f"`splitbrain ui` answered with {error}") from error
        finally:
            server.terminate()


def answer_s(url: str) -> float:
    """The time until the last byte of an answer."""
    opener = build_opener(ProxyHandler({}))
    began_s = time.perf_counter()
    with opener.open(url) as answer:
        answer.read()
    return time.perf_counter() - began_s
