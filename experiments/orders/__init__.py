"""Searches over orders of steps: which message comes next, which timer fires, who restarts.

Read `run.py` first, which takes steps on the simulator. `walk.py` draws them, `shrink.py` removes those that a failure
does not need, and `counterexample.py` saves the rest. `cluster/sim/order.py` defines what a step does.
"""
