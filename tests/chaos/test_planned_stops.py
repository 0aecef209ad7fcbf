"""Planned stops: a server drains before it is killed, and a rollout waits until it is ready again."""

from itertools import pairwise

import pytest
from support.stores.spied import MS, Spied

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.node import Actor
from splitbrain.cluster.journal import NodeDrained, NodeDraining, NodeReady, NodeStarted, NodeStopped
from splitbrain.experiments.measure.recording import of_kinds
from splitbrain.experiments.results.overview.fault_words import fault_title
from splitbrain.experiments.run.drain_remarks import drain_remarks
from splitbrain.experiments.run.trial import plan_of, try_document
from splitbrain.experiments.tools.search.counterexample.resolve import explicit_document
from splitbrain.experiments.tools.search.counterexample.step_capture import execution_of
from splitbrain.experiments.tools.search.counterexample.step_words import StepWords
from splitbrain.experiments.tools.search.counterexample.story_subject import Subject

OWN = '''
from splitbrain.nodes import Actor, Reply, Request, Service


class Slow(Service):
    async def on_read(self, key):
        await self.sleep(150_000_000)

    async def on_write(self, key, value):
        await self.sleep(150_000_000)


class Batching(Actor):
    """Has no hook, and methods of its own with likely names."""

    def start(self):
        self.open = []
        self.drain()

    def on_request(self, client, request):
        self.open.append((client, Reply(request.command.process, request.command.serial, None, None)))

    def drain(self):
        while self.open:
            self.node.send(*self.open.pop())
        self.node.set_timer("drain", 130_000_000)

    handlers = {Request: on_request}
    timers = {"drain": drain}


class Stuck(Slow):
    def drain_before_stop(self):
        return False


class NeverReady(Slow):
    def is_ready_after_restart(self):
        return False
'''
FAR = {"latency": {"us": {"eu": "40ms"}}}
LOAD = {"register": {"rate": "100/s", "keys": 20, "timeout": "2s"}}
RAFT = {"system": "raft", "cluster": {"nodes": 3}}
SYSTEMS = {
    "raft": {"n": {"nodes": 3, "raft": {"election_timeout": "1s..2s"}}},
    "raft in two regions": {"n": {"regions": {"us": 2, "eu": 3}, "raft": {"forward": True, "reads": "read-index"}}},
    "raft with priorities": {"n": {"nodes": 3, "raft": {"leader_priority": ["n2", "n1"]}}},
    "raft like etcd": {
        "n": {"nodes": 3, "raft": {"forward": True, "parallel_write": True, "check_quorum": "shortest"}}
    },
    "multi-raft": {"n": {"nodes": 4, "multi-raft": {"groups": 6}}},
    "dynamo": {"n": {"nodes": 5, "dynamo": {"n": 3, "quorum": "strict", "conflicts": "lww"}}},
    "dynamo with phi": {"n": {"nodes": 5, "dynamo": {"quorum": "strict", "conflicts": "lww", "detector": "phi"}}},
    "a replicated service": {"n": {"nodes": 3, "registers": {}}},
    "log shipping": {"n": {"nodes": 3, "log-shipping": {"confirm": "majority"}}, "monitor": {"monitor": {}}},
}


@pytest.fixture
def own(tmp_path):
    (tmp_path / "own.py").write_text(OWN)
    return lambda name: {"system": {"use": f"{tmp_path}/own.py:{name}"}, "cluster": {"nodes": 3}, "check": []}


def run_of(*chaos, **keys):
    spied = Spied()
    spied.run({"workload": LOAD, "duration": "2s", "chaos": list(chaos)} | keys)
    return spied.recording


def deploy(at="300ms", **keys):
    return {"at": at, "rolling_restart": {"nodes": "all", "down": "100ms", "pause": "0s"} | keys}


def times_ms(run, kind):
    """(name, time) of each event of a kind after the start."""
    return [(run.topology.name(one.node), one.time_ns / MS) for one in of_kinds(run.events, kind) if one.time_ns]


def stopped(run):
    return [name for name, _ in times_ms(run, NodeStopped)]


def errors(run):
    return [operation.error for operation in run.history if operation.error not in (None, "compare-failed")]


@pytest.mark.costly
@pytest.mark.parametrize("transport", ["datagram", "tcp"])
@pytest.mark.parametrize("system", SYSTEMS)
def test_a_deploy_with_quorums_loses_nothing(system, transport):
    cluster = {"transport": transport} | (FAR if "regions" in system else {})
    workload = LOAD | {"service": "n"}
    run = run_of(deploy("2s", nodes="n"), services=SYSTEMS[system], cluster=cluster, workload=workload, duration="7s")
    assert len({name for name, _ in times_ms(run, NodeReady)}) == len(run.topology.services["n"])
    assert [one for one in run.history if one.invoke_ns > 2000 * MS and one.outcome == "info"] == []
    assert errors(run) == []
    assert list(drain_remarks(run)) == []


@pytest.mark.costly
def test_a_deploy_of_brokers_moves_their_partitions_first():
    services = {"shop": {"sender": {}}, "log": {"nodes": 3, "broker": {"partitions": 3}}, "keeper": {"keeper": {}}}
    services |= {"consumer": {"worker": {"group": {"faster": 50}}}, "inbox": {"inbox": {}}}
    workload = {"messages": {"rate": "50/s", "settle": "500ms"}}
    run = run_of(deploy("1s", nodes="log"), services=services, workload=workload, duration="4s")
    assert [name for name, _ in times_ms(run, NodeReady)] == ["log1", "log2", "log3"]
    assert errors(run) == []
    assert max(one.return_ns - one.invoke_ns for one in run.history if one.invoke_ns > 1000 * MS) < 500 * MS


@pytest.mark.costly
@pytest.mark.parametrize("name", ["Slow", "Batching"])
def test_a_class_without_the_hook_finishes_its_open_requests(own, name):
    drained, killed = (run_of(deploy(stop=stop, pause="200ms"), **own(name)) for stop in ("drain", "kill"))
    assert stopped(drained) == stopped(killed) == ["n1", "n2", "n3"]
    assert errors(drained) == []
    assert "connection-reset" in errors(killed)


@pytest.mark.costly
def test_the_next_server_waits_until_the_last_has_caught_up():
    raft = {"raft": {"batch": 2, "in_flight": 1}}
    keys = {"system": raft, "cluster": {"latency": {"us": {"us": "10ms"}}, "regions": {"us": 3}}}
    spied, committed = Spied(), {}

    def note_commits():
        committed[spied.now_ns // MS] = {node: raft.commit for node, raft in spied.actors("n").items()}

    chaos = [deploy("1s", nodes="not leader", down="1s")]
    spied.run({"workload": LOAD, "duration": "4s", "chaos": chaos} | keys, each_ms=note_commits)
    run = spied.recording
    (name, started_ms), second_ms = times_ms(run, NodeStarted)[0], times_ms(run, NodeDraining)[1][1]
    assert second_ms > started_ms + 200
    assert committed[int(second_ms)][int(name[1]) - 1] >= max(committed[int(started_ms)].values())


def test_servers_go_in_the_order_of_the_list(own):
    run = run_of(deploy(nodes=["n3", "n1..n3"]), **own("Slow"))
    assert stopped(run) == ["n3", "n1", "n2"]
    assert times_ms(run, NodeDraining)


@pytest.mark.costly
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_with_the_leader_last_there_is_one_change_of_leader(seed):
    run = run_of(deploy("1s", nodes=["not leader", "leader"]), **RAFT, seed=seed)
    first, _ = [one.node for one in of_kinds(run.events, RoleChanged) if one.event.role == "leader"]
    assert stopped(run)[2] == run.topology.name(first)


@pytest.mark.costly
def test_a_finding_keeps_the_order_and_the_drain():
    document = {"name": "deploy", "seed": 1, "workload": LOAD, "duration": "2s"} | RAFT
    document["chaos"] = [deploy("1s", nodes=["leader", "not leader"])]
    explicit = explicit_document(document)
    assert sorted(explicit["chaos"][0]["rolling_restart"]["nodes"]) == ["n1", "n2", "n3"]
    assert times_ms(run_of(**explicit), NodeStopped) == times_ms(run_of(**document), NodeStopped)


def test_a_kill_with_a_grace_period_drains_and_stays_down():
    run = run_of({"at": "1s", "kill": {"nodes": "leader", "grace": "1s"}, "for": "700ms"}, **RAFT)
    ((name, stopped_ms),) = times_ms(run, NodeStopped)
    assert 1000 < stopped_ms < 1100
    assert times_ms(run, NodeStarted) == [(name, 1700)]
    assert errors(run) == []


def test_a_story_tells_a_planned_stop_from_a_crash():
    chaos = [deploy(nodes="n1"), {"at": "800ms", "crash": {"nodes": "n1"}}]
    plan = plan_of(
        {"name": "deploy", "workload": {"register": {"rate": "5/s"}}, "duration": "1s", "chaos": chaos} | RAFT
    )
    execution = execution_of(plan, with_states=False)
    words = StepWords(execution, Subject(execution, ()), (), whole=True)
    lines = [words.line(step, "n1") for step in execution.steps if step.kind == "crash"]
    assert [line.split(";")[0] for line in lines] == ["n1 stops after a drain", "n1 crashes"]


@pytest.mark.costly
@pytest.mark.parametrize("seed", [1, 2])
@pytest.mark.parametrize("system", ["raft", "lock"])
@pytest.mark.parametrize("key", ["first_leader", "leader_priority"])
def test_a_leader_hands_over_to_no_server_that_drains_with_it(key, system, seed):
    raft = {key: "us", "election_timeout": "1s..2s"}
    services = {"n": {"regions": {"us": 2, "eu": 3}, system: raft if system == "raft" else {"raft": raft}}}
    maintenance = {"at": "500ms", "kill": {"nodes": "us", "grace": "5s"}}
    mix = {"write" if system == "raft" else "acquire": "100%"}
    workload = {"register" if system == "raft" else "calls": {"rate": "3/s", "mix": mix}}  # so the logs are equal
    run = run_of(maintenance, services=services, cluster=FAR, workload=workload, duration="1200ms", seed=seed)
    leaders = [one.node for one in of_kinds(run.events, RoleChanged) if one.event.role == "leader"]
    assert [run.topology.regions[node] for node in leaders] == ["us", "eu"]
    assert sorted(stopped(run)) == ["n1", "n2"]


@pytest.mark.costly
def test_no_group_is_handed_to_a_server_that_drains_too():
    groups = {"groups": 3, "replicas": 5, "first_leader": "us", "election_timeout": "500ms..1s"}
    services = {"n": {"regions": {"us": 2, "eu": 3}, "multi-raft": groups}}
    maintenance = {"at": "500ms", "kill": {"nodes": "us", "grace": "5s"}}
    run = run_of(maintenance, services=services, cluster=FAR, duration="2s")
    assert sorted(stopped(run)) == ["n1", "n2"]
    assert errors(run) == []
    assert max(one.return_ns - one.invoke_ns for one in run.history if one.outcome == "ok") < 500 * MS


@pytest.mark.parametrize("stop", ["drain", "kill"])
def test_a_title_counts_the_servers_that_a_rollout_reached(own, stop):
    run = run_of(deploy(nodes=["n3", "n2", "n1"], pause="1s", stop=stop), **own("Slow"))
    assert list(drain_remarks(run)) == []
    assert fault_title(run.faults[0], run) == "rolling restart at 2 of 3 servers"


@pytest.mark.parametrize("hook", ["drain_before_stop", "is_ready_after_restart"])
def test_an_async_hook_is_refused(hook):
    async def wait(self):
        return False

    with pytest.raises(TypeError, match=f"Waiting.{hook} can't be async"):
        type("Waiting", (Actor,), {hook: wait})


def test_the_grace_period_ends_a_drain(own):
    run = run_of(deploy(nodes="n2", grace="405ms"), **own("Stuck"))
    assert times_ms(run, NodeStopped) == [("n2", 705)]
    assert not times_ms(run, NodeDrained)
    assert [remark[:14] for remark in drain_remarks(run)] == ["n2 was stopped"]


def test_an_order_that_takes_over_a_drain_reaches_the_server(own):
    stop = {"at": "1ms", "kill": {"nodes": "n1", "grace": "10s"}}
    order = [{"request": "write", "key": "late", "value": 3, "to": "n1"}]
    order += [{"deliver": "call write", "from": "c1", "to": "n1"}, {"timer": "sleep", "node": "n1"}]
    order += [{"deliver": "reply to write", "from": "n1", "to": "c1"}]
    run = run_of(stop, **own("Stuck"), workload={"register": {"rate": "0.01/s"}}, order=order, order_after=20)
    assert times_ms(run, NodeDraining)
    assert [one.outcome for one in run.history if one.key == "late"] == ["ok"]


def test_a_server_that_is_never_ready_halts_the_rollout(own):
    run = run_of(deploy(), **own("NeverReady"))
    assert stopped(run) == ["n1"]
    assert ["n1 restarted" in remark for remark in drain_remarks(run)] == [True]


CONFIGURE = {"nodes": "n1", "setting": "workers", "to": 50, "grace": "600ms"}
CUT_SHORT = {
    "a heal": ([deploy(nodes="n1") | {"for": "200ms"}], [500]),
    "a heal at a poll": ([{"at": "300ms", "kill": {"nodes": "n1", "grace": "5s"}, "for": "10ms"}], [310]),
    "a heal of configure": ([{"at": "300ms", "configure": CONFIGURE, "for": "200ms"}], [500]),
    "a crash": ([deploy(nodes="n1"), {"at": "405ms", "crash": {"nodes": "n1"}, "for": "300ms"}], [705]),
    "the end of the run": ([deploy(nodes="n1")], [2000]),
    "the end of the run in a rollback": ([{"at": "300ms", "configure": CONFIGURE, "for": "1500ms"}], [1100, 2000]),
}


@pytest.mark.costly
@pytest.mark.parametrize("case", CUT_SHORT)
def test_a_server_serves_again_after_a_drain_that_was_cut_short(own, case):
    spied, (chaos, starts_ms) = Spied(), CUT_SHORT[case]
    spied.run({"workload": LOAD, "duration": "2s", "chaos": chaos} | own("Stuck"))
    assert times_ms(spied.recording, NodeStarted) == [("n1", time_ms) for time_ms in starts_ms]
    assert not spied.loop.nodes[0].impairments.refuses_requests


def test_a_draining_server_counts_as_down(own):
    crash = {"at": "500ms", "crash": {"nodes": "n2"}, "max_affected": "minority"}
    run = run_of(deploy(nodes="n1"), crash, **own("Stuck"))
    assert [skipped.fault for skipped in run.skipped] == ["crash"]


def test_a_drain_waits_while_another_server_is_down(own):
    run = run_of({"at": "100ms", "crash": {"nodes": "n3"}, "for": "700ms"}, deploy(nodes="n1..n2"), **own("Slow"))
    begins_ms = [time_ms for _, time_ms in times_ms(run, NodeDraining)]
    assert begins_ms[0] >= 800
    assert all(later - earlier >= 100 for earlier, later in pairwise(begins_ms))


@pytest.mark.costly
@pytest.mark.parametrize("system", ["raft", "multi-raft", "a replicated service", "log shipping"])
def test_drains_among_other_faults_are_safe(system):
    chaos = [
        {
            "at": "500ms",
            "repeat": 5,
            "sequence": [{"rolling_restart": deploy(nodes="n", grace="300ms")["rolling_restart"]}],
        },
        {"every": "900ms", "for": "400ms", "partition": {"isolate": "random of n"}},
        {"at": "0s", "duplicate": {"nodes": "all", "share": "10%"}},
        {"at": "0s", "jitter": {"nodes": "all", "time": "20ms"}},
    ]
    workload = {"service": "n", "register": {"rate": "50/s", "timeout": "500ms"}}
    document = {"name": "drains", "services": SYSTEMS[system], "workload": workload, "chaos": chaos, "duration": "5s"}
    trial = try_document(document | {"check": ["linearizable"]}, 1)
    assert (trial.violated, trial.decided) == (frozenset(), ("linearizable",)), trial.reasons
