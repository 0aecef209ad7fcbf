"""Events that several systems may emit, by subject: metrics, checkers and conditions read them.

A system that declares them in `Actor.events` gets the metrics and checkers that are based on them. Changes of role are
in `actors/election.py`, outcomes of operators' commands in `actors/operator.py`; the events of a single protocol are
defined with its messages. The files are independent; `logs.py` is a typical one.
"""
