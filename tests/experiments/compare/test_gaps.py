"""A gate passes only if every cell was compared, under equal faults."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.stores.compared_runs import stored

import splitbrain
from splitbrain.chaos.schedule import Step
from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.verdict import outcome_records, result
from splitbrain.experiments.views.terminal.comparison_junit import junit

pytestmark = pytest.mark.costly

KILL = {"places": "servers", "chaos": [{"at": "$start", "for": "$length", "kill": {"nodes": "$place"}}]}
LENGTHS = st.fixed_dictionaries({"x": st.integers(1, 2)}, optional=dict.fromkeys("yz", st.integers(1, 2)))


@settings(max_examples=15)
@given(LENGTHS, LENGTHS)
def test_equal_results_pass_exactly_if_the_sides_have_the_same_cells_and_faults(a, b):
    def side(lengths):
        return [
            stored(seed, {"latency_p99_ms": 5.0}, variant=cell, chaos=(Step("kill", for_ns=length),))
            for cell, length in lengths.items()
            for seed in range(3)
        ]

    def outcome(*sides):
        return gate_of(compare_sides([Runs("one", side(one)) for one in sides]), "worse").outcome

    assert outcome(a, a) == "passed"
    assert outcome(a, b) == ("passed" if a == b else "undecided")


@pytest.mark.parametrize(("grace_ns", "outcome"), [(0, "passed"), (5, "undecided")])
def test_a_setting_that_an_earlier_release_lacked_has_its_default(grace_ns, outcome):
    def side(**added):
        chaos = (Step("kill", {"nodes": ["n1"], **added}),)
        return Runs("one", [stored(seed, {"latency_p99_ms": 5.0}, chaos=chaos) for seed in range(3)])

    assert gate_of(compare_sides([side(), side(grace_ns=grace_ns)]), "worse").outcome == outcome


@pytest.fixture
def table(tmp_path):
    def run(*, timeout="500ms", election="150ms..300ms", nodes=1, **scenarios):
        file = {
            "name": "lengths",
            "cluster": {"nodes": nodes},
            "system": {"raft": {"election_timeout": election}},
            "workload": {"register": {"rate": "20/s", "timeout": timeout}},
            "scenarios": {"kill": KILL} | scenarios,
        }
        result = splitbrain.run(file, store=tmp_path)
        return Runs(result.group, [one.stored for one in result.runs])

    return run


def test_a_server_that_is_down_throughout_is_no_worse_under_a_longer_fault(table):
    short, long = table(), table(timeout="3s")
    for sides, metrics in (([short, long], []), ([long, short], []), ([short, long], ["downtime_ms"])):
        gate = gate_of(compare_sides(sides, metrics=metrics), "change")
        assert gate.outcome == "undecided"
        assert "longest_wait" in gate.reason


def test_one_longest_wait_makes_the_faults_equal(table):
    assert not compare_sides([table(timeout=timeout, longest_wait="1s") for timeout in ("1s", "3s")]).gaps


@pytest.mark.slow
def test_a_slower_failover_fails_within_the_shorter_fault(table):
    comparison = compare_sides([table(nodes=3), table(nodes=3, election="3s..4s")])
    assert comparison.gaps
    assert gate_of(comparison, "worse").outcome == "failed"


def test_skipping_the_users_of_identical_cells_changes_no_output(table):
    sides = [table(other={"places": "cluster", "cluster": {"fsync": fsync}}) for fsync in ("1ms", "30ms")]
    read, skipped = (compare_sides(sides, with_identical=one) for one in (True, False))
    assert [bool(part.users) for part in (*read.points, *skipped.points)] == [True, True, False, True]
    for output in (type(read).to_json, result, outcome_records, junit, lambda one: gate_of(one, "worse")):
        assert output(read) == output(skipped)


@pytest.mark.parametrize(("name", "asks_for_check"), [("linearizable", True), ("clients", False), ("schedule", False)])
def test_only_a_verdict_that_check_can_name_has_check_as_its_remedy(name, asks_for_check):
    def side(title, **verdicts):
        return Runs(title, [stored(seed, {"latency_p99_ms": 5.0}, verdicts=verdicts) for seed in range(3)])

    gate = gate_of(compare_sides([side("old"), side("new", **{name: "unknown"})]), "worse")
    assert (gate.outcome, name in gate.reason, "`check`" in gate.reason) == ("undecided", True, asks_for_check)
