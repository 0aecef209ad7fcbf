"""Events that several systems may emit, by subject: metrics, checkers and conditions read them.

A system that emits them (`Actor.events`) gets the metrics and checkers that are made from them. Changes of role are in
`actors/election.py`, outcomes of operators' commands in `actors/operator.py`; the events of a single protocol are with
its messages. Each file stands alone; `logs.py` is a typical one.
"""
