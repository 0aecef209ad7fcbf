"""What both screens and pages show of a run or a group beside its periods. `experiments/results/overview` has the data.

metric_lines.py   the metrics that `run` shows
heads.py          a design's name with the regions of its first leaders (leader_groups.py: its metrics by those)
claim_words.py    a claim with what it measured
services.py       the table by service
surfaces.py       a metric over a matrix of two settings
tradeoff.py       latency against staleness
served.py         the share of requests that were served over time
"""
