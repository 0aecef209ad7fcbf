"""`splitbrain bench debugger`: what the debugger's page waits for, in a run of Raft with over 100,000 steps."""

import json
import tempfile
import time
from pathlib import Path
from random import Random
from statistics import median
from typing import Any
from urllib.request import ProxyHandler, Request, build_opener

from splitbrain.benchmarks.store import Progress
from splitbrain.benchmarks.ui import served
from splitbrain.cluster.whole_files import write_atomically

EXPERIMENT = b"""
name: steps
cluster: {nodes: 5}
system: raft
workload: {register: {clients: 10, rate: 100/s}}
chaos: [{at: 5s, partition: {isolate: leader}, for: 3s}]
check: [linearizable, raft-safety]
"""
DURATION_S = 55
TRIES, MOVES = 200, 10
ROWS = 40  # of the diagram, which a jump loads


def figures(progress: Progress, *, small: bool = False) -> dict[str, float]:
    """Open the run, step back from its end, jump to random steps with all states, and play from its last second."""
    duration_s, tries, moves = (9, 3, 1) if small else (DURATION_S, TRIES, MOVES)
    with tempfile.TemporaryDirectory() as folder, served(Path(folder)) as address:
        write_atomically(Path(folder) / "steps.yaml", EXPERIMENT + f"duration: {duration_s}s\n".encode())
        url = f"{address.replace('/?', '/api/debug?')}&file=steps.yaml"
        open_ms, outline = _timed(url, what="outline")
        last, rng = len(outline["nodes"]), Random(0)
        progress(f"recorded {last:,} steps")
        steps = range(last, last - tries, -1)
        back_ms = [_timed(url, what="steps", rows=[step], details=[step], states=[step])[0] for step in steps]
        jump_ms = [_jump_ms(url, outline["nodes"], rng.randint(ROWS, last)) for _ in range(tries)]
        play_ms, *move_ms = _play_ms(url, last - 1_000, moves)
    return {
        "steps": last,
        "open_s": open_ms / 1e3,
        "step_back_median_ms": median(back_ms),
        "step_back_max_ms": max(back_ms),
        "jump_median_ms": median(jump_ms),
        "jump_max_ms": max(jump_ms),
        "play_start_s": play_ms / 1e3,
        "move_median_ms": median(move_ms),
    }


def _jump_ms(url: str, nodes: list[int], step: int) -> float:
    latest = {node: number for number, node in enumerate(nodes[:step], 1) if node >= 0}
    rows = list(range(step - ROWS + 1, step + 1))
    return _timed(url, what="steps", rows=rows, details=[step], states=list(latest.values()))[0]


def _play_ms(url: str, origin: int, count: int) -> list[float]:
    times_ms, moves = [], list[Any]()
    for _ in range(1 + count):
        time_ms, outline = _timed(url, what="outline", play={"origin": origin, "moves": moves}, actions=[["next"]])
        moves = outline["play"]["moves"]
        times_ms.append(time_ms)
    return times_ms


def _timed(url: str, **body: Any) -> tuple[float, Any]:
    """The time of a request in ms, and its answer."""
    opener = build_opener(ProxyHandler({}))
    began_s = time.perf_counter()
    with opener.open(Request(url, json.dumps(body).encode(), {"Content-Type": "application/json"})) as answer:
        document = json.load(answer)
    return (time.perf_counter() - began_s) * 1e3, document
