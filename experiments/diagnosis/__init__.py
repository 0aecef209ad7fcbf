"""Explains a latency spike in a run from what an operator would have: traces and the figures of servers. Read `why.py`
first. It uses `evidence.py` to read the run, `spike.py` to find the spike, and `causes.py` to trace it.
"""
