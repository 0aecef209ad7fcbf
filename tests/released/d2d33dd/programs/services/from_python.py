import splitbrain

runs = splitbrain.run("shop.yaml", seed=7, store="runs")
run = runs.runs[0]
print(run.verdicts["linearizable of db"].valid, run.metrics["latency_p50_ms[service=db]"])
assert runs.ok

bank = splitbrain.run("bank.yaml", store="runs").runs[0]
assert bank.recording().history
