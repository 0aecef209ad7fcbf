"""Draws experiment files of every built-in system, with their load and their faults."""

import random
from functools import cache, partial

import yaml
from support.command import ROOT

from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.run.trial import plan_of

REGIONS = ("us-east-1", "eu-west-1", "ap-southeast-1")
SLOW_NETWORK = {"lan": {"lan": "20ms"}}
WORKLOAD_NAMES = ("alpha", "beta")
NEW_PHASE_S = 8
HARMLESS = "harmless"  # the name of a step
MOST_CLIENTS = 6  # of a closed loop
LOAD_KEYS = ("rate", "clients", "phases", "timeout", "retry")
EXPERIMENTS = (  # built-in ones, for their services and the kinds of their workloads
    *("hunt-broker", "hunt-event-store", "hunt-events", "hunt-gossip", "hunt-bully", "hunt-multi-raft"),
    *("hunt-regions", "hunt-saga", "hunt-standbys", "hunt-transactions", "hunt-two-phase-commit", "clock-leases"),
    *("clock-skew", "hedged-requests", "hot-partition", "flash-sale", "latency-spike", "million-rps"),
    *("rate-limiting", "replicated-types", "write-overload"),
)
FAULTS = (
    *({kind: {}} for kind in ("crash", "crash", "kill", "pause", "pause", "half_open")),
    *({"delay": {"time": time}} for time in ("20ms", "80ms", "300ms")),
    *({"loss": {"share": share}} for share in ("5%", "30%")),
    {"slow_fsync": {"time": "60ms"}},
    {"slow_cpu": {"time": "10ms"}},
    {"flapping": {"time": "1500ms"}},
    {"restart_loop": {"down": "1s", "up": "2s"}},
    *({"partition": {}},) * 3,
)
LASTING_HARMS = (
    {"delay": {"time": "150ms"}},
    {"slow_fsync": {"time": "300ms"}},
    {"loss": {"share": "20%"}},
    {"slow_cpu": {"time": "20ms"}},
)


def _cluster(rng):
    if rng.random() < 0.4:
        return {"nodes": rng.choice([3, 5])}
    return {"regions": dict.fromkeys(REGIONS, rng.choice([1, 1, 2]))}


def _raft(rng):
    settings = {"first_leader": "n1", "reads": rng.choice(["lease", "read-index"]), "pre_vote": rng.random() < 0.5}
    workloads = [{"register": {"keys": 5, "read_at": rng.choice(["leader", "near"])}}, {"append": {}}]
    return {"cluster": _cluster(rng), "system": {"raft": settings}, "workload": workloads[: rng.choice([1, 1, 2])]}


def _dynamo(rng):
    quorums = {"r": rng.choice([1, 2]), "w": rng.choice([1, 2, 3])}
    workload = {"register": {"keys": rng.choice([5, 50]), "mix": {"read": "70%", "write": "30%"}}}
    return {"cluster": _cluster(rng), "system": {"dynamo": quorums}, "workload": workload}


def _busy_api(rng):
    settings = {"request": rng.choice(["10ms", "20ms"]), "cores": 1, "workers": 4, "queue": rng.choice([4, 200])}
    return {"services": {"shop": {"nodes": 2, "api": settings}}, "workload": {"calls": {"mix": {"read": "100%"}}}}


def _lock(_):
    return {"services": {"lock": {"nodes": 3, "lock": {}}}, "workload": {"calls": {"mix": {"acquire": "100%"}}}}


def _log_client(_):
    services = {"client": {"log-client": {}}, "log": {"nodes": 3, "broker": {}}, "keeper": {"keeper": {}}}
    return {"services": services, "workload": {"kafka": {}}}


def _large_raft(rng):
    """Its first election may outlast the warm-up and the clients' timeout."""
    system = {"raft": {"election_timeout": rng.choice(["1s..2s", "2500ms..3s"])}}
    return {"cluster": {"nodes": rng.choice([7, 15])}, "system": system, "workload": {"register": {"keys": 5}}}


def _large_dynamo(rng):
    design = _dynamo(rng) | {"cluster": {"nodes": rng.choice([12, 30, 100])}}
    design["system"]["dynamo"] |= {"anti_entropy": "none", "quorum": rng.choice(["strict", "sloppy"])}
    return design


def _limited_api(rng):
    """Without a fault it refuses no requests, a few, or most."""
    limit = {"rate": rng.choice(["10/s", "35/s", "500/s"])}
    api = {"nodes": rng.choice([3, 50, 99]), "api": {"limit": "central", "without_limiter": "closed", **limit}}
    workload = {"service": "api", "register": {"mix": {"read": "100%"}}}
    return {"services": {"limiter": {"limiter": limit}, "api": api}, "workload": workload}


def _standbys(rng):
    db = {"nodes": rng.choice([2, 3]), "log-shipping": {"confirm": rng.choice(["none", "none", "majority"])}}
    workload = rng.choice([{"set": {}}, {"set": {}}, {"register": {"keys": 200}}])
    return {"services": {"db": db, "monitor": {"monitor": {"session": "1s"}}}, "workload": workload}


def _dynamo_without_repair(rng):
    design = _dynamo(rng)
    design["system"]["dynamo"] |= {"w": 1, "conflicts": "lww", "hinted_handoff": False, "anti_entropy": "none"}
    return design


@cache
def _built_in_text(name):
    file = yaml.safe_load((ROOT / "experiments" / "catalog" / f"{name}.yaml").read_text())
    return yaml.safe_dump(
        {key: file[key] for key in ("cluster", "system", "services", "workload") if key in file}, sort_keys=False
    )


def _built_in(name, _):
    return yaml.safe_load(_built_in_text(name))


WITHOUT_CAPACITY = (_raft, _dynamo)
DESIGNS = (*WITHOUT_CAPACITY * 4, _log_client, _dynamo, _busy_api, _lock)
DESIGNS += tuple(partial(_built_in, name) for name in EXPERIMENTS)
LOSSY = (_standbys, _dynamo_without_repair)
FURTHER_DESIGNS = (_limited_api, _large_raft, _large_dynamo, _lock, *LOSSY, _busy_api)


def _load(rng, *, is_open):
    timeout_ms = rng.choice([500, 1_000, 2_000, 2_000, 10_000])
    load = {"timeout": f"{timeout_ms}ms"}
    if rng.random() < 0.3:
        load["retry"] = {"attempts": 3, "after": f"{timeout_ms // 4}ms"}
    if not is_open:
        return load | {"clients": rng.choice([3, MOST_CLIENTS])}
    rate = rng.choice([6, 20, 40, 40, 80])
    if rng.random() < 0.15:
        phases = [
            {"for": f"{NEW_PHASE_S}s", "rate": f"{rate}/s"},
            {"for": "1s", "rate": f"{rate * rng.choice([0.5, 3]):g}/s"},
        ]
        return load | {"phases": phases, "clients": 300}
    return load | {"rate": f"{rate}/s", "clients": rng.choice([12, 300, 300])}


def _with_load(rng, workload, name, *, is_open):
    own = {key: value for key, value in workload.items() if key == "service"}
    ((kind, settings),) = ((key, value) for key, value in workload.items() if key not in ("service", "name"))
    kept = {key: value for key, value in settings.items() if key not in LOAD_KEYS}
    return own | {"name": name, kind: kept | _load(rng, is_open=is_open)}


def _step(rng, servers, at_s, length_s):
    ((kind, settings),) = rng.choice(FAULTS).items()
    nodes = rng.choice([servers[:1], rng.sample(servers, 1), rng.sample(servers, min(2, len(servers)))])
    target = {"isolate" if kind == "partition" else "nodes": nodes}
    length = {"for": f"{length_s}s"} if length_s else {}
    return {"at": f"{at_s}s", **length, "allow_empty": True, kind: settings | target}


def draw_file(seed, designs=DESIGNS, *, is_open=False):
    """A file with one to three steps of `chaos`. Consecutive seeds take the designs in turn."""
    rng = random.Random(seed)
    design = designs[seed % len(designs)](rng)
    workloads = design["workload"] if isinstance(design["workload"], list) else [design["workload"]]
    is_open |= rng.random() < 0.7 or ("regions" in repr(design) and "raft" not in design.get("system", ()))
    if not is_open and "regions" not in design.get("cluster", ()):  # or else a closed loop sends too much
        design["cluster"] = design.get("cluster", {}) | {"latency": SLOW_NETWORK}
    loaded = [
        _with_load(rng, workload, name, is_open=is_open or (name != WORKLOAD_NAMES[0] and rng.random() < 0.5))
        for workload, name in zip(workloads, WORKLOAD_NAMES, strict=False)
    ]
    file = {"name": "drawn", "seed": seed, **design, "workload": loaded, "duration": "16s", "check": []}
    file |= {"warm_up": rng.choice(["0s", "1s", "1s"]), **rng.choice([{}, {}, {"final": {}}])}
    topology = topology_of(plan_of(file))
    servers = list(map(topology.name, topology.servers))
    times_s = rng.choice([[(5, 6)], [(5, 6)], [(4, 3)], [(6, None)], [(4, 2), (10, 3)], [(4, 6), (7, 1), (12, 1)]])
    return file | {"chaos": [_step(rng, servers, *times) for times in times_s]}


def with_scenarios(file):
    """The same schedule as a scenario, beside a calm one."""
    return {key: value for key, value in file.items() if key != "chaos"} | {
        "scenarios": {"calm": [], "faults": file["chaos"]}
    }


def draw_faulty_file(seed):
    """One file in three has scenarios."""
    file = draw_file(seed)
    if "dynamo" in file.get("system", ()) and seed % 3 == 0:  # so that writes are lost
        wipe = {
            "at": "15s",
            "for": "100ms",
            "allow_empty": True,
            "wipe": {"nodes": "all" if seed % 2 else ["n1", "n2"]},
        }
        file |= {"chaos": [*file["chaos"], wipe], "final": {}}
    return with_scenarios(file) if random.Random(-seed).random() < 1 / 3 else file


def draw_further_file(seed):
    """Up to 100 servers, refusals, and steps that come at the very start or right after each other."""
    rng, file = random.Random(f"further {seed}"), draw_file(seed, FURTHER_DESIGNS)
    if rng.random() < 0.5:
        first_s = rng.choice([0, 0.5, 3, 3])
        for index, step in enumerate(file["chaos"]):
            step |= {"at": f"{first_s + 3 * index}s", "for": rng.choice(["3s", "2900ms"])}
    if rng.random() < 0.3:
        del file["warm_up"]
    return with_scenarios(file) if rng.random() < 1 / 3 else file


def draw_incident_file(seed):
    """Two to four steps that overlap, last to the end or begin together, and a later one that can't hurt.

    The load is steady, and in about half of the files it is a closed loop.
    """
    rng = random.Random(f"incident {seed}")
    file = draw_file(seed, (*WITHOUT_CAPACITY * 2, _busy_api, _standbys, partial(_built_in, "hunt-multi-raft")))
    is_open = rng.random() < 0.5 or ("regions" in repr(file) and "raft" not in file.get("system", ()))
    if not is_open and "regions" not in file.get("cluster", ()):
        file["cluster"] = file.get("cluster", {}) | {"latency": SLOW_NETWORK}
    file["workload"] = [_with_load(rng, workload, workload["name"], is_open=is_open) for workload in file["workload"]]
    _remove_phases(file)
    topology = topology_of(plan_of(file))
    servers = list(map(topology.name, topology.servers))
    times_s = sorted(rng.choices([5, 8, 11, 14, 17], k=rng.choice([2, 3, 4])))
    steps = [_step(rng, servers, at_s, rng.choice([2, 3, 7, 10, None])) for at_s in times_s]
    harmless = {"name": HARMLESS, "at": f"{rng.choice(times_s) + 2.5}s", "delay": {"nodes": servers[:1], "time": "1us"}}
    harmless |= rng.choice([{}, {"for": "2s"}])
    return file | {"duration": "26s", "max_affected": "all", "chaos": [*steps, harmless]}


def draw_worsening_file(seed):
    """The first server is slow or loses messages, and a second step comes meanwhile, or just as that is healed."""
    rng, file = random.Random(f"worsening {seed}"), draw_incident_file(seed)
    topology = topology_of(plan_of(file))
    servers = list(map(topology.name, topology.servers))
    ((kind, settings),) = rng.choice(LASTING_HARMS).items()
    first = {"at": "4s", "for": rng.choice(["5s", "11s", "11s"]), kind: settings | {"nodes": servers[:1]}}
    return file | {"duration": "16s", "chaos": [first, _step(rng, servers, 9, rng.choice([4, None]))]}


def draw_lossy_file(seed):
    """A store that may lose writes, under a fault that does so or only seems to. It has no final reads."""
    rng, file = random.Random(f"lossy {seed}"), draw_file(seed, LOSSY, is_open=True)
    first, second = ("db1", "db2") if "services" in file else ("n1", "n2")
    faults = (
        *({"partition": {"isolate": first, "direction": "out"}},) * 2,
        {"slow_fsync": {"nodes": first, "time": "4s"}},
        {"kill": {"nodes": first}},
        {"wipe": {"nodes": [first, second]}, "max_affected": "all"},
        {"clock_jump": {"nodes": first, "by": "10s"}},
    )
    step = {"at": "3s", **rng.choice([{"for": "3s"}, {"for": "3s"}, {}]), **rng.choice(faults)}
    file.pop("final", None)
    return file | {"duration": "8s", "chaos": [step]}


def _remove_phases(file):
    for workload in file["workload"]:
        for settings in workload.values():
            if isinstance(settings, dict) and "phases" in settings:
                settings["rate"] = settings.pop("phases")[0]["rate"]


def draw_harmless_file(seed):
    """Its only fault delays the messages of one server by a microsecond. Its load is steady."""
    file = draw_file(seed)
    _remove_phases(file)
    ((kind, hit),) = ((key, value) for key, value in file["chaos"][0].items() if isinstance(value, dict))
    nodes = hit["isolate" if kind == "partition" else "nodes"]
    return file | {"chaos": [{"at": file["chaos"][0]["at"], "for": "6s", "delay": {"nodes": nodes, "time": "1us"}}]}
