"""Adversaries: generators of fault steps that react to events, such as a vote, an election or a commit.

Read `table.py` first: it lists them and draws those of a run. `context.py` has what they know of the run, and
`noise.py` the faults at random times. Each other file has the adversaries of one theme.
"""
