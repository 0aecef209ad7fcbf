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
print(comparison)  # the command's screen
for cell in comparison.users():  # metrics by phase; `windows()` has what the verdict rests on
    print(cell["phase"], cell["users"], cell["side"], cell["metric"], cell["median"], cell["mark"])
assert comparison.to_json()["identical"] is False

week = splitbrain.load_runs(experiment="leader-election", since="7d", where="cluster.fsync<=20ms")
frame = week.to_frame(metrics=["availability", "latency_p99_ms"])
print(frame.sort_values("cluster.fsync"))  # settings sort by size
print(splitbrain.compare(week))  # the same designs, as the command shows them

result.plot("latency_p99_ms")  # a row for each design, and a dot for each run
last = splitbrain.load_run("@last")  # or an id, or a folder
last.plot("roles").save("roles.svg")  # or "latency", "throughput"

assert splitbrain.check(last, "sequential")

hunt = splitbrain.hunt("hunt-raft", runs=4, jobs=1)
assert not hunt.found, [(found.reason, found.file) for found in hunt.found]
assert hunt.judged  # false if most runs were cut off or unknown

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

with splitbrain.simulate(raft, seed=7) as sim:
    sim.run_until(lambda: any(entry.name == "RequestVote" for entry in sim.pending()))
    late = next(entry for entry in sim.pending() if entry.name == "RequestVote")
    sim.hold(late)
    sim.run_until(lambda: sim.leader)
    assert sim.deliver(late).outcome == "done"

with splitbrain.simulate(raft | {"workload": "manual", "duration": "9s"}) as sim:
    sim.cut("n1", "n2")  # servers or services
    sim.run_until(lambda: sim.leader)
    sim.request("leader", "write", "x", 1).wait()
    assert sim.request("n3", "read", "x").wait() == 1

from hypothesis import given, settings

from splitbrain.strategies import scenarios


@settings(deadline=None, max_examples=10)
@given(scenarios(raft, faults=["crash", "partition"]))
def test_raft(experiment):
    assert splitbrain.run(experiment).runs[0].verdicts["linearizable"].valid is not False
