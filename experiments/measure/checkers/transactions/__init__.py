"""Checkers of isolation levels, for transactions on lists, registers and ranges of keys.

A transaction is one operation, `txn`, whose value is a tuple of micro-operations `(f, key, value)`. Read
`list_append.py` first: it finds anomalies and dependency cycles, and `judging.py` turns them into a verdict by the
levels in `levels.py`.
"""
