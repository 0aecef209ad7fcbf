"""A killed process resets and refuses, and callers go elsewhere. An operation fails only if no handler saw it."""

import re
from itertools import pairwise

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace
from support.fabrics.scenario import Script, client_pool, simulate, small_setup

from splitbrain.actors.client import Client
from splitbrain.actors.errors import is_answered
from splitbrain.actors.history import CallEnded
from splitbrain.actors.message import Event
from splitbrain.actors.node import Actor
from splitbrain.actors.request import Redirect, Reply, Request
from splitbrain.actors.routing import Routing
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.settings import MS, SECOND, Settings
from splitbrain.actors.workload import Retry
from splitbrain.cluster.control import LinkRule
from splitbrain.cluster.fabric import ActorSpec
from splitbrain.cluster.sim.fast_loop import FastLoop
from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.workloads.register import Register
from splitbrain.experiments.run.in_memory import InMemoryRun
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.search.counterexample.step_capture import execution_of
from splitbrain.experiments.tools.search.counterexample.step_words import StepWords
from splitbrain.experiments.tools.search.counterexample.story_subject import Subject

SERVERS, CLIENT = (0, 1, 2), 3
NEAREST = Routing(choose="nearest")
WRITES, READS = {"write": 1.0}, {"read": 1.0}


class Seen(Event, frozen=True):
    value: int | None


class Slow(Actor):
    """Answers after 20 ms."""

    def start(self):
        self.open = []

    def on_request(self, client, request):
        self.node.emit(Seen(request.command.value))
        self.open.append((client, request.command))
        if len(self.open) == 1:
            self.node.set_timer("answer", 20 * MS)

    def on_answer(self):
        for client, command in self.open:
            self.node.send(client, Reply(command.process, command.serial, None, None))
        self.open.clear()

    handlers = {Request: on_request}
    timers = {"answer": on_answer}


class Unsure(Slow):
    """Redirects half of its requests, to any server or to none."""

    def on_request(self, client, request):
        draws, command = self.node.random("redirects"), request.command
        if draws.random() < 0.5:
            super().on_request(client, request)
        else:
            self.node.emit(Seen(command.value))
            self.node.send(client, Redirect(command.process, command.serial, draws.choice([None, *SERVERS])))


def setup_of(kind=Slow, *, routing=NEAREST, mix=WRITES, clients=6, duration_ns=600 * MS, seed=1, **workload):
    register = Register(clients=clients, mix=mix, routing=routing, timeout_ns=300 * MS, **workload)
    pool = client_pool(register, stop_after_ns=duration_ns)
    return small_setup([ActorSpec(kind, Settings())] * 3, [pool], duration_ns=duration_ns, drain_ns=SECOND, seed=seed)


def schedule(*faults):
    """A script from (start in ms, length in ms or None, the name of a primitive, its argument)."""
    heals, lines = {}, []
    for number, (at_ms, for_ms, name, argument) in enumerate(faults):
        lines.append((at_ms * MS, lambda c, n=number, f=name, a=argument: heals.update({n: getattr(c, f)(a)})))
        if for_ms is not None:
            lines.append(((at_ms + for_ms) * MS, lambda _, n=number: heals[n]()))
    return Script(lines)


def history(setup, *faults):
    return simulate(setup, schedule(*faults)).recording.history


def errors(operations, from_ms=0):
    return {one.error for one in operations if one.invoke_ns >= from_ms * MS}


def to_client(**rule):
    return (LinkRule(sources=SERVERS, targets=(CLIENT,), **rule),)


@pytest.mark.parametrize("transport", ["datagram", "tcp"])
def test_open_writes_are_reset_and_later_ones_go_elsewhere(transport):
    operations = history(replace(setup_of(), transport=transport), (100, None, "kill", [0]))
    assert errors(operations) == {None, "connection-reset"}
    assert errors(operations, 100) == {None}
    assert {one.outcome for one in operations} == {"ok", "info"}


@pytest.mark.parametrize("options", [{"mix": READS}, {"retry": Retry(attempts=2, after_ns=250 * MS)}])
def test_a_read_or_a_write_with_a_retry_is_sent_again_at_once(options):
    operations = history(setup_of(**options), (100, None, "kill", [0]))
    assert errors(operations) == {None}
    assert 25 * MS < max(one.return_ns - one.invoke_ns for one in operations) < 50 * MS


def test_if_all_refuse_an_operation_fails_and_its_client_does_not_spin():
    operations = history(setup_of(clients=1), (10, None, "kill", SERVERS))[1:]
    assert {(one.outcome, one.error, one.server) for one in operations} == {("fail", "connection-refused", None)}
    assert not any(map(is_answered, operations))
    assert all(50 * MS < b.invoke_ns - a.invoke_ns < 70 * MS for a, b in pairwise(operations))


@pytest.mark.parametrize("choose", ["nearest", "session"])
def test_without_failover_the_clients_of_a_killed_server_fail(choose):
    operations = history(setup_of(routing=Routing(choose=choose, failover="never")), (100, None, "kill", [0]))
    assert errors(operations, 400) == {None, "connection-refused"}


def test_a_session_keeps_its_server():
    operations = history(setup_of(routing=Routing(choose="session"), mix=READS), (100, None, "kill", [0]))
    servers = {(one.process, one.server) for one in operations if one.server is not None}
    assert len(servers) == len(dict(servers))
    assert errors(operations, 100) == {None}


@pytest.mark.parametrize(
    "faults",
    [
        [(10, None, "crash", SERVERS)],
        [(10, None, "kill", SERVERS), (20, None, "crash", SERVERS)],
        [(10, None, "crash", SERVERS), (20, None, "kill", SERVERS)],
        [(10, None, "kill", SERVERS), (20, None, "lay", to_client(drop=True))],
    ],
)
def test_a_crash_or_a_cut_is_silent(faults):
    assert errors(history(setup_of(), *faults), 25) == {"timed-out"}


def test_a_machine_that_is_back_refuses_again():
    operations = history(setup_of(), (10, None, "kill", SERVERS), (20, 100, "crash", SERVERS))
    assert errors(operations, 120) == {"connection-refused"}


def test_a_delay_holds_a_refusal_back():
    never = setup_of(clients=1, routing=Routing(failover="never"))
    last = history(never, (5, None, "lay", to_client(delay_ns=100 * MS)), (10, None, "kill", SERVERS))[-1]
    assert last.error == "connection-refused"
    assert 150 * MS < last.return_ns - last.invoke_ns < 160 * MS


@pytest.mark.parametrize("loop_kind", [SimLoop, FastLoop])
def test_the_refusal_of_a_duplicated_request_proves_nothing(loop_kind):
    rules = (LinkRule(sources=(CLIENT,), targets=SERVERS, duplicate=1.0),)
    run = simulate(setup_of(), schedule((5, None, "lay", rules), (10, None, "kill", SERVERS)), loop_kind=loop_kind)
    assert errors(run.recording.history, 10) == {"connection-reset"}


def test_a_draining_server_finishes_its_requests_and_gets_no_new_ones():
    run = simulate(setup_of(), schedule((100, None, "refuse_requests", [0])))
    operations = run.recording.history
    assert errors(operations) == {None}
    assert any(one.server == 0 and one.return_ns > 102 * MS for one in operations)
    assert max(entry.time_ns for entry in run.entries if isinstance(entry.item, Seen) and entry.node == 0) < 100 * MS


class TwoRequests(Client):
    """An operation is the same request, twice."""

    def on_reply(self, server, reply):
        slot = self.slot_of(reply.process, reply.serial)
        if slot is not None:
            self.ask(slot, server)


def test_an_operation_whose_second_request_is_refused_has_not_failed():
    setup = setup_of(clients=1)
    setup = replace(setup, actors=(*setup.actors[:3], replace(setup.actors[CLIENT], kind=TwoRequests)))
    assert history(setup, (10, None, "refuse_requests", SERVERS))[0].outcome == "info"


class SecondPhase(Client):
    """Sends the second request of an operation by itself."""

    def on_reply(self, server, reply):
        if (slot := self.slot_of(reply.process, reply.serial)) is not None:
            self.node.send(server, Request(slot.open))


def test_nor_has_it_if_a_users_client_sends_that_request():
    setup = setup_of(clients=1)
    setup = replace(setup, actors=(*setup.actors[:3], replace(setup.actors[CLIENT], kind=SecondPhase)))
    assert history(setup, (10, None, "refuse_requests", SERVERS))[0].outcome == "info"


LINK_FAULTS = st.sampled_from(
    [{"drop": True}, {"loss": 0.3}, {"duplicate": 0.7}, {"delay_ns": 40 * MS}, {"duplicate": 1.0, "delay_ns": 5 * MS}]
)
NODES = st.lists(st.sampled_from(SERVERS), min_size=1, unique=True).map(tuple) | st.just(SERVERS)
LINKS = NODES.flatmap(lambda nodes: st.permutations([nodes, (CLIENT,)]))
RULES = st.builds(lambda ends, rule: (LinkRule(sources=ends[0], targets=ends[1], **rule),), LINKS, LINK_FAULTS)
TIMES = (st.integers(1, 250), st.integers(1, 5) | st.integers(1, 300))
STOPS = st.tuples(*TIMES, st.sampled_from(["kill", "kill", "refuse_requests", "crash", "pause"]), NODES)
SETUPS = st.builds(
    lambda transport, **options: replace(setup_of(duration_ns=300 * MS, **options), transport=transport),
    transport=st.sampled_from(["datagram", "datagram", "tcp"]),
    kind=st.sampled_from([Slow, Unsure]),
    routing=st.builds(
        Routing, choose=st.sampled_from(["auto", "nearest", "session"]), failover=st.sampled_from(["anywhere", "never"])
    ),
    retry=st.sampled_from([Retry(), Retry(attempts=3, after_ns=10 * MS), Retry(attempts=2, after_ns=90 * MS)]),
    retry_pause_ns=st.sampled_from([MS, 50 * MS]),
    seed=st.integers(1, 1000),
)
FAULTS = st.builds(
    lambda *lists: [fault for faults in lists for fault in faults],
    st.lists(STOPS, min_size=1, max_size=6),
    st.lists(st.tuples(*TIMES, st.just("lay"), RULES), max_size=4),
)


@pytest.mark.costly
@given(SETUPS, FAULTS)
def test_no_handler_has_seen_an_operation_that_failed(setup, faults):
    run = simulate(setup, schedule(*faults))
    seen = {entry.item.value for entry in run.entries if isinstance(entry.item, Seen)}
    assert not seen & {one.value for one in run.recording.history if one.outcome == "fail"}
    assert all(one.ended_ns - one.invoke_ns <= 300 * MS for one in run.recording.history)


@pytest.mark.costly
@given(SETUPS, FAULTS)
def test_all_loops_refuse_alike(setup, faults):
    runs = [simulate(setup, schedule(*faults), loop_kind=kind, with_digest=True) for kind in (SimLoop, FastLoop)]
    assert runs[0].digest == runs[1].digest


class Front(Service):
    async def on_write(self, key, value):
        await self.call("back", "write", key, value)


class Back(Service):
    async def on_write(self, key, value):
        self.node.emit(Seen(value))
        await self.sleep(20 * MS)


def calls(*faults, routing=NEAREST):
    """How the calls of the server 3 to the servers 0 to 2 end: (time in ms, error)."""
    setup, settings = setup_of(), ServiceSettings(timeout_ns=100 * MS, routing=routing)
    topology = Topology.of({"back": ("us-east-1",) * 3, "front": ("us-east-1",)}, [("us-east-1", "front")])
    actors = (*[ActorSpec(Back, settings)] * 3, ActorSpec(Front, settings), setup.actors[CLIENT])
    run = simulate(replace(setup, topology=topology, actors=actors), schedule(*faults))
    return [(entry.time_ns // MS, entry.item.error) for entry in run.entries if isinstance(entry.item, CallEnded)]


@pytest.mark.parametrize(("fault", "error"), [("kill", "connection-reset"), ("crash", "timed-out")])
def test_a_service_leaves_a_server_for_good(fault, error):
    ends = calls((100, None, fault, [0, 1]))
    assert {why for _, why in ends} == {None, error}
    assert {why for at_ms, why in ends if at_ms > 450} == {None}


def test_a_call_that_all_refuse_has_failed():
    assert {why for at_ms, why in calls((100, None, "kill", SERVERS)) if at_ms > 200} == {"connection-refused"}


def test_a_service_without_a_routing_ignores_refusals():
    assert {why for _, why in calls((100, None, "kill", SERVERS), routing=None)} == {None, "timed-out"}


def all_killed(system, **settings):
    kill = {"at": "500ms", "kill": {"nodes": "all", **settings}, "max_affected": "all"}
    workload = {"register": {"rate": "20/s", "timeout": "200ms"}}
    document = {"name": "kill", "system": system, "cluster": {"nodes": 3}, "workload": workload, "chaos": [kill]}
    return plan_of(document | {"duration": "1500ms"})


@pytest.mark.parametrize(("refuses", "error"), [(True, "connection-refused"), (False, "timed-out")])
@pytest.mark.parametrize("system", ["raft", "dynamo"])
def test_a_kill_is_silent_unless_it_refuses(system, refuses, error):
    run = InMemoryRun(all_killed(system, refuses=refuses))
    run.run()
    assert {one.error for one in run.recording().history if 600 * MS < one.invoke_ns < SECOND} == {error}


def test_a_story_has_words_for_refusals_and_resets():
    execution = execution_of(all_killed("raft"), with_states=False)
    words = StepWords(execution, Subject(execution, ()), (), whole=True)
    lines = "\n".join(words.line(step, "c1") for step in execution.steps if step.node == CLIENT)
    assert "n1 -> c1: the connection is reset" in lines
    assert re.search(r"n2 -> c1: the connection for read\b.* is refused", lines)
