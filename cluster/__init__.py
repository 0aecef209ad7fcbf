"""Runs nodes, on one of two fabrics: the simulator, or real processes on Ray. Read `fabric.py` first.

fabric    the input and the result of a fabric
control   the primitives that faults use, on either fabric
fault_description  a fault's words and look, and what its injection did
topology  the nodes and their regions
journal   the events that each host records
features  what this machine can do
forks     decides whether this process may fork
whole_files  writes files atomically
sim/      the simulator
ray_fabric/  the Ray actors, and their ZeroMQ sockets
engine/   code that both fabrics share: run a handler, execute its calls, queue messages
models/   links, disks, CPUs and clocks, and their impairments
profiles/  the latencies between regions, as YAML files
processes/  programs and real servers, in real and in virtual time
"""

if __name__ == "cluster":  # imported from the top of a checkout
    from splitbrain.top_folders import load_users_package

    load_users_package(__name__)
