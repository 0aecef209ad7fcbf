"""Scenario tests as a user writes them: single requests, a cut link, and the payments' double charge."""

from contextlib import suppress
from pathlib import Path

import pytest

import splitbrain
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of_mapping
from splitbrain.nodes import Failed, Refused

pytestmark = pytest.mark.costly

PAY = Path(__file__).with_name("payments") / "pay.yaml"
RAFT = {"name": "kv", "cluster": {"nodes": 3}, "system": "raft", "workload": "manual", "duration": "5s"}


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def sim():
    with splitbrain.simulate(PAY, variant="lease") as sim:
        yield sim


def test_an_api_server_that_cannot_reach_the_processor_holds_the_lock_and_charges_nothing(sim):
    sim.cut("api1", "psp")
    sim.request("api1", "pay", "order1")
    sim.run_until(lambda: "order1" in sim.inspect("lock").grants, within="1s")
    assert sim.request("api2", "pay", "order1").wait() == "in progress"
    assert sim.inspect("psp").charges == {}
    assert sim.request("api2", "pay", "order2").wait() == "paid"


def pay_twice(sim, *, paused_awaiting):
    """api1 is paused past its lease while an answer is on its way, and meanwhile the customer pays again at api2."""
    first = sim.request("api1", "pay", "order1")
    sim.run_until(lambda: any((due.sender, due.node) == (paused_awaiting, "api1") for due in sim.pending()))
    pause = sim.pause("api1")
    sim.run_for("600ms")
    assert sim.request("api2", "pay", "order1").wait() == "paid"
    pause.heal()
    with suppress(Failed):
        first.wait()


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize(
    ("variant", "paused_awaiting", "charges"),
    [
        ("lease", "db1", 2),  # it has read "unpaid", and charges when it wakes
        ("fenced", "db1", 1),  # that late charge has a stale token
        ("lease", "psp1", 2),  # it has charged, and not written "paid" yet
        ("fenced", "psp1", 2),  # both charges come in the order of their tokens, so a fence admits both
        ("idempotent", "db1", 1),
        ("idempotent", "psp1", 1),
    ],
)
def test_fencing_stops_a_late_charge_and_only_an_idempotency_key_stops_a_repeated_one(
    variant, paused_awaiting, charges
):
    with splitbrain.simulate(PAY, variant=variant) as sim:
        pay_twice(sim, paused_awaiting=paused_awaiting)
        assert len(sim.inspect("psp").charges["order1"]) == charges
        run = sim.finish()
    valid = {name: verdict.valid for name, verdict in run.verdicts.items()}
    assert valid == {"invariants": charges == 1, "linearizable of lock": True}


def test_a_fence_remembers_its_tokens_after_a_crash():
    with splitbrain.simulate(PAY, variant="fenced", sets={"workload": "{service: psp, manual: {}}"}) as sim:
        sim.request("psp", "charge", "order1", ["a", 7]).wait()
        sim.crash("psp", for_="10ms")
        sim.run_for("20ms")
        sim.request("psp", "charge", "order2", ["c", 1]).wait()
        with pytest.raises(Refused, match="stale-token"):
            sim.request("psp", "charge", "order1", ["b", 6]).wait()
        sim.request("psp", "charge", "order1", ["a", 7]).wait()
        assert sim.inspect("psp").fence.highest == {"order1": 7, "order2": 1}


def test_a_scenario_is_stored_with_its_requests_and_repeats_exactly(sim):
    pay_twice(sim, paused_awaiting="db1")
    last = sim.request("api", "pay", "order2", ("a", [1, None]))
    played = sim.finish()
    assert last.wait() == "paid"
    assert [operation.key for operation in played.recording().history] == ["order1", "order1", "order2"]
    assert splitbrain.run(played).runs[0].stored.summary.digest == played.stored.summary.digest


def test_requests_of_one_moment_each_get_their_own_answer():
    with splitbrain.simulate(RAFT) as sim:
        sim.run_until(lambda: sim.leader)
        for number in range(3):
            sim.request("leader", "write", f"k{number}", number).wait()
        reads = [sim.request(server, "read", f"k{number}") for number, server in enumerate(sim.servers)]
        assert not any(read.done for read in reads)
        assert [read.wait() for read in reversed(reads)] == [2, 1, 0]


def test_many_requests_can_be_open_at_once(sim):
    requests = [sim.request("api1", "pay", f"order{number}") for number in range(30)]
    assert {request.wait() for request in requests} == {"paid"}


def test_requests_go_beside_another_workload_and_leave_its_keys_alone():
    workloads = [{"register": {"rate": "50/s", "keys": 1, "mix": {"read": "100%"}}}, {"manual": {}}]
    with splitbrain.simulate(RAFT | {"workload": workloads, "check": ["linearizable"]}) as sim:
        sim.run_until(lambda: sim.leader)
        sim.request("leader", "write", "k1", 42).wait()
        run = sim.finish()
    assert run.ok
    assert run.recording().history[-1].result == 42


def test_a_file_can_have_requests():
    write = {"at": "3s", "request": {"to": "n1", "function": "write", "key": "x", "value": [1, "b"]}}
    read = {"at": "4s", "request": {"to": "n2", "function": "read", "key": "x"}}
    (run,) = splitbrain.run(RAFT | {"chaos": [write, read], "check": ["linearizable"]}).runs
    assert run.ok
    assert run.recording().history[-1].result == (1, "b")


def test_a_hunt_keeps_the_requests_of_a_file_and_draws_its_faults():
    requests = [
        {"at": f"{at}s", "request": {"to": "n1", "function": "write", "key": "x", "value": at}} for at in (3, 4)
    ]
    swarm = swarm_of_mapping(
        RAFT | {"chaos": [*requests, {"every": "1s", "crash": {"nodes": "random"}, "for": "100ms"}]}
    )
    drawn = [draw_document(swarm, seed)["chaos"] for seed in range(3)]
    assert [[step for step in chaos if "request" in step] for chaos in drawn] == [requests] * 3
    assert any(len(chaos) > len(requests) for chaos in drawn)


def test_a_request_without_an_answer_times_out(sim):
    sim.crash("api1")
    request = sim.request("api1", "pay", "order1")
    with pytest.raises(TimeoutError, match="pay order1 at api1 was not answered within 1s"):
        request.wait(within="1s")
    with pytest.raises(Failed, match="timed-out"):
        request.wait()


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("arguments", "error", "message"),
    [
        (("api1", "pya"), splitbrain.BadRequest, "api1 has no function 'pya'; did you mean"),
        (("api9", "pay"), splitbrain.InvalidFile, "api9"),
        (("api1", "pay", 7), splitbrain.InvalidFile, "7 is not a string"),
        (("api1", "pay", "order1", {"a": 1}), splitbrain.InvalidFile, "a dict can't be sent"),
        (("psp", "charge"), splitbrain.NotInjected, "it needs `workload: {service: psp, manual: {}}`"),
    ],
)
def test_a_wrong_request_says_what_to_change(sim, arguments, error, message):
    with pytest.raises(error) as raised:
        sim.request(*arguments)
    assert message in str(raised.value)
    assert sim.request("api1", "pay", "order1").wait() == "paid"


def test_a_service_of_several_servers_is_no_node(sim):
    with pytest.raises(splitbrain.BadRequest, match="api has 2 servers; name one of api1,api2"):
        sim.inspect("api")


def test_a_condition_that_never_holds_shows_what_it_read_and_what_is_in_the_way(sim):
    sim.cut("api1", "psp")
    sim.request("api1", "pay", "order1")
    with pytest.raises(TimeoutError) as raised:
        sim.run_until(lambda: sim.inspect("psp").charges, within="1s")
    assert str(raised.value).splitlines()[1:] == [
        "  psp1.charges is {}",
        "  in force: partition api1 | psp1",
        "  <request pay order1 at api1: open>",
    ]
