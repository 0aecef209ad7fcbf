"""Transactions over several services: two-phase commit, sagas, and an outbox with its inbox.

Read `two_phase_commit.py` first, then `accounts.py`, the participant of both two-phase commit and sagas.
"""
