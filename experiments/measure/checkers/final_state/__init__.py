"""Checkers that compare the last reads of a run with the writes before them.

Read `counts_kept.py` first. A last read that a fault may have delayed or misdirected proves nothing; `delays.py` and
`missed_replicas.py` compute these allowances.
The reads of a final phase get none (`experiments/measure/checkers/final_reads.py`).
"""
