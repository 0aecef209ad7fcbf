"""The results with which the terminal, the pages and the dashboard begin, as data. Start with results.py.

cell.py           the cell and the row of all views
results.py        the overview of a run or a group
grid.py           its metrics as a table in the terminal
metric_lines.py   those of them that `run` shows
heads.py          a design's name with its first leaders
fitting.py        the size of a screen
user_rows.py      its rows on answers, latencies and errors
margins.py        the margin that stands beside a downtime
expectations.py   an expectation in words
users.py          what a summary keeps of the table of users
stored.py         the same for the runs of earlier releases
check_results.py  a check's result, together with what the file expects of it
broken.py         the checks and expectations that did not pass
formatting.py     durations, sizes and the values of metrics as text
readings.py       a metric over the seeds
strips.py         the faults, the users and the leader over time
"""
