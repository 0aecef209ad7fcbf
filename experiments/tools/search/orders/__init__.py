"""Searches over orders of steps: which message comes next, which timer fires, who restarts.

Read `run.py` first, which takes steps on the simulator. `cluster/sim/order.py` defines what a step does.

random_order.py    runs the order of a seed with one of five strategies, which share `moves.py` and `requests.py`
bounded.py         any message next, with only a few requests, timers and restarts
bursts.py          one server and a few peers at a time, with a `burst_style.py` and the `traits.py` of the protocol
new_messages.py    takes what those two have sent, and serves the clients
rounds.py          one of `partitions.py` in each round, with a `round_style.py` and a `round_network.py`
walk.py            a decision for each message, with a `style.py` and a `backlog.py`
noise.py           independent steps at fixed rates
coverage.py        notes what a run reaches, by `probes.py` in the user's code and `abstract_state.py`
shrink.py          removes the steps that a failure does not need
counterexample.py  saves the rest
"""
