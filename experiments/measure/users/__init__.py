"""The table of what users saw: a cell for each group of users in each window of time. Start with table.py.

Harms, downtime, comparisons and charts of latency are computed from this table and its requests. It is built by
`experiments/measure/metrics/user_table.py` from a recording, by `experiments/results/store/users.py` from a stored run,
and by `experiments/compare/users/stored_tables.py` from a run's evidence, which is faster.

requests.py  the requests of each group, and which of them were served
windows.py   divides the measured time at the faults
pools.py     joins the groups that differ only by chance
downtime.py  the time in which a pool was not served
table.py     the table and its cells
columns.py   the requests of all groups in one table (spans.py: arithmetic on times)
outages.py   finds the times without answers, for the metrics and for the periods
totals.py    the numbers of any users in any span, for the metrics
"""
