"""Which designs meet a file's expectations, and when the others spent their error budgets.

An *objective* is an expectation that one design can meet by itself, and that flawless runs would meet.

objectives.py  which expectations are objectives
"""
