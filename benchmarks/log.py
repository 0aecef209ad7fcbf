"""`splitbrain bench log`: the time to simulate and check a million messages in a log, and its throughput on Ray.

A source writes batches to three brokers, each batch is committed by all of them, and a consumer reads every record.
"""

import time
from collections.abc import Callable
from typing import Any

from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.log.consumer import Consumer
from splitbrain.actors.services.log.partition import NOBODY
from splitbrain.actors.services.log.route import Route
from splitbrain.benchmarks.failures import BenchmarkFailed, until_measured

MESSAGES = 1_000_000
BATCH = 500
PARTITIONS = 6
RAY_S = 8


class SourceSettings(ServiceSettings, frozen=True):
    """How many messages to write."""

    messages: int = MESSAGES


class Source(Service):
    """Writes to all partitions at once, one batch after another."""

    settings_type = SourceSettings
    settings: SourceSettings

    def start(self) -> None:
        self.route = Route(self, "log")
        self.written = 0
        for number in range(PARTITIONS):
            self.spawn(self.write(number))

    async def write(self, number: int) -> None:
        """Write to one partition until all messages are written."""
        keys = ("",) * BATCH
        while self.written < self.settings.messages:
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


def document(duration: str, check: list[str], messages: int = MESSAGES) -> dict[str, Any]:
    """The experiment; its one client polls the reader's count."""
    return {
        "name": "bench-log",
        "services": {
            "source": {"use": f"{__file__}:Source", "with": {"messages": messages}},
            "log": {"nodes": 3, "broker": {"partitions": PARTITIONS}},
            "keeper": {"keeper": {}},
            "reader": {"use": f"{__file__}:Reader"},
        },
        "workload": {"service": "reader", "calls": {"clients": 1, "rate": "10/s", "mix": {"count": "100%"}}},
        "duration": duration,
        "check": check,
    }


def figures(progress: Callable[[str], None], *, small: bool = False) -> dict[str, float]:
    """Seconds to write, read and check a million messages, and messages per second on Ray."""
    from splitbrain.cluster.ray_fabric.startup.cluster_start import ray_cluster

    messages, ray_s = (10 * BATCH, 3) if small else (MESSAGES, RAY_S)
    progress(f"{messages:,} messages on the simulator")
    results = simulated(messages)
    progress("starting Ray")
    with ray_cluster(None):
        progress(f"{ray_s} s on Ray")
        results["ray_events_s"] = ray_events_s(ray_s)
    return results


def simulated(messages: int = MESSAGES) -> dict[str, float]:
    """The time to simulate and check the run. Raises BenchmarkFailed if a message was not read or the run failed."""
    from splitbrain.experiments.results.judge.verdicts import verdicts_of
    from splitbrain.experiments.run.runner import controller_of
    from splitbrain.experiments.run.trial import plan_of, run_in_memory

    began_s, began_cpu_s = time.perf_counter(), time.process_time()
    plan = plan_of(document("30s", ["messages of log"], messages))
    ran = run_in_memory(plan, controller_of(plan), with_digest=False)
    verdicts = verdicts_of(plan.check, ran.recording).values()
    violated = [verdict.reason for verdict in verdicts if verdict.valid is not True]
    read = max(
        (operation.result for operation in ran.recording.history if isinstance(operation.result, int)), default=0
    )
    if violated or ran.failed or read < messages:
        raise BenchmarkFailed(f"{read:,} of {messages:,} messages were read; {violated or ran.failed}")
    return {"log_1m_s": time.perf_counter() - began_s, "log_1m_cpu_s": time.process_time() - began_cpu_s}


def ray_events_s(ray_s: int = RAY_S) -> float:
    """Messages per second that the reader consumes on Ray, between its first and last non-zero count below MESSAGES."""
    return until_measured("messages read on Ray", lambda stretch: _ray_events_s(ray_s * stretch))


def _ray_events_s(ray_s: int) -> float | None:
    import tempfile
    from pathlib import Path

    from splitbrain.experiments.run.execute import execute
    from splitbrain.experiments.run.request import Changes, plans_of_mapping

    plan = plans_of_mapping(document(f"{ray_s}s", []), Changes(fabric="ray")).plans[0]
    with tempfile.TemporaryDirectory() as folder:
        ended = execute(plan, Path(folder), group="bench", watch=lambda _: None)
    if ended.recording is None:
        raise BenchmarkFailed(f"the run on Ray failed: {ended.summary.failed}")
    answers = [(op.return_ns or 0, op.result) for op in ended.recording.history if op.outcome == "ok" and op.result]
    counts = [(at_ns, count) for at_ns, count in answers if isinstance(count, int) and count < MESSAGES]
    if len({count for _, count in counts}) < 2:
        return None
    (first_ns, first), (last_ns, last) = counts[0], counts[-1]
    return (last - first) * 1e9 / (last_ns - first_ns)
