"""Programs of any language as nodes. They speak Maelstrom's protocol: one JSON message a line, on two pipes.

This package has the part without processes; `cluster/processes` starts them. Read `program.py` first.

    process.py      the interface between the actor and its process
    faults.py       the faults that are refused
    storms.py       detects message storms
    lines.py        messages, and the names of nodes in them
    topologies.py   the neighbours that `broadcast` suggests
    client.py       the client node, which also hosts the services
    client_events.py  its events
    workload.py     the base class of the workloads for programs
    services.py     the stores and the timestamp oracle that programs may call

Source of the protocol: github.com/jepsen-io/maelstrom.
"""
