"""The results with which the terminal, the pages and the dashboard begin, as data. Start with results.py.

A group is the runs of one command. A variant, or design, is a column: the runs that differ only in their seed.

results.py        the overview of a run or a group
cell.py           the cell and the row of all views
readings.py       a metric over the seeds (metric_cells.py: as a cell)
user_rows.py      the overview's rows on answers and latencies (error_rows.py: on errors)
margins.py        the margin that stands beside a downtime
check_results.py  a check's result, together with what the file expects of it
broken.py         the checks and expectations that did not pass
expectations.py   what an expectation names, and its words (measured.py: what it measured)
caveats.py        notes on what a metric leaves out
formatting.py     the values of metrics, times and long lists as text
fault_words.py    a fault's title (default_wording.py: that of a fault which declares none)
fault_bars.py     the bars of faults in a timeline (command_records.py: what a summary keeps of commands)
users.py          what a summary keeps of the table of users
stopped_runs.py   the metrics of a run that was stopped before it had any
"""
