"""Several services judged and measured apart: by what each was asked, and by its own servers alone."""

from operator import itemgetter

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

import splitbrain
from splitbrain.actors.history import CallBegan, CallEnded, Invoke, Retried, Return
from splitbrain.actors.service import Service
from splitbrain.actors.service_engine import Worked
from splitbrain.cluster.journal import Entry, NodeStopped
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.expect import MalformedExpectation, parse
from splitbrain.experiments.measure.metrics import measure
from splitbrain.experiments.measure.recording import collected, long_history, many_events, record
from splitbrain.experiments.measure.recording.recording import ServiceInfo
from splitbrain.experiments.measure.recording.services import by_service, calls
from splitbrain.experiments.results.judge.verdicts import verdicts_of

MS = 1_000_000
SHOP = Topology.of({"web": ("us",), "db": ("us", "us")}, clients=[("us", "web"), ("us", "db")])
WEB, DB, SHOPPER, CLERK = 0, 1, 3, 4


def run_of(*told):
    """A run from (time in ms, node, event)."""
    return record(SHOP, 1_000 * MS, 0, [Entry(at_ms * MS, node, event) for at_ms, node, event in told])


def asked(process, function, key, value=None):
    return Invoke(process, "register", function, key, value, 0)


STALE = run_of(  # the clerk's write is answered, and the web server still reads what was there before
    (1, CLERK, asked(1, "write", "x", 7)),
    (2, CLERK, Return(1, "ok")),
    (3, SHOPPER, asked(0, "read", "x")),
    (4, WEB, CallBegan(100, 0, 1, "db", "read", "x", None)),
    (9, WEB, CallEnded(100, "ok", None)),
    (10, SHOPPER, Return(0, "ok", None)),
)


def test_calls_are_operations_of_those_who_ask():
    (call,) = calls(STALE)["db"].operations
    assert (call.workload, call.node, call.function, call.key) == ("web", WEB, "read", "x")
    assert (call.invoke_ns, call.return_ns) == (4 * MS, 9 * MS)
    assert calls(STALE)["web"].operations == []


def test_a_service_sees_what_clients_and_services_asked_of_it():
    views = by_service(STALE)
    assert [one.function for one in views["db"].history] == ["write", "read"]
    assert list(views["db"].topology.servers) == [1, 2]
    assert [one.function for one in views["web"].history] == ["read"]


def test_a_service_is_judged_by_what_its_callers_saw():
    verdicts = verdicts_of(["linearizable of db", "linearizable of web", "linearizable"], STALE)
    assert [verdict.valid for verdict in verdicts.values()] == [False, True, False]


def test_metrics_are_given_by_service():
    measured = measure(STALE)
    assert measured["operations"] == 2
    assert measured["operations[service=db]"] == 2
    assert measured["latency_max_ms[op=read,service=db]"] == 5
    assert measured["latency_max_ms[service=web]"] == 10


def test_metrics_are_given_by_who_asked():
    measured = measure(STALE)
    assert measured["latency_max_ms[workload=web,service=db]"] == 5
    assert measured["operations[workload=register,service=db]"] == 1
    assert not [name for name in measured if name.startswith("operations[workload=register]")], "there is but one"


def test_a_service_has_what_was_open_at_once_and_what_was_asked_again():
    run = run_of(
        (1, WEB, CallBegan(100, 0, 1, "db", "read", "x", None)),
        (2, WEB, CallBegan(101, 0, 1, "db", "read", "y", None)),
        (3, SHOPPER, asked(0, "read", "x")),
        (4, WEB, Retried(100, 2)),
        (5, SHOPPER, Retried(0, 2)),
        (5, SHOPPER, Retried(0, 3)),
        (6, WEB, CallEnded(100, "ok")),
        (7, WEB, CallBegan(100, 0, 1, "web", "read", "x", None)),
        (8, WEB, Retried(100, 2)),
    )
    measured = measure(run)
    assert (measured["in_flight_max[service=db]"], measured["in_flight_max[service=web]"]) == (2, 2)
    assert (measured["retries[service=db]"], measured["retries[service=web]"], measured["retries"]) == (1, 3, 2)
    assert (measured["calls_made[service=web]"], measured["calls_made[service=db]"]) == (3, 0)


def test_a_call_ends_with_the_server_that_made_it():
    """Nobody waits for it any longer, and it counts as unanswered."""
    run = run_of(
        (1, WEB, CallBegan(100, -1, 0, "db", "read", "x", None)),
        (3, WEB, NodeStopped()),
        (900, WEB, CallBegan(200, -1, 0, "db", "read", "x", None)),
        (905, WEB, CallEnded(200, "ok")),
        (999, WEB, NodeStopped()),
    )
    measured, (lost, _) = measure(run), by_service(run)["db"].history
    assert (lost.outcome, lost.error, lost.ended_ns) == ("info", "caller-crashed", 3 * MS)
    assert [measured[f"{name}[service=db]"] for name in ("operations", "failed", "in_flight_max")] == [2, 1, 1]


def test_a_workload_and_a_service_of_one_name_have_figures_of_their_own():
    clerk = [(at_ms, CLERK, Invoke(1, "web", "write", "x", at_ms, 0)) for at_ms in (1, 3)]
    answers = [(at_ms + 1, CLERK, Return(1, "ok")) for at_ms in (1, 3)]
    call = [(5, WEB, CallBegan(100, -1, 0, "db", "read", "x", None)), (6, WEB, CallEnded(100, "ok", 3))]
    run = replace(run_of(*sorted([*clerk, *answers], key=itemgetter(0)), *call), models={"web": "kv"})
    measured = measure(run)
    assert measured["operations[workload=web,service=db]"] == 2
    assert measured["operations[workload=service web,service=db]"] == 1


CALLS = st.lists(
    st.tuples(st.integers(0, 9), st.sampled_from(["ok", "fail", "info", None]), st.booleans()), max_size=60
)


@pytest.mark.costly
@given(CALLS)
@settings(max_examples=12, deadline=None)
def test_many_calls_are_counted_from_a_file_as_few_are_in_memory(calls_made):
    told, at_ms = [], 0
    for number, (took_ms, outcome, of_clerk) in enumerate(calls_made):
        at_ms += 2
        began = CallBegan(100 + number, -1, 0, "db", "read", f"k{number % 3}", (1, ("x", None)))
        told.append((at_ms, *((CLERK, asked(number, "read", "x")) if of_clerk else (WEB, began))))
        if outcome is not None:
            error = {"ok": None, "fail": "refused: no", "info": "timed-out"}[outcome]
            end = Return(number, outcome, 5, error) if of_clerk else CallEnded(100 + number, outcome, 5, error)
            told.append((at_ms + took_ms, CLERK if of_clerk else WEB, end))
    run = run_of(*sorted(told, key=itemgetter(0)))
    held, measured = {name: list(view.history) for name, view in by_service(run).items()}, measure(run)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(long_history, "HELD", 5)
        patch.setattr(collected, "PART", 4)
        assert {name: list(view.history) for name, view in by_service(run).items()} == held
        assert measure(run) == measured


def test_a_record_that_is_too_long_to_hold_is_read_once_for_the_figures_of_all_services(monkeypatch):
    events = [(WEB, CallBegan(100, -1, 0, "db", "read", "x", None)), (WEB, Retried(100, 2))]
    events += [(DB, Worked(100, 1, "read", MS, 2 * MS)), (WEB, CallEnded(100, "ok"))]
    entries = [Entry(at_ms * MS, *events[at_ms % 4]) for at_ms in range(400)]
    reads = []

    def again():
        reads.append(len(reads))
        return entries

    def measured():
        known = {name: ServiceInfo((), Service.events) for name in SHOP.services}
        run = record(SHOP, 1_000 * MS, 0, entries, again=again)
        return measure(replace(run, known_of=known, system_events=Service.events))

    held = measured()
    monkeypatch.setattr(many_events, "MANY", 5)
    monkeypatch.setattr(many_events, "MANY_OF_A_KIND", 2)
    assert (measured(), len(reads)) == (held, 1)
    assert (held["calls_made[service=web]"], held["retries[service=db]"]) == (100, 100)


def test_waiting_for_a_worker_is_told_apart_from_its_work():
    worked = [(1 + one, DB, Worked(0, one, "read", one * MS, 5 * MS)) for one in range(100)]
    measured = measure(run_of(*worked))
    assert (measured["queue_p99_ms[service=db]"], measured["work_p99_ms[service=db]"]) == (98, 5)
    assert measured["queue_p99_ms[service=web]"] is None


def test_what_is_known_of_the_whole_run_alone_has_no_form_by_service():
    assert "messages_sent[service=db]" not in measure(STALE)
    with pytest.raises(MalformedExpectation, match="no label 'service'"):
        parse("messages_sent[service=db] < 5")


def test_one_system_has_no_figures_by_service():
    run = record(Topology(("us",) * 4, 3), MS, 0, [])
    assert by_service(run) == {}
    assert not [name for name in measure(run) if "service" in name]


def test_a_service_without_others_has_figures_and_is_judged_by_its_own_calls_too():
    told = [
        (1, 1, asked(0, "read", "x")),
        (2, 0, CallBegan(100, 0, 1, "kv", "write", "x", 7)),
        (3, 0, CallEnded(100, "ok")),
        (4, 1, Return(0, "ok", 7)),
    ]
    alone = Topology.of({"kv": ("us",)}, clients=[("us", "kv")])
    run = record(alone, 1_000 * MS, 0, [Entry(at_ms * MS, node, event) for at_ms, node, event in told])
    assert measure(run)["operations[service=kv]"] == 2
    assert verdicts_of(["linearizable of kv"], run)["linearizable of kv"].valid is True


@pytest.mark.costly
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_two_groups_may_elect_a_leader_in_the_same_term(tmp_path, seed):
    file = {
        "name": "two",
        "services": {"us": {"nodes": 3, "raft": {}}, "eu": {"nodes": 3, "raft": {}}},
        "workload": [
            {"name": "a", "register": {"clients": 2, "rate": "20/s"}},
            {"name": "b", "service": "eu", "register": {"clients": 2, "rate": "20/s"}},
        ],
        "duration": "3s",
        "chaos": [{"at": "1s", "crash": {"nodes": "leader of eu"}, "for": "1s"}],
        "check": ["election-safety", "raft-safety", "linearizable of us", "linearizable of eu"],
        "seed": seed,
    }
    (run,) = splitbrain.run(file, store=tmp_path).runs
    assert {name: verdict.valid for name, verdict in run.verdicts.items()} == dict.fromkeys(file["check"], True)
