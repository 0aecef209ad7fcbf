# ruff: noqa
# fmt: off
import splitbrain

result = splitbrain.run("leader-election", seed=7, sets={"repeat": "2"})
assert result.ok, result.verdicts()
for run in result.runs:  # one for each variant and seed
    print(run.metrics["latency_p99_ms"], *run.harms)

stored = splitbrain.load_runs("leader-election")  # or a group, a sweep, a tag, a run
print(stored.history().aggregate("function, outcome, count(*)").fetchall())

slow = splitbrain.run("leader-election", seed=7, sets={"repeat": "2", "cluster.fsync": "20ms"})
comparison = splitbrain.compare(result, slow)
print(comparison)  # the command's output
assert comparison.to_json()["identical"] is False

result.plot("latency_p99_ms")  # a dot for each run
last = splitbrain.load_run("@last")
last.plot("roles").save("roles.svg")  # or "latency", "throughput"

assert splitbrain.check(last, "sequential")

hunt = splitbrain.hunt("hunt-raft", runs=4, jobs=1)
assert not hunt.found, [(found.reason, found.file) for found in hunt.found]
assert hunt.judged

raft = {
    "name": "two-leaders",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"clients": 3, "rate": "50/s"}},
    "duration": "3s",
    "check": ["linearizable", "raft-safety"],
}
with splitbrain.simulate(raft, seed=7) as sim:
    sim.run_until("1s")
    old = sim.leader
    cut = sim.partition(isolate="leader")
    sim.run_until(lambda: sim.leader not in (old, None), within="1s")
    assert sim.inspect(sim.leader).term > sim.inspect(old).term
    cut.heal()
    run = sim.finish()
assert run.ok, run.verdicts
