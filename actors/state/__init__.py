"""Data structures for protocols, which need no node: logs, quorums, configurations, rings, trees, detectors.

Each file stands alone. For Raft, read `log.py` and `machine.py` first; for the Dynamo-style store, `ring.py`.
"""
