import splitbrain

tally = splitbrain.run("tally.yaml", seed=7, store="runs")
assert tally.ok, tally.verdicts()

stored = splitbrain.load_run(tally.runs[0].stored.path)
assert stored.verdicts["invariants"].valid is True
assert len(stored.recording().history) == stored.metrics["operations"]
