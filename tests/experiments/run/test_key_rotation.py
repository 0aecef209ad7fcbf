"""Long runs replace the keys of sets and lists: reads stay small, and final reads still show each lost write."""

from collections import defaultdict

import pytest
import yaml
from support.plans.small import plans_of

import splitbrain
from splitbrain.experiments.define.plan.key_rotation import rotation_of
from splitbrain.experiments.measure.metrics import METRICS, Sample
from splitbrain.experiments.measure.recording.final_phase import final_reads, final_servers
from splitbrain.experiments.results.judge.verdicts import verdicts_of
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import run_in_memory

BASE = {
    "name": "rotation",
    "seed": 1,
    "cluster": {"regions": {"us": 2, "eu": 1}, "latency": {"us": {"eu": "40ms"}}},
    "system": "raft",
    "workload": {"set": {"rate": "100/s"}},
    "duration": "1s",
    "final": {"wait": "1s"},
}
SMALL = {"keys": 2, "rotate_after": 10}
STORES = """
from splitbrain.nodes import Service

class OneSet(Service):
    def start(self):
        self.added = []

    async def on_add(self, key, element):
        self.added.append((key, element))

    async def on_read(self, key):
        return tuple(element for _, element in self.added)

class Loses(OneSet):
    async def on_read(self, key):
        lost = self.added[{index}] if len(self.added) > {after} else None
        return tuple(pair[1] for pair in self.added if pair[0] == key and pair != lost)
"""


@pytest.fixture
def plan(tmp_path):
    def plan(**changes):
        document = {key: value for key, value in (BASE | changes).items() if value is not None}
        return plans_of(tmp_path, yaml.safe_dump(document))[0]

    return plan


def own_store(folder, name, *, index=0, after=0):
    (folder / "stores.py").write_text(STORES.format(index=index, after=after))
    return {"cluster": {"nodes": 1}, "system": {"use": f"{folder}/stores.py:{name}"}}


def recorded(plan):
    return run_in_memory(plan, controller_of(plan)).recording


def assert_reads_each_key_everywhere(run):
    written, servers = {one.key for one in run.history if one.function != "read"}, final_servers(run)
    read = {(one.key, servers[one.process]) for _, one in final_reads(run) if one.outcome == "ok"}
    assert len(written) > SMALL["keys"]
    assert read >= {(key, server) for key in written for server in run.topology.servers}
    assert METRICS["writes_lost"].of(Sample(run, ())) == 0


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("workload", ["set", "append"])
def test_the_elements_that_later_reads_return_do_not_grow_with_the_run(plan, workload):
    run = recorded(plan(workload={workload: {"rate": "2000/s", "keys": 4, "clients": 300}}, duration="4s"))
    sizes = [len(one.result or ()) for one in run.history if one.function == "read" and 3e9 < one.invoke_ns < 4e9]
    assert 50 < max(sizes) < 150


@pytest.mark.parametrize("system", ["raft", "dynamo"])
@pytest.mark.parametrize(
    "workload",
    [
        {"set": SMALL | {"rate": "150/s", "client_regions": {"us": "95%", "eu": "5%"}}},
        {"set": SMALL | {"clients": 8}},
        [{"name": "a", "set": SMALL | {"rate": "100/s"}}, {"name": "b", "set": SMALL | {"rate": "30/s"}}],
    ],
    ids=["unequal-pools", "closed-loop", "two-keyspaces"],
)
def test_final_reads_cover_every_key_at_every_server(plan, system, workload):
    chaos = [
        {"at": "500ms", "partition": {"isolate": "eu", "clients": True}},
        {"at": "600ms", "pause": {"nodes": "clients in eu"}},
    ]
    assert_reads_each_key_everywhere(recorded(plan(system=system, workload=workload, chaos=chaos)))


@pytest.mark.ray
def test_final_reads_cover_every_key_on_ray(ray_session, tmp_path):
    changes = {"workload": {"set": SMALL | {"rate": "100/s"}}, "system": "dynamo", "duration": "3s"}
    (tmp_path / "ray.yaml").write_text(yaml.safe_dump(BASE | changes))
    (ran,) = splitbrain.run(tmp_path / "ray.yaml", fabric="ray", store=tmp_path / "runs").runs
    assert_reads_each_key_everywhere(ran.recording())


def test_slow_readers_stay_on_the_key_of_fast_writers(plan):
    writers = {"name": "writers", "set": {"rate": "300/s", "rotate_after": 20, "mix": {"add": "100%"}}}
    readers = {"name": "readers", "keyspace": "writers", "set": {"rate": "30/s", "mix": {"read": "100%"}}}
    run, times_ns = recorded(plan(workload=[writers, readers], final=None)), defaultdict(list)
    for one in run.history:
        times_ns[one.key].append(one.invoke_ns)
    key_by_key = [time_ns for of_key in times_ns.values() for time_ns in of_key]
    assert len(times_ns) > 10
    assert key_by_key == sorted(key_by_key)


def test_retired_keys_get_more_time_for_their_final_reads(plan):
    final = {"wait": "1s", "timeout": "500ms"}
    run = recorded(plan(workload={"set": SMALL | {"clients": 2, "timeout": "200ms"}}, duration="6s", final=final))
    assert_reads_each_key_everywhere(run)
    assert run.end_ns - run.final.reads_from_ns > 1e9


def test_final_reads_end_when_none_succeeds_for_a_timeout(plan):
    workload = {"set": SMALL | {"rate": "200/s", "timeout": "100ms"}}
    leaderless = {"raft": {"election_timeout": "100s..200s"}}
    run = recorded(plan(system=leaderless, workload=workload, final={"wait": "1s", "timeout": "300ms"}))
    assert run.end_ns - run.final.reads_from_ns == 300e6


@pytest.mark.costly
@pytest.mark.parametrize(("index", "after"), [(0, 0), (0, 70), (70, 70)], ids=["early", "retired", "late"])
@pytest.mark.parametrize("has_final", [True, False])
def test_one_lost_write_is_seen(plan, tmp_path, index, after, has_final):
    changes = {"workload": {"set": SMALL | {"rate": "100/s"}}} if has_final else {"final": None}
    run = recorded(plan(**own_store(tmp_path, "Loses", index=index, after=after), **changes, duration="2s"))
    assert [verdict.valid for verdict in verdicts_of(["set", "set-full", "linearizable"], run).values()] == [False] * 3
    assert not has_final or METRICS["writes_lost"].of(Sample(run, ())) == 1


def test_a_class_that_ignores_the_key_passes_a_long_run(plan, tmp_path):
    run = recorded(plan(**own_store(tmp_path, "OneSet"), workload={"set": {"rate": "3000/s", "mix": {"add": "100%"}}}))
    assert len(run.history) > 2_500
    assert verdicts_of(["set"], run)["set"].valid is True


@pytest.mark.parametrize(
    "changes",
    [
        {"final": None},
        {"system": {"dynamo": {"anti_entropy": "none"}}},
        {"workload": {"set": {"rotate_after": "never"}}},
        {
            "workload": [
                {"name": "a", "append": {}},
                {"name": "b", "keyspace": "a", "append": {"rotate_after": "never"}},
            ]
        },
    ],
)
def test_keys_stay(plan, changes):
    assert rotation_of(plan()) is not None
    assert rotation_of(plan(**changes)) is None


def test_a_short_run_is_the_same_as_without_rotation(plan):
    never = plan(workload={"set": {"rate": "100/s", "rotate_after": "never"}})
    assert len({run_in_memory(one, controller_of(one)).digest for one in (plan(), never)}) == 1


def test_the_hot_key_follows_the_rotation(plan):
    chaos = [{"at": "0s", "hot_key": {"share": "100%"}}]
    run = recorded(plan(workload={"set": SMALL | {"rate": "200/s"}}, chaos=chaos, final=None))
    added = [one.key for one in run.history if one.function == "add"]
    assert added[:60] == ["k1"] * 20 + ["k1.1"] * 20 + ["k1.2"] * 20
