"""The coordinator's side of a run on Ray. Read `coordinator.py` first.

`placement.py` assigns nodes to hosts, and hosts to machines. `fleet.py` starts, calls and kills the hosts' processes,
with a `host_slot.py` for each host and `spares.py` for fast restarts. `control.py` turns faults into calls to the
fleet, `restarts.py` records when they really end, and `losses.py` handles hosts that fail without an injected fault.
"""
