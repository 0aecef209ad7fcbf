"""The Ray fabric: real processes, sockets, disks and kills. Only this package imports Ray and ZeroMQ.

Read `fabric.py` first: it starts a run. `coordinator.py` directs the run, `fleet.py` starts and kills the host
processes, and `host_loop.py` runs the nodes inside one of them.
"""
