"""The protocols: pure state machines that use the API of `actors/node.py`, each in a file or folder of its own.

Read `gossip.py` first, the smallest; then `bully.py`, and the front pages of `raft/`, `dynamo/` and `multi_raft/`.
"""
