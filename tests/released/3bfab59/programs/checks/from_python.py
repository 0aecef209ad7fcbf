import splitbrain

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

sim = splitbrain.simulate(raft, seed=7)
step = next(step for step in iter(sim.step, None) if step.name == "RequestVote")
voter = sim.inspect(step.node)
assert voter.voted_for == sim.inspect(step.sender).id

for entry in sim.pending():
    print(entry.time_ns, entry.kind, entry.node, entry.name)

sim.run_until("1s")
crash = sim.crash("leader", for_="300ms")
assert not sim.inspect(crash.nodes[0]).up
sim.inject("loss", nodes=["n1", "n2"], share="10%")  # or "file.py:ClassName"
sim.run_for("500ms")
sim.heal()  # everything that you injected
played = sim.finish()

again = splitbrain.run(played).runs[0]
assert again.stored.summary.digest == played.stored.summary.digest

with splitbrain.simulate(raft | {"workload": "manual", "duration": "9s"}) as sim:
    sim.cut("n1", "n2")  # servers or services
    sim.run_until(lambda: sim.leader)
    sim.request("leader", "write", "x", 1).wait()
    assert sim.request("n3", "read", "x").wait() == 1

assert played.check().verdicts["linearizable"].valid is True
assert any(run.metrics["double_charges"] for run in splitbrain.run("shop.yaml").runs)
