"""The code that runs on a node: protocols, services and clients, written as state machines (actors).

An actor reaches clocks, disks and other nodes only through the `Node` API, so the same code runs on the simulator and
in real processes. Read `node.py` first. These are not Ray's actors: the Ray actor is the process that runs them, `Host`
in `cluster/ray_fabric/hosts/host.py`.

node      the `Node` API, and `Actor`, the base class with its handler tables
service   servers whose functions are `async def`s and call one another
client    the processes that run a `workload`; clients and services both send requests through `caller`
history   the recorded operations; `events/` has further events for observers
systems/  the table of the systems that a file can name under `system:`; their code is in `protocols/` and `services/`
state/    data structures for protocols, which need no node; likewise `versions/`, `clocks/` and `replicated_types/`
"""

if __name__ == "actors":  # imported from the top of a checkout
    from splitbrain.top_folders import load_users_package

    load_users_package(__name__)
