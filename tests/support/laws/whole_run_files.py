"""Draws short experiment files of three designs, which together have every column of the table of whole runs."""

import random

from support.laws.harm_files import FAULTS, REGIONS, SLOW_NETWORK, WORKLOAD_NAMES
from support.laws.period_files import servers_of

DESIGNS = ("first", "second", "third")
STEP = "hit"  # the name of each file's first step
OF_SETS = {"set": {"keys": 3}}
OF_REGISTERS = {"register": {"keys": 5, "mix": {"read": "60%", "write": "40%"}}}
WITHOUT_REPAIR = {"hinted_handoff": False, "anti_entropy": "none", "read_repair": "none"}


def _cluster(rng):
    """Its links are slow, or else a closed loop would send too much."""
    return rng.choice([{"nodes": 3, "latency": SLOW_NETWORK}, {"regions": dict.fromkeys(REGIONS, 1)}])


def _fault(rng, servers):
    ((kind, settings),) = rng.choice(FAULTS).items()
    nodes = rng.choice([servers[:1], rng.sample(servers, 1), rng.sample(servers, 2)])
    return {kind: settings | {"isolate" if kind == "partition" else "nodes": nodes}}


def _raft(rng):
    design = {"cluster": _cluster(rng), "system": {"raft": {"first_leader": "n1"}}}
    changes = [{"system.raft.election_timeout": timeout} for timeout in ("500ms..700ms", "700ms..1s", "1s..2s")]
    return design, changes, rng.sample([OF_SETS, OF_REGISTERS], 2), None


def _dynamo(rng):
    """Without repair its copies lag, and with one copy of a key it has stale reads."""
    design = {"cluster": {"nodes": 3, "latency": SLOW_NETWORK}, "system": {"dynamo": WITHOUT_REPAIR}}
    changes = [{"system.dynamo.r": r, "system.dynamo.w": w} for r, w in ((1, 1), (2, 2), (1, 3))]
    faults = [{"partition": {"isolate": "n2"}, "for": "2s"}, {"wipe": {"nodes": rng.choice([["n1", "n2"], "all"])}}]
    return design, changes, rng.sample([OF_SETS, OF_REGISTERS], 2), rng.choice(faults)


def _standbys(rng):
    """Its primary is deposed, and may have writes that no standby got."""
    services = {"db": {"nodes": 3, "log-shipping": {}}, "monitor": {"monitor": {"session": "1s"}}}
    changes = [{"services.db.log-shipping.confirm": "none", "cluster.fsync": fsync} for fsync in ("1ms", "30ms")]
    changes.append({"services.db.log-shipping.confirm": "majority"})
    fault = {"partition": {"isolate": "db1", "direction": "out"}, "for": "2s"}
    return {"cluster": {"latency": SLOW_NETWORK}, "services": services}, changes, [OF_SETS, OF_SETS], fault


def _lock(_):
    """It refuses requests while it is held."""
    design = {"cluster": {"latency": SLOW_NETWORK}, "services": {"lock": {"nodes": 3, "lock": {}}}}
    changes = [{"cluster.fsync": fsync} for fsync in ("1ms", "10ms", "30ms")]
    return design, changes, [{"calls": {"mix": {"acquire": "100%"}}}] * 2, None


KINDS = (_raft, _dynamo, _standbys, _lock)
LOOPS = (("open", "closed"), ("open",), ("closed",), ("open", "open"), ("closed", "closed"))


def _with_load(rng, workload, name, loop):
    load = {"timeout": rng.choice(["500ms", "1s", "3s"])}
    if loop == "open":  # with few clients, some requests are never sent
        load |= {"rate": rng.choice(["6/s", "30/s", "30/s"]), "clients": rng.choice([3, 150])}
    else:
        load |= {"clients": 3}
    return {"name": name} | {kind: settings | load for kind, settings in workload.items()}


def draw_file(seed):
    """Consecutive seeds take the kinds of systems, and the kinds of loops, in turn."""
    rng = random.Random(f"whole runs {seed}")
    design, changes, workloads, fault = KINDS[seed % len(KINDS)](rng)
    loads = zip(workloads, WORKLOAD_NAMES, LOOPS[seed % len(LOOPS)], strict=False)
    file = {"name": "drawn", "seed": seed, **design, "workload": [_with_load(rng, *load) for load in loads]}
    file |= {"duration": "6s", "warm_up": "1s", "check": [], "final": {}, "max_affected": "all"}
    servers = servers_of(file)
    length = rng.choice([{"for": "300ms"}, {"for": "2s"}, {"for": "2s"}, {}])
    chaos = [{"name": STEP, "at": "2500ms", **length, "allow_empty": True, **(fault or _fault(rng, servers))}]
    if not fault and rng.random() < 0.3:
        chaos.append({"at": "4s", "for": "1s", "allow_empty": True, **_fault(rng, servers)})
    return file | {
        "chaos": chaos,
        "variants": dict(zip(DESIGNS, changes, strict=True)),
        "repeat": rng.choice([1, 2, 3]),
    }
