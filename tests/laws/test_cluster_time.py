"""The cluster's own time agrees with what eager clients measure, and does not depend on the clients' timeout.

Eager clients write to all servers all the time. Their figure is the longest time from any moment until a write that was
sent after it succeeds. It comes from the history alone.
"""

from random import Random

import duckdb
import pytest

import splitbrain
from splitbrain.experiments.results.harms.causes.outages import outages_of

EAGER = {"rate": "100/s", "timeout": "1s", "routing": {"choose": "spread", "failover": "never"}}
LONGEST_WAIT_MS = """
    SELECT max(next_ns - invoke_ns) / 1e6 FROM (
        SELECT invoke_ns, min(return_ns) FILTER (outcome = 'ok') OVER (ORDER BY invoke_ns DESC) AS next_ns
        FROM read_parquet(?) WHERE invoke_ns > 500e6)"""
NOISE_MS = 250  # heartbeats, a client's pause after a redirect, and the gaps between arrivals
SILENCING = [
    ("loss", {"share": "100%"}),
    ("loss", {"share": "100%", "direction": "out"}),
    ("bursty_loss", {"share": "100%"}),
    ("corrupt", {"share": "100%"}),
    ("delay", {"time": {"distribution": "uniform", "min": "20s", "max": "30s"}}),
]


def drawn_file(seed, link_fault=None):
    draw = Random(seed)
    nodes, timeout_ms, length_ms = draw.choice([3, 5]), draw.randrange(300, 1200), draw.randrange(1500, 3000)
    hit = [f"n{number}" for number in range(1, draw.choice([1, 1, nodes // 2 + 1, nodes]) + 1)]
    faults = [
        {"crash": {"nodes": hit}},
        {"pause": {"nodes": hit}},
        {"slow_fsync": {"nodes": hit, "time": f"{length_ms}ms"}},
        {"half_open": {"nodes": hit}},
    ]
    if link_fault:
        name, settings = link_fault
        faults = [{name: {"nodes": hit, **settings}}]
    raft = {"election_timeout": f"{timeout_ms}ms..{timeout_ms * 3 // 2}ms", "first_leader": "n1", "pre_vote": True}
    dynamo = {"n": nodes, "quorum": "strict", "conflicts": "lww", "detector": "none"}
    return {
        "name": "drawn",
        "seed": seed,
        "cluster": {"nodes": nodes},
        "system": {"dynamo": dynamo} if seed % 3 == 2 else {"raft": raft},
        "chaos": [{"at": "1s", "for": f"{length_ms}ms", **faults[seed % len(faults)]}],
        "duration": "8s",
        "check": [],
    }


def run_with(file, store, **clients):
    workload = {"register": {"keys": 100, "mix": {"write": "100%"}, **clients}}
    (run,) = splitbrain.run(file | {"workload": workload}, store=store, jobs=1).runs
    return run


def cluster_ms(run):
    return max((outage.length_ms for outage in outages_of(run.stored.plan, run.recording())), default=0)


@pytest.mark.costly
@pytest.mark.sampled(every=10)
@pytest.mark.parametrize("seed", range(27))
def test_the_clusters_time_is_what_eager_clients_measure(seed, tmp_path):
    link_fault = SILENCING[seed % len(SILENCING)] if seed >= 12 else None
    run = run_with(drawn_file(seed, link_fault), tmp_path, **EAGER)
    with duckdb.connect() as database:
        (eager_ms,) = database.execute(LONGEST_WAIT_MS, [f"{run.stored.path}/history.parquet"]).fetchone()
    assert cluster_ms(run) == pytest.approx(eager_ms, abs=NOISE_MS)


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("seed", range(6))
def test_the_clients_timeout_does_not_change_the_clusters_time(seed, tmp_path):
    short, long = (run_with(drawn_file(seed), tmp_path, rate="20/s", timeout=timeout) for timeout in ("300ms", "5s"))
    assert cluster_ms(short) == pytest.approx(cluster_ms(long), abs=NOISE_MS)
