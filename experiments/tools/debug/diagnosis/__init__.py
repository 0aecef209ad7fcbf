"""Explains a latency spike in a run from what an operator would have: traces and the reports of servers.

Read `why.py` first. It uses `evidence.py` to read the run, `spike.py` to find the spike, `inquiry.py` to compare it
with the baseline, and `causes.py` to attribute the added wait. The baseline (`calm` in names) is the time outside all
periods of slow operations.
"""
