"""`hold`, `drop` and `deliver` act on one message, and the stored run repeats what they did."""

from contextlib import suppress
from itertools import cycle
from random import Random

import pytest
from support import explored
from support.plans.random_plays import results_of

import splitbrain
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.text.bad_request import BadRequest

pytestmark = pytest.mark.costly

NOTES = {
    "name": "notes",
    "cluster": {"regions": {"us-east-1": 1, "eu-west-1": 1}},
    "system": {"use": f"{explored.__file__}:Counts"},
    "workload": "manual",
    "duration": "2s",
}
TCP = {"cluster.transport": "tcp"}
RAFT = {
    "name": "raft",
    "cluster": {"nodes": 3},
    "system": {"raft": {"election_timeout": "60ms..120ms", "heartbeat": "20ms"}},
    "workload": {"register": {"clients": 3, "rate": "100/s", "timeout": "100ms"}},
    "duration": "400ms",
    "chaos": [{"at": "200ms", "crash": {"nodes": "n2"}, "for": "50ms"}],
    "check": ["linearizable"],
}


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def notes_in(sim):
    return {entry.message.number: entry for entry in sim.pending() if entry.name == "Note"}


def send(sim, number):
    """Make n1 send a note to n2. Returns it, once it is in flight."""
    sim.request("n1", "write", "x", number)
    sim.run_until(lambda: number in notes_in(sim) and notes_in(sim)[number].number)
    return notes_in(sim)[number]


def heard(sim):
    sim.run_for("200ms")
    return sim.inspect("n2").heard


def test_each_acts_on_its_message_alone_and_is_recorded():
    with splitbrain.simulate(NOTES | {"record": "messages"}) as sim:
        first, second, third, fourth = (send(sim, number) for number in (1, 2, 3, 4))
        hold = sim.hold(first)
        sim.drop(third)
        early = sim.deliver(fourth)
        assert heard(sim) == (4, 2)
        assert notes_in(sim)[1].time_ns is None
        late = sim.deliver(first)
        assert (sim.inspect("n2").heard, hold.is_active) == ((4, 2, 1), False)
        recording = sim.finish().recording()
    faults = [fault.fault for fault in recording.faults if fault.detail == "Note from n1 to n2"]
    assert faults == ["hold", "drop", "deliver", "deliver"]
    assert {fault.messages for fault in recording.faults if fault.fault != "request"} == {1}
    arrivals_ns = [sent.event.due_ns for sent in recording.messages if sent.event.kind == "Note"]
    assert arrivals_ns == [(late.time_ns,), (second.time_ns,), (), (early.time_ns,)]


def test_a_healed_hold_makes_no_message_early():
    with splitbrain.simulate(NOTES) as sim:
        note = send(sim, 1)
        sim.hold(note).heal()
        assert notes_in(sim) == {1: note}


def test_tcp_keeps_later_messages_behind_a_held_one():
    with splitbrain.simulate(NOTES, sets=TCP) as sim:
        first, second = send(sim, 1), send(sim, 2)
        sim.hold(first)
        send(sim, 3)
        assert heard(sim) == ()
        with pytest.raises(BadRequest, match="behind an earlier Note"):
            sim.deliver(second)
        with pytest.raises(BadRequest, match="would send it again"):
            sim.drop(first)
        sim.deliver(first)
        assert heard(sim) == (1, 2, 3)


@pytest.mark.parametrize(("sets", "expected"), [({}, (2, 1)), (TCP, (2,))])
def test_a_held_message_outlasts_a_restart_unless_it_needs_its_connection(sets, expected):
    with splitbrain.simulate(NOTES, sets=sets) as sim:
        hold = sim.hold(send(sim, 1))
        sim.crash("n2").heal()
        send(sim, 2)
        assert heard(sim) == (2,)
        hold.heal()
        assert heard(sim) == expected


@pytest.mark.parametrize(("fault", "outcome", "expected"), [("pause", "queued", (1,)), ("crash", "dropped", ())])
def test_a_delivery_to_a_node_that_does_not_run(fault, outcome, expected):
    with splitbrain.simulate(NOTES) as sim:
        note = send(sim, 1)
        sim.inject(fault, "n2", for_="10ms")
        assert sim.deliver(note).outcome == outcome
        assert heard(sim) == expected


def test_a_refusal_changes_nothing():
    with splitbrain.simulate(NOTES) as sim:
        sim.pause("n2")
        stale = send(sim, 1)
        sim.run_for("200ms")
        held = send(sim, 2)
        sim.hold(held)
        before = sim.now_ns, sim.pending()
        reasons = {"no longer in flight": stale, "mailbox": notes_in(sim)[1], "held already": held, "not a str": "Note"}
        for reason, entry in reasons.items():
            with pytest.raises(BadRequest, match=reason):
                sim.hold(entry)
        assert (sim.now_ns, sim.pending()) == before


def test_ray_refuses_them():
    step = {"at": "1s", "drop": {"sender": "n1", "to": "n2", "message": "Note"}}
    with pytest.raises(InvalidFile, match="only the simulator"):
        splitbrain.run(NOTES | {"chaos": [step]}, fabric="ray")


@pytest.mark.slow
@pytest.mark.parametrize(
    "sets", [{}, TCP, {"record": "messages"}, TCP | {"record": "messages"}, {"cluster.cpu.message": "1ms"}]
)
def test_the_stored_run_repeats_them(sets):
    rng = Random(str(sets))
    with splitbrain.simulate(RAFT, sets=sets) as sim:
        actions = cycle((sim.deliver, sim.hold, sim.drop))
        while sim.now_ns < 350_000_000:
            sim.step()
            messages = [entry for entry in sim.pending() if entry.kind == "message"]
            if messages and rng.random() < 0.3:
                with suppress(BadRequest):
                    next(actions)(rng.choice(messages))
        played = sim.finish()
    (again,) = splitbrain.run(played).runs
    assert {"hold", "deliver"} <= {step.fault for step in played.stored.plan.chaos}
    assert results_of(again) == results_of(played)
    assert again.recording().messages == played.recording().messages
