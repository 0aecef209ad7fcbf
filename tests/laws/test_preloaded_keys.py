"""Each preloaded key is written once, within the warm-up, and read at the end. SQL over the history is the oracle."""

from random import Random

import pytest
from support.command import splitbrain
from support.debugging import written

from splitbrain.experiments.results.opening import find_runs

pytestmark = pytest.mark.costly

WRITES = "function NOT IN ('read', 'get')"
ONE_COPY = {"like": "cassandra", "n": 1}
STORES = [
    ({"system": "raft"}, ("register", "set", "append")),
    ({"system": {"raft": {"like": "etcd"}}}, ("register",)),
    ({"system": {"multi-raft": {"groups": 2}}}, ("register", "set")),
    ({"system": "dynamo"}, ("register", "set", "siblings")),
    ({"system": {"dynamo": ONE_COPY}}, ("register", "set", "siblings")),
    ({"system": {"dynamo": {"like": "cassandra", "n": 2, "w": "all"}}}, ("register", "siblings")),
    ({"services": {"db": {"nodes": 3, "log-shipping": {}}, "monitor": {"monitor": {}}}}, ("register", "set")),
]


def drawn_file(seed):
    """A file, and the settings of its workload."""
    rng = Random(seed)
    store, workloads = STORES[seed % len(STORES)]
    settings = {"keys": rng.randint(1, 9), "preload": rng.randint(1, 70), "timeout": rng.choice(("300ms", "1s"))}
    settings |= rng.choice(({"rate": "20/s"}, {"rate": "20/s", "clients": 4}, {"rate": "5/s", "key_zipf": 1}))
    settings |= rng.choice(({}, {"routing": "session"}, {"retry": {"attempts": 2, "after": "200ms"}}))
    file = {"name": "old", "seed": seed, "warm_up": "6s", "duration": "10s", **store}
    if "cassandra" in str(store):  # its clients would need a replica of each key in their own region
        file["cluster"] = {"nodes": 3}
    elif "system" in store:
        file["cluster"] = rng.choice(({"nodes": 3}, {"regions": {"us-east-1": 2, "us-east-2": 1}}))
    file["workload"] = {rng.choice(workloads): settings}
    fault = "wipe" if "dynamo" in str(store) else "crash"
    file["chaos"] = [{"at": f"{second}s", "for": "200ms", fault: "random"} for second in (7, 8)]
    if rng.random() < 0.5:  # so that some writes time out
        file["chaos"].append({"at": "0s", "for": "1s", "loss": {"nodes": "clients", "share": "30%"}})
    return file, settings


def assert_laws(folder, file, settings, *options):
    """Run a file. Returns how many preloaded keys no final read has found."""
    said = splitbrain("run", written(folder, file), *options, store=folder)
    [run] = find_runs(folder, "@last")
    assert "clients" not in run.summary.verdicts, said.out
    warm_up_ns, duration_ns = run.plan.warm_up_ns, run.plan.duration_ns

    def rows(query):
        answer = splitbrain("sql", query, "--json", store=folder).document
        return [tuple(row.values()) for row in answer["rows"]]

    old = f"FROM history WHERE substr(key, 2)::INT > {settings['keys']}"
    first, last = settings["keys"] + 1, settings["keys"] + settings["preload"]
    each_once = sorted((f"k{number}", 1) for number in range(first, last + 1))
    acknowledged = f"{WRITES} AND outcome = 'ok' AND return_ns <= {warm_up_ns}"
    assert sorted(rows(f"SELECT key, count(*) {old} AND {acknowledged} GROUP BY key")) == each_once
    assert rows(f"SELECT count(*) {old} AND {WRITES} AND invoke_ns >= {warm_up_ns}") == [(0,)]

    measured = f"intended_ns >= {warm_up_ns} AND intended_ns < {duration_ns}"
    final = f"outcome = 'ok' AND invoke_ns > {duration_ns + run.plan.final.wait_ns}"
    servers = run.plan.parts[0].servers - sum("remove_node" in step for step in file["chaos"])
    assert rows(f"SELECT count(DISTINCT key), count(*) {old} AND {final}") == [
        (settings["preload"], settings["preload"] * servers)
    ]
    assert rows(f"SELECT count(*) FROM history WHERE {measured}") == [(run.summary.metrics["operations"],)]

    is_empty = "coalesce(result::TEXT, 'null') IN ('null', '[]')"
    missing = rows(f"SELECT key {old} AND {final} GROUP BY key HAVING bool_and({is_empty})")
    losses = [harm for harm in run.summary.impact.harms if harm.kind == "lost" and not harm.is_overwritten]
    assert sum(harm.count for harm in losses) >= len(missing)
    if "mix" in settings:  # it has no other writes
        assert sum(harm.count for harm in losses) == len(missing)
    return len(missing)


@pytest.mark.sampled(every=7)
@pytest.mark.parametrize("seed", range(28))
def test_each_key_is_written_once_in_the_warm_up_and_read_at_the_end(tmp_path, seed):
    assert_laws(tmp_path, *drawn_file(seed))


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("seed", range(6))
def test_the_lost_writes_are_the_keys_that_no_final_read_finds(tmp_path, seed):
    rng = Random(seed)
    workload = ("register", "set", "siblings")[seed % 3]
    mix = {"get" if workload == "siblings" else "read": "100%"}
    settings = {"keys": 1, "preload": rng.randint(40, 90), "rate": "20/s", "mix": mix}
    file = {"name": "old", "seed": seed, "warm_up": "1s", "duration": "4s", "cluster": {"nodes": rng.randint(2, 4)}}
    file |= {"system": {"dynamo": ONE_COPY}, "workload": {workload: settings}}
    assert assert_laws(tmp_path, file | {"chaos": [{"at": "2s", "for": "200ms", "wipe": "random"}]}, settings) > 0


def ring(chaos, **dynamo):
    settings = {"keys": 1, "preload": 100, "rate": "5/s", "mix": {"read": "100%"}}
    file = {"name": "old", "warm_up": "1s", "duration": "15s", "cluster": {"nodes": 3}, "chaos": chaos}
    return file | {"system": {"dynamo": ONE_COPY | dynamo}, "workload": {"register": settings}}, settings


def wipe(second, server):
    return {"at": f"{second}s", "for": "200ms", "wipe": server}


def test_a_repair_between_two_wipes_saves_the_keys(tmp_path):
    wipes = [wipe(2, "n1"), wipe(12, "n2")]
    assert assert_laws(tmp_path / "without", *ring(wipes, n=2, w="all")) > 0
    assert assert_laws(tmp_path / "with", *ring([*wipes, {"at": "7s", "repair": "n1"}], n=2, w="all")) == 0


def test_a_join_moves_keys_to_the_new_server(tmp_path):
    assert assert_laws(tmp_path / "without", *ring([wipe(12, "n3")], spares=1)) == 0
    assert assert_laws(tmp_path / "with", *ring([{"at": "2s", "add_node": "n3"}, wipe(12, "n3")], spares=1)) > 0


def test_a_removal_moves_the_keys_of_the_old_server(tmp_path):
    assert assert_laws(tmp_path / "without", *ring([wipe(12, "n3")])) > 0
    assert assert_laws(tmp_path / "with", *ring([{"at": "2s", "remove_node": "n3"}, wipe(12, "n3")])) == 0


@pytest.mark.slow
@pytest.mark.ray
def test_the_same_holds_on_ray(tmp_path):
    file, settings = ring([wipe(6, "n1")])
    file |= {"warm_up": "5s", "duration": "8s", "final": {"wait": "2s"}}
    assert assert_laws(tmp_path, file, settings, "--fabric", "ray") > 0
