"""The screen, the verdict and the gate of real runs agree."""

import re
from io import StringIO

import numpy as np
import pytest
from rich.console import Console
from support.stores.changed_cells import changed_cells

import splitbrain
from splitbrain.experiments.compare import Runs, by_point, compare_sides
from splitbrain.experiments.compare.answer.doubts import FEW_REQUESTS
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.compare.answer.verdict import result, verdict_sentences
from splitbrain.experiments.compare.users.stored_tables import table_in_evidence
from splitbrain.experiments.pipeline.comparisons import markdown, print_comparison, shown_tables
from splitbrain.experiments.results.store.users import load_table
from splitbrain.experiments.views.terminal.comparison_junit import junit

pytestmark = pytest.mark.costly

RAFT = {"cluster": {"nodes": 3}, "system": "raft", "workload": {"register": {"rate": "20/s"}}, "duration": "9s"}
CRASH = [{"at": "4s", "for": "4s", "crash": {"nodes": "leader"}}]
ELECTIONS = {"eager": {}, "patient": {"system.raft.election_timeout": "1200ms..1600ms"}}
FIGURE = re.compile(r"\d[\d.,]*(?: m?s|%|/s)")
UNANSWERED = re.compile("outage|no deliveries")


@pytest.fixture
def runs(tmp_path):
    return lambda **file: [run.stored for run in splitbrain.run({"name": "t"} | RAFT | file, store=tmp_path).runs]


def compared(sides):
    """Also checks what holds for every comparison: its verdict has the table's figures, and the gate its words."""
    comparison = compare_sides(sides, with_shift=False)
    tables = [table for _, table in shown_tables(comparison)]
    rows = [row for table in tables for row in table.all_rows]
    shown = " ".join(text for row in rows for text in (row.title, *(cell.text for cell in row.cells)))
    figures = set(FIGURE.findall(shown))
    if any(not UNANSWERED.search(" ".join(row.cells[column].text for row in rows)) for column in (0, 1)):
        figures.add("0 s")  # the time without answers of a side whose cells have none
    assert set(FIGURE.findall(result(comparison))) <= figures, screen(comparison)
    gate = gate_of(comparison, "worse")
    assert (gate.outcome == "failed") == (b"<failure" in junit(comparison))
    if gate.outcome == "failed":
        assert gate.reason.partition(" ")[2] in result(comparison)
    return comparison, gate


def screen(comparison):
    out = StringIO()
    print_comparison(Console(file=out, width=80), comparison)
    return out.getvalue()


def test_a_slower_failover_is_worse_although_the_timeout_hides_it(runs):
    sides = by_point(runs(chaos=CRASH, variants=ELECTIONS))
    comparison, gate = compared(sides)
    ((_, table),) = shown_tables(comparison)
    _, crashed, *_ = table.rows
    phrase = next(one.text for one in crashed.cells[1].statements if one.aspect == "outage")
    assert gate.outcome == "failed"
    assert "outage_ms" in [loss.name for loss in verdicts_of(comparison)[0].losses]
    assert phrase in markdown(comparison)
    assert " ".join(screen(comparison).split()).endswith(" ".join(verdict_sentences(comparison)))
    assert [one["kind"] for one in comparison.to_json()["sides"][1]["harms"]] == ["failed"]
    assert verdict_sentences(compared(sides[::-1])[0])[0].startswith("In this run, eager is better")


def test_the_usual_numbers_are_shown_without_a_change(runs):
    sides = [Runs(name, runs()) for name in "ab"]
    ((_, table),) = shown_tables(compared(sides)[0])
    assert [row.title for row in table.more] == [
        "availability",
        "throughput",
        "latency p50",
        "latency p99",
        "elections",
    ]


def test_too_few_requests_leave_the_gate_undecided(runs):
    rare = {"register": {"rate": "0.3/s"}}
    variants = {"three": {}, "five": {"cluster.nodes": 5}}
    chaos = [{"at": "4s", "for": "2s", "crash": {"nodes": "n1"}, "allow_empty": True}]
    comparison, gate = compared(by_point(runs(system="dynamo", workload=rare, chaos=chaos, variants=variants)))
    assert (gate.outcome, gate.ok, gate.reason.partition(". Also")[0]) == ("undecided", False, FEW_REQUESTS)
    assert FEW_REQUESTS in verdict_sentences(comparison)[-1].lower()


def test_a_closed_loops_throughput_outvotes_its_median(runs):
    """The few clients that don't wait for the slow server have the others to themselves."""
    faults = {"slow": {"slow_cpu": {"nodes": "n2", "time": "20ms"}}, "dead": {"kill": {"nodes": "n2"}}}
    file = {
        "cluster": {"nodes": 6, "inside_region": "6ms", "fsync": "4ms"},
        "system": {"dynamo": {"r": "quorum", "w": "quorum", "ask": "needed", "detector": "phi"}},
        "workload": {"register": {"clients": 4, "keys": 100, "timeout": "12s"}},
        "variants": {name: {"chaos": [{"at": "1s", "for": "5s", **fault}]} for name, fault in faults.items()},
    }
    comparison, gate = compared(by_point(runs(**file, duration="6s")))
    assert gate.outcome != "failed"
    (dead,) = verdicts_of(comparison)
    assert "throughput_ops_s" in [gain.name for gain in dead.gains]
    assert [(loss.name, loss.is_confirmed) for loss in dead.findings if loss.word == "worse"] == [
        ("failed_share", False)
    ]


def test_a_harmless_fault_does_not_change_the_verdict_on_an_overload(runs):
    file = {
        "cluster": {"nodes": 1, "cpu": {"message": "40ms"}},
        "system": {"raft": {"reads": "stale", "first_leader": "n1"}},
        "workload": {"register": {"rate": "35/s", "mix": {"read": "100%"}, "read_at": "near", "timeout": "30s"}},
        "variants": {"calm": {}, "jump": {"chaos": [{"at": "1s", "clock_jump": {"nodes": "n1", "by": "1ms"}}]}},
    }
    sides = by_point(runs(**file, duration="15s"))
    for order in (sides, sides[::-1]):
        assert not re.search("better|worse", result(compared(order)[0]))


def test_the_first_election_counts_unless_it_is_in_the_warm_up(runs):
    assert compared(by_point(runs(variants=ELECTIONS)))[1].outcome == "failed"
    comparison, gate = compared(by_point(runs(variants=ELECTIONS, warm_up="3s")))
    assert gate.outcome != "failed"
    assert not changed_cells(comparison)


def test_a_difference_from_where_the_first_leader_fell_says_so(runs):
    regions = {"us-east-1": 1, "eu-west-1": 1, "ap-southeast-1": 1}
    workload = {"register": {"rate": "20/s", "client_regions": ["us-east-1"]}}
    by_leader = {
        run.summary.first_leader: run for run in runs(cluster={"regions": regions}, workload=workload, repeat=6)
    }
    near, far = by_leader.pop("us-east-1"), by_leader.popitem()[1]
    comparison, _ = compared([Runs("near", [near]), Runs("far", [far])])
    assert (
        f"first leader was elected in {far.summary.first_leader} (near: us-east-1)" in verdict_sentences(comparison)[1]
    )


def test_two_groups_show_only_the_designs_and_failures_that_differ(runs):
    def group(fsync):
        scenarios = {"kill": {"chaos": [{"at": "2s", "for": "1s", "kill": {"nodes": "n1"}}]}}
        scenarios["disk"] = {"chaos": [{"at": "2s", "for": "3s", "slow_fsync": {"nodes": "n1", "time": fsync}}]}
        variants = {"raft": {}, "stale": {"workload.register.mix": {"read": "100%"}, "system.raft.reads": "stale"}}
        return Runs(fsync, runs(cluster={"nodes": 1}, duration="6s", scenarios=scenarios, variants=variants))

    sides = [group("1ms"), group("400ms")]
    ((design, table),) = shown_tables(compared(sides)[0])
    assert (design, table.designs, table.is_of_scenarios) == ("raft", ("1ms", "400ms"), True)
    assert [row.names for row in table.rows] == [("kill",), ("disk",)]
    for run in sides[1].runs:
        fast, read = table_in_evidence(run), load_table(run)
        assert (fast.span, fast.faults, list(fast.requests)) == (read.span, read.faults, list(read.requests))
        for ours, theirs in zip(fast.requests.values(), read.requests.values(), strict=True):
            assert np.array_equal(ours[:6], theirs[:6])


def test_the_table_of_twelve_sides_fits_one_screen(runs):
    file = {"cluster": {"nodes": 1}, "duration": "2s", "chaos": [{"at": "1s", "for": "500ms", "kill": {"nodes": "n1"}}]}
    sides = by_point(runs(**file, matrix={"cluster.fsync": [f"{2**power}ms" for power in range(12)]}))
    out = screen(compare_sides(sides, with_shift=False))
    lines, table = out.splitlines(), out.partition("whole runs\n")[2]
    assert len(table.splitlines()) <= 40, out
    assert re.findall(r"^\d+ms", table, re.MULTILINE) == [f"{2**power}ms" for power in range(12)], out
    assert max(map(len, lines)) <= 80


def test_a_run_is_not_measured_against_the_calm_run_of_a_file_that_has_changed(runs):
    file = {"cluster": {"nodes": 1}, "duration": "4s"}
    harmless = [{"at": "2s", "clock_jump": {"nodes": "n1", "by": "1ms"}}]
    slow = runs(**file | {"cluster": {"nodes": 1, "fsync": "20ms", "inside_region": "200ms"}}, chaos=harmless)
    comparison, _ = compared([Runs("before", runs(**file)), Runs("after", slow)])
    assert comparison.sides[1].harms == ()


@pytest.mark.parametrize("seeds", [1, 3])
def test_later_deliveries_fail_a_gate(tmp_path, seeds):
    """Every send is answered in time."""
    handlers = {name: {"services.handler.handler.work": work} for name, work in (("quick", "1ms"), ("late", "200ms"))}
    file = {
        "name": "t",
        "services": {name: {name: {}} for name in ("forwarder", "queue", "handler", "inbox")},
        "workload": {"messages": {"rate": "20/s", "settle": "500ms", "late_margin": "300ms"}},
        "duration": "4s",
        "repeat": seeds,
        "variants": handlers,
    }
    _, gate = compared(by_point([run.stored for run in splitbrain.run(file, store=tmp_path).runs]))
    assert gate.outcome == "failed", gate
    assert "deliveries" in gate.reason, gate
