"""Searches over orders of steps: which message comes next, which timer fires, who restarts.

Read `run.py` first, which takes steps on the simulator. `cluster/sim/order.py` defines what a step does.

random_order.py    runs a recipe: a `walk.py` in a `style.py`, with its `backlog.py` and `requests.py`
coverage.py        notes what a run reaches, by `probes.py` in the user's code and `abstract_state.py`
corpus.py          keeps a way to each of those features, to go on from it
shrink.py          removes the steps that a failure does not need
counterexample.py  saves the rest
"""
