"""Stable latencies against their definition, and messages per operation against what a program sends."""

from random import Random

import pytest
from support import workload_runs
from support.histories.final_reads import by_definition, random_set_run
from support.toolchains import needs_stepper

from splitbrain.experiments.measure.metrics import METRICS, Sample

SHARES = {"min": 0, "p50": 0.5, "p95": 0.95, "p99": 0.99, "max": 1}
COVERS = ("messages_per_op", "ok_fraction", *(f"stable_latency_{name}_ms" for name in SHARES))


def test_stable_latencies_agree_with_their_definition():
    positive = 0
    for seed in range(200):
        adds, run = random_set_run(Random(seed))
        anomalies, latencies = by_definition(adds, run.history)
        ordered = sorted(latencies.values())
        for name, share in SHARES.items() if not anomalies["lost"] else ():
            expected = ordered[min(int(share * len(ordered)), len(ordered) - 1)] if ordered else None
            assert METRICS[f"stable_latency_{name}_ms"].of(Sample(run, run.history)) == expected, seed
            positive += bool(expected)
    assert positive > 100


@pytest.mark.costly
@needs_stepper
def test_an_answer_after_the_timeout_is_no_message_between_servers(tmp_path):
    chaos = [{"at": "100ms", "pause": {"nodes": "n0"}, "for": "500ms"}]
    workload = {"g-set": {"clients": 3, "rate": "60/s", "timeout": "100ms"}}
    done = workload_runs.run("g-set", "none", tmp_path, workload=workload, chaos=chaos)
    history = done.recording().history
    assert "timed-out" in {operation.error for operation in history}
    outcomes = [operation.outcome for operation in history[:-3]]  # without the final reads
    assert done.metrics["ok_fraction"] == outcomes.count("ok") / len(outcomes)
    adds = sum(operation.function == "add" for operation in history)
    assert done.metrics["messages_per_op"] == 2 * adds / len(history)  # each add goes to both other servers
