"""Checkers that need the events of nodes: Raft's safety, liveness, membership, invariants and operator commands.

Read `election_safety.py` first: it is the shortest.
"""
