"""Event sourcing: an event store, and the states, read models and upcasters that services build on it.

Read `event_store.py` first, then `streams.py`, by which services call it; `ledger.py` is an example.
"""
