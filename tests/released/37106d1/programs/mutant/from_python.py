import splitbrain

raft = {
    "name": "too-soon",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"clients": 3, "rate": "50/s", "keys": 2}},
    "duration": "2s",
    "check": ["linearizable"],
}
assert splitbrain.run(raft).ok

(run,) = splitbrain.run(raft | {"system": {"raft": {"mutant": "mine.py:AnswersTooSoon"}}}).runs
assert run.verdicts["linearizable"].valid is False  # so `propose` was called
