"""Checkers of partitioned logs, whose messages have offsets.

Read `log.py` first; `kafka.py` is for Jepsen's histories.
"""
