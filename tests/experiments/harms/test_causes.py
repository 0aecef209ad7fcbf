"""Each cause and each kind of outage, in a short run whose schedule makes it certain."""

import dataclasses
from collections import Counter

import msgspec
import pytest

import splitbrain
from splitbrain.actors.history import Retried, Unanswered
from splitbrain.actors.load import Saturated
from splitbrain.cluster.journal import Journal
from splitbrain.experiments.measure.metrics.user_table import table_of
from splitbrain.experiments.measure.recording import of_kinds
from splitbrain.experiments.measure.recording.leadership import beliefs
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.recording import HeldEvents
from splitbrain.experiments.measure.users.requests import requests_by_group
from splitbrain.experiments.results.harms.causes.outages import outages_of
from splitbrain.experiments.results.harms.causes.request_causes import causes_of
from splitbrain.experiments.results.harms.cells.cause_words import outage_text
from splitbrain.experiments.results.store.harms import Cause
from splitbrain.experiments.results.upgrade.recording import upgraded_fault
from tests.support.command import splitbrain as command

RAFT = {"raft": {"election_timeout": "500ms..600ms", "first_leader": "n1", "check_quorum": False}}
BALANCED = {"lb": {"balancer": {"to": "app"}}, "app": {"nodes": 2, "api": {"request": "5ms"}}}
CALLS = {"calls": {"rate": "20/s", "mix": {"read": "100%"}, "timeout": "2s"}}
OWN_STORE = """
from splitbrain.actors.node import Actor
from splitbrain.actors.request import Reply, Request


class Echo(Actor):
    def on_request(self, client, request):
        self.node.send(client, Reply(request.command.process, request.command.serial, None, None))

    handlers = {Request: on_request}
"""
OWN_FAULT = """
from splitbrain.faults import Fault, Injected, LinkRule


class Mute(Fault, frozen=True):
    def inject(self, control, resolve, rng):
        return Injected((0,), "n1 is mute", control.lay((LinkRule(sources=(0,), targets=(1, 2, 3), loss=1),)))
"""


def register(**settings):
    return {"register": {"rate": "20/s", "timeout": "2s", **settings}}


def for_3s(**fault):
    return [{"at": "1s", "for": "3s", **fault}]


class Seen:
    def __init__(self, store, **keys):
        system = {} if "services" in keys else {"cluster": {"nodes": 3}, "system": RAFT}
        file = {"name": "causes", **system, "workload": register(), "duration": "6s", "check": [], **keys}
        (self.run,) = splitbrain.run(file, store=store, jobs=1).runs
        self.plan, self.recording = self.run.stored.plan, self.run.recording()

    @property
    def outages(self):
        return outages_of(self.plan, self.recording)

    @property
    def kinds(self):
        return [(outage.kind, outage.service, outage.is_failover) for outage in self.outages]

    def causes(self, slow_ms=400):
        """Of the requests that failed or were slow."""
        table = table_of(self.recording)
        causes = causes_of(self.plan, self.recording, table, table.requests)
        rows = (zip(causes[group], own.waits_ms, strict=True) for group, own in table.requests.items())
        return Counter(cause for own in rows for cause, wait_ms in own if wait_ms > slow_ms)

    def cause(self, slow_ms=400):
        return self.causes(slow_ms).most_common(1)[0][0]


@pytest.fixture
def seen(tmp_path):
    return lambda **keys: Seen(tmp_path, **keys)


def silent(*servers, timeout_ms=2000, **more):
    return Cause(kind="silent_server", servers=servers, timeout_ms=timeout_ms, **more)


def test_the_first_election_is_no_outage(seen):
    assert seen(system={"raft": {"election_timeout": "1s..2s"}}, duration="3s").outages == ()


def test_a_first_election_that_a_fault_prevents_is_an_outage_from_the_fault_on(seen):
    run = seen(system={"raft": {"election_timeout": "1500ms..2s"}}, chaos=for_3s(crash={"nodes": ["n1", "n2"]}))
    (outage,) = run.outages
    assert (outage.spans_ms[0][0], outage.is_failover) == (1000, False)


@pytest.mark.costly
@pytest.mark.parametrize(
    "fault",
    [
        {"crash": {"nodes": "n1"}},
        {"pause": {"nodes": "n1"}},
        {"slow_fsync": {"nodes": "n1", "time": "3s"}},
        {"partition": {"isolate": "n1"}},
        {"half_open": {"nodes": "n1"}},
    ],
    ids=lambda fault: next(iter(fault)),
)
def test_clients_wait_for_a_silent_leader_after_a_new_one_has_taken_over(seen, fault):
    run = seen(chaos=for_3s(**fault))
    assert run.kinds == [("no_leader", "", True)]
    assert 400 < run.outages[0].length_ms < 1300
    assert run.cause() == silent("n1")


def test_clients_wait_for_a_paused_leader_until_it_redirects_them(seen):
    run = seen(workload=register(timeout="10s"), chaos=for_3s(pause={"nodes": "n1"}))
    assert all(operation.outcome == "ok" or operation.server is not None for operation in run.recording.history)
    assert set(run.causes(slow_ms=600)) == {silent("n1", timeout_ms=10_000)}


def test_a_leader_that_steps_down_with_an_error_was_not_silent(seen):
    run = seen(system={"raft": RAFT["raft"] | {"check_quorum": True}}, chaos=for_3s(partition={"isolate": "n1"}))
    table = table_of(run.recording)
    causes = causes_of(run.plan, run.recording, table, table.requests)
    rows = (zip(causes[group], own.answered, strict=True) for group, own in table.requests.items())
    assert {cause.kind for own in rows for cause, answered in own if cause and not answered} == {"no_leader"}


@pytest.mark.costly
@pytest.mark.parametrize(("settings", "kinds"), [({"like": "cassandra"}, []), ({}, ["too_few_replicas"])])
def test_a_stall_that_a_buffer_hides_is_no_outage(seen, settings, kinds):
    run = seen(system={"dynamo": settings}, chaos=for_3s(slow_fsync={"nodes": "all", "time": "3s"}))
    assert [outage.kind for outage in run.outages] == kinds


@pytest.mark.costly
@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("nodes", ["n1", ["n1", "n2"], ["n2", "n3"], "all"])
@pytest.mark.parametrize("election_timeout", ["500ms..600ms", "5s..6s"])
def test_a_stalled_leader_stays_in_each_outage_that_ends_before_the_next_election(seen, nodes, election_timeout):
    raft = {"raft": RAFT["raft"] | {"election_timeout": election_timeout}}
    run = seen(system=raft, chaos=for_3s(slow_fsync={"nodes": nodes, "time": "3s"}))
    leaders = beliefs(run.recording.events, run.recording.end_ns)
    is_stalled = leaders[0].node in run.recording.faults[0].nodes
    replaced_ms = leaders[1].start_ns / 1e6 if leaders[1:] else float("inf")
    stays = [is_stalled and outage.spans_ms[0][1] < replaced_ms for outage in run.outages]
    assert [outage_text(outage).startswith("n1 stays leader for ") for outage in run.outages] == stays
    assert run.cause().stalled_leaders == ("n1",) * stays[0]


def test_a_disk_that_is_only_slow_is_no_outage(seen):
    assert seen(chaos=for_3s(slow_fsync={"nodes": "all", "time": "80ms"})).outages == ()


@pytest.mark.costly
@pytest.mark.parametrize(
    "fault", [{"crash": {"nodes": ["n1", "n2"]}}, {"partition": {"isolate": "n1", "direction": "in"}}]
)
def test_a_gap_that_ends_with_the_heal_of_a_long_fault_is_no_failover(seen, fault):
    run = seen(chaos=for_3s(**fault))
    assert run.kinds == [("no_leader", "", False)]
    assert run.outages[0].length_ms >= 3000
    assert set(run.causes()) == {Cause(kind="no_leader")}


def test_no_other_server_can_answer_while_all_power_is_off(seen):
    run = seen(chaos=[{"at": "1s", "for": "1s", "crash": {"nodes": "all"}}])
    assert run.kinds == [("no_server", "", False), ("no_leader", "", True)]
    assert {cause.kind for cause in run.causes()} == {"no_server", "no_leader"}


def test_a_planned_handover_is_no_outage(seen):
    run = seen(chaos=[{"at": "1s", "transfer": {"to": "n2"}}], duration="2s")
    assert run.run.metrics["leaderless_ms"] > 0
    assert run.outages == ()


def test_a_leader_that_resumes_and_is_deposed_at_once_ends_no_outage(seen):
    raft = {"raft": {"election_timeout": "500ms..600ms", "first_leader": "n1"}}
    assert seen(system=raft, chaos=for_3s(pause={"nodes": ["n1", "n2"]})).kinds == [("no_leader", "", False)]


def test_an_outage_may_last_to_the_end(seen):
    (outage,) = seen(chaos=[{"at": "1s", "crash": {"nodes": ["n2", "n3"]}}], duration="2s").outages
    assert (outage.spans_ms, outage.lasts_to_end) == (((1000, 2000),), True)


def test_a_retry_is_named(seen):
    system = {"dynamo": {"r": 1, "w": 1}}
    workload = register(retry={"attempts": 2, "after": "500ms"})
    run = seen(system=system, workload=workload, chaos=for_3s(crash={"nodes": "n1"}))
    assert set(run.causes()) == {silent("n1", has_retry=True)}


def test_a_server_that_refuses_connections_is_not_silent(seen):
    workload = register(routing={"choose": "spread", "failover": "never"})
    run = seen(system={"dynamo": {"r": 1, "w": 1}}, workload=workload, chaos=for_3s(kill={"nodes": "n1"}))
    assert set(run.causes()) == {None}
    assert {(one.event.server, one.event.is_refused) for one in of_kinds(run.recording.events, Unanswered)} == {
        (0, True)
    }


def test_some_lost_messages_are_no_cut(seen):
    """Two requests are due in the fault's last 100 ms, which is under a twentieth of their wait."""
    run = seen(system="dynamo", chaos=for_3s(loss={"nodes": "all", "share": "10%"}))
    assert run.causes() == {Cause(kind="lost_messages"): 8, None: 2}


@pytest.mark.costly
@pytest.mark.parametrize(
    ("settings", "is_short"),
    [
        ({"quorum": "strict"}, True),
        ({"quorum": "sloppy"}, False),
        ({"quorum": "strict", "r": 1, "w": 1}, False),
    ],
)
def test_some_keys_lack_replicas_if_their_level_needs_them(seen, settings, is_short):
    chaos = for_3s(kill={"nodes": ["n1", "n2"]})
    run = seen(cluster={"nodes": 6}, system={"dynamo": settings}, workload=register(keys=200), chaos=chaos)
    assert list(map(outage_text, run.outages)) == ["too few replicas for some keys for 3 s"] * is_short
    assert (Cause(kind="too_few_replicas") in run.causes()) == is_short


@pytest.mark.costly
def test_a_local_quorum_in_another_region_is_enough(seen):
    cluster = {"regions": {"us-east-1": 2, "us-east-2": 2}}
    store = {"n": {"us-east-1": 2, "us-east-2": 2}, "r": "local-quorum", "quorum": "strict"}
    chaos = for_3s(region_outage={"region": "us-east-1"})
    assert seen(cluster=cluster, system={"dynamo": store | {"w": "local-quorum"}}, chaos=chaos).outages == ()
    assert seen(cluster=cluster, system={"dynamo": store | {"w": "each-quorum"}}, chaos=chaos).outages


@pytest.mark.costly
def test_any_group_of_many_may_lack_a_leader(seen):
    keys = {"cluster": {"nodes": 5}, "system": {"multi-raft": {"split_keys": 10}}, "workload": register(keys=100)}
    assert seen(**keys, duration="3s").outages == ()
    run = seen(**keys, chaos=for_3s(crash={"nodes": ["n1", "n2", "n3"]}))
    assert run.kinds == [("no_leader", "", False)]
    assert run.cause() == Cause(kind="no_leader")


@pytest.mark.costly
@pytest.mark.parametrize(("confirm", "kinds"), [("majority", []), ("all", [("too_few_replicas", "db", False)])])
def test_a_primary_may_need_its_standbys(seen, confirm, kinds):
    services = {"db": {"nodes": 3, "log-shipping": {"confirm": confirm}}, "monitor": {"monitor": {}}}
    assert seen(services=services, chaos=for_3s(crash={"nodes": "db3"})).kinds == kinds


@pytest.mark.costly
@pytest.mark.parametrize("min_in_sync", [2, 3])
def test_a_partition_of_a_log_needs_a_leader_and_its_replicas_in_sync(seen, min_in_sync):
    log = {"nodes": 3, "broker": {"partitions": 3, "min_in_sync": min_in_sync}}
    services = {"shop": {"sender": {}}, "log": log, "keeper": {"keeper": {}}, "inbox": {"inbox": {}}}
    workload = {"messages": {"rate": "10/s", "settle": "1s"}}
    run = seen(services=services, workload=workload, chaos=for_3s(crash={"nodes": "log1"}))
    assert run.kinds == [("no_leader", "log", True), *[("too_few_replicas", "log", False)] * (min_in_sync == 3)]


def test_a_balancer_waits_for_a_dead_server(seen):
    run = seen(services=BALANCED, workload=CALLS, chaos=for_3s(crash={"nodes": "app1"}))
    assert run.outages == ()
    assert set(run.causes()) == {silent("app1", timeout_ms=1000, service="app")}


def test_a_request_needs_the_services_behind_the_one_that_it_calls(seen):
    run = seen(services=BALANCED, workload=CALLS, chaos=for_3s(crash={"nodes": ["app1", "app2"]}))
    assert run.kinds == [("no_server", "app", False)]
    assert run.cause() == Cause(kind="no_server", service="app")


@pytest.mark.costly
def test_another_server_of_a_users_class_must_have_answered(seen, tmp_path):
    (tmp_path / "own.py").write_text(OWN_STORE)
    keys = {"system": {"use": f"{tmp_path}/own.py:Echo"}, "chaos": for_3s(crash={"nodes": "n1"})}
    assert seen(**keys, workload=register(keys=1, routing={"choose": "spread"})).cause() == silent("n1")


@pytest.mark.parametrize("limits", [{"cores": 1}, {"cores": 8, "workers": 1}], ids=["cores", "workers"])
def test_a_service_is_saturated(seen, limits):
    run = seen(services={"api": {"api": {"request": "100ms", **limits}}}, workload=CALLS, duration="2s")
    assert run.cause() == Cause(kind="saturated", servers=("api1",))


def test_a_cpu_is_saturated_only_while_it_is_busy(seen):
    chaos = [{"at": "2s", "for": "1s", "slow_cpu": {"nodes": "n1", "time": "40ms"}}]
    run = seen(chaos=chaos, duration="8s")
    assert run.cause(slow_ms=200) == Cause(kind="saturated", servers=("n1",))
    times_ns = [one.time_ns for one in of_kinds(run.recording.events, Saturated)]
    assert 2e9 < min(times_ns) <= max(times_ns) <= 3.5e9


def test_sql_shows_where_each_unanswered_request_went(seen, tmp_path):
    run = seen(chaos=for_3s(crash={"nodes": "n1"}))
    query = "SELECT count(*) AS n, max(fields->>'server') AS server FROM events WHERE kind = 'Unanswered'"
    timed_out = sum(operation.error == "timed-out" for operation in run.recording.history)
    assert timed_out > 0
    assert command("sql", query, store=tmp_path).out.split() == ["n", "server", str(timed_out), "0"]


def test_a_run_that_recorded_no_unanswered_requests_gets_no_silent_server(seen):
    run = seen(chaos=for_3s(crash={"nodes": "n1"}))
    outages = run.outages
    events = HeldEvents(one for one in run.recording.events if not isinstance(one.event, Unanswered))
    run.recording = msgspec.structs.replace(run.recording, events=events)
    assert set(run.causes()) == {Cause(kind="no_leader"), None}
    assert run.outages == outages


def test_cuts_without_recorded_links_give_the_same_outages(seen):
    run = seen(chaos=for_3s(partition={"isolate": "n1"}))
    outages = run.outages
    faults = [msgspec.structs.replace(fault, links=None, split=None, troubles=()) for fault in run.recording.faults]
    faults = [upgraded_fault(fault, run.recording, []) for fault in faults]
    run.recording = msgspec.structs.replace(run.recording, faults=faults, events=HeldEvents(run.recording.events))
    assert run.outages == outages != ()


def test_the_rows_of_a_long_history_get_the_same_cause(seen):
    run = seen(chaos=for_3s(crash={"nodes": "n1"}))
    history = LongHistory(run.run.stored.path / "history.parquet", len(run.recording.history))
    long = msgspec.structs.replace(run.recording, history=history)
    step_ns = 100_000_000
    requests = requests_by_group(long, step_ns, unsent={}, stale={})
    causes = causes_of(run.plan, long, dataclasses.replace(table_of(run.recording), step_ns=step_ns), requests)
    counts = Counter()
    for group, own in requests.items():
        for cause, size in zip(causes[group], (own.sizes * ~own.answered).tolist(), strict=True):
            counts[cause] += size
    assert counts[silent("n1")] == pytest.approx(run.causes()[silent("n1")], abs=3)


def test_the_events_that_explain_a_run_are_not_in_its_digest():
    def digested(*events):
        journal, copies = Journal(None, host="h", origin_ns=0), []
        journal.copy_to = copies.append
        for event in events:
            journal.write(1, 0, event)
        journal.flush()
        assert [entry.item for entry in journal.entries] == list(events)
        return copies

    retried, unanswered = Retried(0, 2), Unanswered(0, 1, 5, 9, has_retry=True, is_refused=False, is_pinned=False)
    assert digested(retried, unanswered, Saturated(5)) == digested(retried)


def test_an_empty_recording_has_nothing(seen):
    run = seen(duration="1s")
    run.recording = msgspec.structs.replace(run.recording, events=HeldEvents(), history=[], end_ns=0)
    assert (run.outages, run.causes()) == ((), {})


@pytest.mark.costly
@pytest.mark.parametrize(
    ("system", "kind"), [(RAFT, "no_leader"), ({"dynamo": {"quorum": "strict"}}, "too_few_replicas")]
)
def test_users_who_are_cut_off_lack_what_the_others_have(tmp_path, system, kind):
    cluster = {"regions": {"us-east-1": 2, "us-east-2": 1}}
    cause = Seen(tmp_path, cluster=cluster, system=system, chaos=for_3s(region_cut={"region": "us-east-2"})).cause()
    assert (cause.kind, cause.is_cut_off) == (kind, True)


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    "fault",
    [
        {"loss": {"nodes": "n1", "share": "100%"}},
        {"delay": {"nodes": "n1", "time": "20s"}},
        {"bandwidth": {"nodes": "n1", "rate": "1B/s"}},
        {"flapping": {"nodes": "n1", "time": "2s"}},
        {"swizzle_clog": {"nodes": "n1", "time": "2s"}},
    ],
    ids=lambda fault: next(iter(fault)),
)
def test_a_fault_that_silences_the_leader_has_the_failover_and_the_cause_of_a_crash(seen, fault):
    run, crash = seen(chaos=for_3s(**fault)), seen(chaos=for_3s(crash={"nodes": "n1"}))
    assert (run.kinds, run.cause()) == (crash.kinds, crash.cause())


def test_a_users_fault_is_judged_by_its_rules(seen, tmp_path):
    (tmp_path / "mute.py").write_text(OWN_FAULT)
    assert seen(chaos=for_3s(fault=f"{tmp_path}/mute.py:Mute")).kinds == [("no_leader", "", True)]


def test_a_total_loss_without_recorded_rules_gives_the_same_outages(seen):
    run = seen(chaos=for_3s(loss={"nodes": "n1", "share": "100%"}))
    outages = run.outages
    faults = [msgspec.structs.replace(fault, troubles=()) for fault in run.recording.faults]
    faults = [upgraded_fault(fault, run.recording, []) for fault in faults]
    run.recording = msgspec.structs.replace(run.recording, faults=faults, events=HeldEvents(run.recording.events))
    assert run.outages == outages != ()


def test_a_delay_that_clients_wait_out_cuts_no_link(seen):
    run = seen(chaos=for_3s(delay={"nodes": "clients", "time": "1s"}), workload=register(timeout="5s"), duration="8s")
    assert set(run.causes()) == {None}


@pytest.mark.costly
@pytest.mark.parametrize("transport", ["datagram", "tcp"])
def test_lost_messages_are_a_cause_only_if_nothing_resends_them(seen, transport):
    run = seen(cluster={"nodes": 3, "transport": transport}, chaos=for_3s(loss={"nodes": "clients", "share": "30%"}))
    assert (Cause(kind="lost_messages") in run.causes()) == (transport == "datagram")


def test_a_slight_loss_is_not_blamed_for_the_timeouts_of_another_fault(seen):
    chaos = for_3s(loss={"nodes": "all", "share": "1%"}) + for_3s(delay={"nodes": "clients", "time": "300ms"})
    assert Cause(kind="lost_messages") not in seen(chaos=chaos, workload=register(timeout="500ms")).causes()


@pytest.mark.costly
@pytest.mark.parametrize(("shadow_round_s", "settle_s"), [(0, 0), (0, 1), (2, 1)])
def test_a_starting_server_is_not_up_until_it_replies(seen, shadow_round_s, settle_s):
    waits = {"start_delay": "2s", "shadow_round": f"{shadow_round_s}s", "gossip_settle": f"{settle_s}s"}
    run = seen(
        cluster={"nodes": 2},
        system={"dynamo": {"n": 2, "r": 1, "w": 1, "detector": "none", **waits}},
        chaos=[{"at": "1s", "for": "1s", "kill": {"nodes": "n1"}}, {"at": "1s", "for": "7s", "kill": {"nodes": "n2"}}],
        max_affected="all",
        workload=register(timeout="200ms"),
        duration="9s",
    )
    up_ms = 1000 * (4 + shadow_round_s + settle_s)
    answers_ms = (operation.ended_ns / 1e6 for operation in run.recording.history if operation.server == 0)
    assert up_ms <= min(at_ms for at_ms in answers_ms if at_ms > 1100) < up_ms + 500
    assert [(outage.kind, outage.spans_ms) for outage in run.outages] == [("no_server", ((1000, up_ms),))]
    assert run.cause() == Cause(kind="starting", servers=("n1",))


def test_a_start_explains_refusals_while_another_region_works(seen):
    run = seen(
        cluster={"regions": ["us-east-1", "eu-west-1"]},
        system={"dynamo": {"like": "cassandra", "n": 2, "r": 1, "w": 1}},
        chaos=[{"at": "1s", "for": "1s", "crash": {"nodes": "n2"}}],
    )
    assert run.cause() == Cause(kind="starting", servers=("n2",))
