"""Which designs meet a file's expectations, and when the others spent their error budgets.

An *objective* is an expectation that one design can meet by itself, and that flawless runs would meet.

objectives.py  which expectations are objectives, and the values that they judge
decision.py    the result of each design for each objective, from the runs' summaries. Start here
budget.py      the error budget of an objective in one run
spending.py    counts the bad requests of each period in the run's history
"""
