"""`splitbrain bench log`: the time to simulate and check a million messages in a log, and its throughput on Ray.

A source writes batches to three brokers, each batch is committed by all of them, and a consumer reads every record.
"""

import time
from collections.abc import Callable
from typing import Any

from splitbrain.actors.service import Service
from splitbrain.actors.services.log.consumer import Consumer
from splitbrain.actors.services.log.partition import NOBODY
from splitbrain.actors.services.log.route import Route

MESSAGES = 1_000_000
BATCH = 500
PARTITIONS = 6
RAY_S = 8


class Source(Service):
    """Writes to all partitions at once, one batch after another."""

    def start(self) -> None:
        self.route = Route(self, "log")
        self.written = 0
        for number in range(PARTITIONS):
            self.spawn(self.write(number))

    async def write(self, number: int) -> None:
        """Write to one partition until MESSAGES are written in all."""
        keys = ("",) * BATCH
        while self.written < MESSAGES:
            first = self.written
            self.written += BATCH
            values = tuple(range(first, first + BATCH))
            await self.route.ask("append", number, (-1, NOBODY, 0, 0, "plain", keys, values))

    def on_count(self, _: str) -> int:
        """The number of messages written so far."""
        return self.written


class Reader(Service):
    """Consumes all partitions."""

    def start(self) -> None:
        self.consumer = Consumer(self, "log", "readers")
        self.seen = 0
        self.spawn(self.read())

    async def read(self) -> None:
        """Poll for ever, counting the records."""
        while True:
            self.seen += len(await self.consumer.poll())

    def on_count(self, _: str) -> int:
        """The number of messages read so far."""
        return self.seen


def document(duration: str, check: list[str]) -> dict[str, Any]:
    """The experiment; its one client polls the reader's count."""
    return {
        "name": "bench-log",
        "services": {
            "source": {"use": f"{__file__}:Source"},
            "log": {"nodes": 3, "broker": {"partitions": PARTITIONS}},
            "keeper": {"keeper": {}},
            "reader": {"use": f"{__file__}:Reader"},
        },
        "workload": {"service": "reader", "calls": {"clients": 1, "rate": "10/s", "mix": {"count": "100%"}}},
        "duration": duration,
        "check": check,
    }


def figures(progress: Callable[[str], None]) -> dict[str, float]:
    """Seconds to write, read and check a million messages, and messages per second on Ray."""
    from splitbrain.cluster.live.startup.cluster_start import ray_cluster

    progress(f"{MESSAGES:,} messages on the simulator")
    results = simulated()
    progress("starting Ray")
    with ray_cluster(None):
        progress(f"{RAY_S} s on Ray")
        results["ray_events_s"] = ray_events_s()
    return results


def simulated() -> dict[str, float]:
    """The time to simulate and check the run. Raises RuntimeError if a message was not read or the run failed."""
    from splitbrain.experiments.run.runner import controller_of
    from splitbrain.experiments.run.trial import plan_of, run_in_memory, violations

    began_s, began_cpu_s = time.perf_counter(), time.process_time()
    plan = plan_of(document("30s", ["messages of log"]))
    ran = run_in_memory(plan, controller_of(plan), with_digest=False)
    violated = violations(plan, ran.recording)
    read = max(
        (operation.result for operation in ran.recording.history if isinstance(operation.result, int)), default=0
    )
    if violated or ran.failed or read < MESSAGES:
        raise RuntimeError(f"{read:,} of {MESSAGES:,} messages were read; {violated or ran.failed}")
    return {"log_1m_s": time.perf_counter() - began_s, "log_1m_cpu_s": time.process_time() - began_cpu_s}


def ray_events_s() -> float:
    """Messages per second that the reader consumes on Ray, between its first and last non-zero count below MESSAGES."""
    import tempfile
    from pathlib import Path

    from splitbrain.experiments.run.execute import execute
    from splitbrain.experiments.run.request import Changes, plans_of_mapping

    plan = plans_of_mapping(document(f"{RAY_S}s", []), Changes(fabric="ray")).plans[0]
    with tempfile.TemporaryDirectory() as folder:
        ended = execute(plan, Path(folder), group="bench", watch=lambda _: None)
    if ended.recording is None:
        raise RuntimeError(f"the run on Ray failed: {ended.summary.failed}")
    answers = [(op.return_ns or 0, op.result) for op in ended.recording.history if op.outcome == "ok" and op.result]
    counts = [(at_ns, count) for at_ns, count in answers if isinstance(count, int) and count < MESSAGES]
    (first_ns, first), (last_ns, last) = counts[0], counts[-1]
    return (last - first) * 1e9 / (last_ns - first_ns)
