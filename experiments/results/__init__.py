"""What is known of a run that has ended, as data for all views. Each folder imports only from those below it.

meters/     the counters and gauges that Prometheus gets, also during the run
survival/   the table of designs under scenarios
decision/   which designs meet the expectations, and their error budgets
anomalies/  a failed check, as the operations that show it
impact/     the harms of a run, which follow from its periods
periods/    what users saw in each period of a run
overview/   the rows with which every screen and page begins
harms/      who a fault harmed, how, for how long and why, and the words for it
judge/      applies the checkers, metrics and expectations to a recording
store/      run folders on disk: their files, tables, index and cache
alike.py    sorts users or rows that are alike into sets

opening.py opens stored runs, which upgrade/ brings into today's format as they are read. calm_runs.py measures the
harms of opened runs against their runs without faults.
"""
