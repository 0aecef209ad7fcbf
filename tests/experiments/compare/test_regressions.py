"""With three seeds a side, the same or not, a plain regression fails the gate and an unchanged file seldom does."""

from dataclasses import replace
from random import Random

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.stores.changed_cells import changed_cells
from support.stores.made_up_users import S, compared, table

import splitbrain
from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.compare.users.user_changes import Certainty
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.pipeline.comparisons import shown_tables

pytestmark = pytest.mark.costly

STORES = """\
from splitbrain.nodes import Refused, Service

class Store(Service):
    def on_read(self, key):
        return None

    def on_write(self, key, value):
        pass

class Picky(Store):
    writes = 0

    def on_write(self, key, value):
        self.writes += 1
        if self.writes % 3 == 0:
            raise Refused("bad token")
"""
CLIENTS = {"workload": {"register": {"rate": "20/s", "timeout": "500ms", "mix": {"read": "50%", "write": "50%"}}}}


def queue(work="1ms"):
    services = {
        "shop": {"sender": {}},
        "log": {"nodes": 3, "broker": {"partitions": 3, "timeout": "500ms"}},
        "keeper": {"keeper": {}},
        "consumer": {"nodes": 2, "worker": {"work": work, "group": {"faster": 100}}},
        "inbox": {"inbox": {}},
    }
    return {"services": services, "workload": {"messages": {"rate": "20/s", "settle": "1s"}}, "duration": "7s"}


def raft(election="150ms..300ms"):
    return {"cluster": {"nodes": 3}, "system": {"raft": {"election_timeout": election}}, **CLIENTS}


@pytest.fixture
def run(tmp_path):
    def stored_runs(file, seeds=3):
        whole = {"name": "gate", "duration": "15s", "warm_up": "1s", "repeat": seeds, **file}
        return [done.stored for done in splitbrain.run(whole, store=tmp_path / "runs", jobs=1).runs]

    return stored_runs


def compare(old, new):
    return compare_sides([Runs("old", old), Runs("new", new)], with_shift=False)


def losses(old, new):
    """Those with the same seeds. Other seeds must fail the gate too, and swapped sides have them as gains."""
    assert gate_of(compare(old[3:], new), "worse").outcome == "failed"
    (there,), (back,) = verdicts_of(compare(old[:3], new)), verdicts_of(compare(new, old[:3]))
    assert {loss.name for loss in there.losses} == {gain.name for gain in back.gains}
    return {loss.name: loss for loss in there.losses}


def test_a_minority_of_refusals_is_surely_worse(run, tmp_path):
    (source := tmp_path / "stores.py").write_text(STORES)
    old, new = ({"services": {"db": {"use": f"{source}:{name}"}}, **CLIENTS} for name in ("Store", "Picky"))
    refused = losses(run(old, 6), run(new))["refused_share"]
    assert refused.values == pytest.approx((0, 1 / 3), abs=0.01)
    assert refused.certainty is Certainty.SURE


def test_the_usual_numbers_name_refusals_and_no_elections_without_leaders(run, tmp_path):
    (source := tmp_path / "stores.py").write_text(STORES)
    old, new = (run({"services": {"db": {"use": f"{source}:{name}"}}, **CLIENTS}, 1) for name in ("Store", "Picky"))
    ((_, shown),) = shown_tables(compare(old, new))
    assert {row.title for row in shown.more} & {"availability", "availability, with refusals", "elections"} == {
        "availability, with refusals"
    }


@pytest.mark.slow
def test_a_loss_that_only_the_servers_prove_is_worse(run):
    def database(confirm):
        services = {
            "db": {"regions": {"us": 2, "eu": 1}, "log-shipping": {"first_leader": "db1", "confirm": confirm}},
            "monitor": {"regions": {"eu": 1}, "monitor": {"session": "1s"}},
        }
        return {
            "cluster": {"latency": {"us": {"eu": "100ms"}}},
            "services": services,
            "workload": {"register": {"rate": "40/s", "timeout": "1s"}},
            "final": {},
            "chaos": [{"at": "3s", "for": "5s", "region_cut": {"region": "us"}}],
        }

    old, new = run(database("majority"), 6), run(database("none"))
    assert not any(stored.summary.metrics["writes_missing"] for stored in new), "later writes hide the lost ones"
    assert losses(old, new)["writes_lost"].quote.clause.startswith("loses")


def test_a_start_that_outlasts_the_warm_up_is_worse(run):
    assert "answered_share" in losses(run(raft(), 6), run(raft("4s..5s")))


@pytest.mark.slow
def test_slow_deliveries_are_worse(run):
    assert losses(run(queue(), 6), run(queue("50ms")))["wait_p50_ms"].users == "deliveries"


@pytest.mark.slow
def test_an_unchanged_queue_under_random_faults_seldom_fails(run):
    kill = {"at": "2s", "for": "500ms..3s", "kill": {"nodes": "consumer"}, "max_affected": "all"}
    pool, luck = run(queue() | {"chaos": [kill]}, 12), Random(0)
    drawn = (luck.sample(pool, 6) for _ in range(200))
    assert sum(gate_of(compare(runs[:3], runs[3:]), "worse").outcome == "failed" for runs in drawn) <= 10


def test_a_check_of_one_side_leaves_the_gate_undecided(run):
    checked, unchecked = run(raft() | {"check": ["linearizable"]}), run(raft())
    for sides in ((checked, unchecked), (unchecked, checked)):
        gate = gate_of(compare(*sides), "worse")
        assert (gate.outcome, gate.reason.count("linearizable")) == ("undecided", 1)


@settings(max_examples=15)
@given(st.integers(0, 7), st.integers(8, 20))
def test_a_run_is_too_short_exactly_if_it_misses_some_of_the_fault(begin_s, end_s):
    whole = [table(0, hits=0)]  # with a fault from 5 to 10 s
    short = [replace(whole[0], span=Span(begin_s * S, end_s * S))]
    assert bool(compared(whole, short).gaps) == bool(compared(short, whole).gaps) == (begin_s > 5 or end_s < 10)


@pytest.mark.parametrize(("delay_ns", "is_late"), [(S // 2, False), (2 * S, True)])
def test_always_being_slow_does_not_make_an_answer_timely(delay_ns, is_late):
    fast = table(0, hits=0)
    delayed = {group: rows._replace(ended_ns=rows.ended_ns + delay_ns) for group, rows in fast.requests.items()}
    cells = changed_cells(compared([fast], [replace(fast, requests=delayed)]))
    assert any(cell.measure == "served_share" and cell.b == 0 for cell in cells) == is_late
