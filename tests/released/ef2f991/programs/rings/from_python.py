import splitbrain

ran = splitbrain.run("racks.yaml")
stored = splitbrain.load_runs("released-racks")
assert (stored.group, stored.ok) == (ran.group, True)
assert stored.metrics() == ran.metrics()

harms = {cell["scenario"]: cell["harms"] for cell in stored.scenarios()}
assert harms["two-racks"]
assert not harms["healthy"]

(hottest,) = stored.history().aggregate("key, count(*) AS uses").order("uses DESC").limit(1).fetchall()
assert hottest[1] > len(stored.history()) / 20
