"""The Ray fabric: real processes, sockets, disks and kills. Only this package imports Ray and ZeroMQ.

A run has three kinds of processes: the driver (the user's command), one coordinator, and the hosts, which run the
nodes. Ray starts the processes and carries the coordinator's commands; the nodes' messages travel over ZeroMQ.
Read `fabric.py` first: it is the driver's side of a run.

    startup/        in the driver: starts a local Ray or joins a cluster, and cleans up
    coordination/   in the coordinator: starts and kills hosts, and injects faults
    hosts/          in each host: the event loop, the disk and the journal

The driver also uses `memory.py` to refuse a run that won't fit, `run_folder.py` to get a recording over `ray://`, and
`tasks.py` to spread sweeps and hunts over Ray's workers. `connection.py` handles the loss of its connection to Ray.
Several kinds of processes share the rest: `socket.py` (ZeroMQ), `payload.py` (pickling with user code),
`offset.py` and `host_monitor.py` (clocks and liveness of other machines), and `load_factor.py` (timeouts).
"""
