import splitbrain

orders = splitbrain.run("orders.yaml", seed=7, store="runs").runs[0]
assert orders.verdicts["messages of log"].valid
assert orders.metrics["lost_messages"] == 0
assert orders.metrics["operations[service=bills]"] >= 1

transfers = splitbrain.run("transfers.yaml", store="runs")
assert transfers.ok, transfers.verdicts()

groups = splitbrain.run("groups.yaml", store="runs").runs[0]
assert groups.verdicts["linearizable"].valid
