"""Shrinking documents: against judges that are written here, and against the simulator."""

from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.run.trial import Trial, try_document
from splitbrain.experiments.tools.search.counterexample.shrink import DoesNotFail, shrink
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import has_mutant

CRASH = "no two crashes"


def trial(**broken: str) -> Trial:
    return Trial(violated=frozenset(broken), reasons=broken, digest="d", wall_s=0.0, faults=0, messages=0, operations=0)


def document(steps: list[dict[str, Any]], **more: Any) -> dict[str, Any]:
    return {
        "name": "long",
        "description": "sixty faults",
        "cluster": {"nodes": 5, "fsync": "3ms"},
        "system": {"raft": {"pre_vote": True, "mutant": "no-log-freshness"}},
        "workload": {"register": {"clients": 7, "keys": 5, "rate": "83/s", "mix": {"read": "60%", "write": "40%"}}},
        "duration": "10s",
        "seed": 4711,
        "chaos": steps,
        "check": ["raft-safety", "linearizable"],
        **more,
    }


def crash(at_ms: int, *nodes: int) -> dict[str, Any]:
    return {"at": f"{at_ms}ms", "crash": {"nodes": [f"n{node}" for node in nodes]}, "for": "170ms"}


def targets(given: dict[str, Any]) -> list[list[str]]:
    """The nodes of each crash. A crash of nobody is no experiment, as everywhere."""
    if not all(step["crash"].get("nodes") for step in given.get("chaos", ())):
        raise InvalidFile([])
    return [step["crash"]["nodes"] for step in given.get("chaos", ())]


def judge_of_crashes(wanted: int):
    """Condemns a mutant's run with so many crashes of n1, whatever else there is."""

    def judge(given: dict[str, Any], *, with_digest: bool) -> Trial:
        hit = [nodes for nodes in targets(given) if "n1" in nodes]
        if has_mutant(given) and len(hit) >= wanted:
            return trial(**{"raft-safety": "leader completeness: n1 lost it"})
        return trial()

    return judge


STEPS = st.lists(st.builds(crash, st.integers(1, 9_000), st.integers(1, 5)), min_size=4, max_size=20)


@pytest.mark.costly
@settings(max_examples=10)
@given(STEPS, st.integers(1, 2))
def test_only_the_faults_that_matter_are_left_and_all_else_is_as_plain_as_it_gets(steps, wanted):
    steps = [*steps, crash(1234, 1), crash(5678, 1)]
    done = shrink(document(steps), violation="raft-safety", try_document=judge_of_crashes(wanted))
    left = done.document
    assert (done.faults_before, done.faults_after, done.fixed) == (len(steps), wanted, True)
    assert left["chaos"] == [{"at": "0s", "crash": {"nodes": ["n1"]}}] * wanted
    assert left["cluster"] == {"nodes": 1}
    assert left["system"] == {"raft": {"mutant": "no-log-freshness"}}
    assert left["workload"] == {"register": {"clients": 1, "keys": 1, "rate": "1/s"}}
    assert (left["seed"], left.get("check"), left.get("description")) == (1, None, None)


def test_the_same_document_gives_the_same_result_and_keeps_to_its_budget():
    steps = [crash(100 * number, 1 + number % 5) for number in range(60)]
    runs = [
        shrink(document(steps), violation="raft-safety", try_document=judge_of_crashes(3), budget_runs=budget)
        for budget in (2_000, 2_000, 30)
    ]
    assert (runs[0].document, runs[0].runs) == (runs[1].document, runs[1].runs)
    assert (runs[2].runs, runs[2].fixed) == (30, False)
    assert runs[2].faults_after < 60


def test_another_property_of_the_same_checker_is_no_reason_to_go_on():
    """With n2 crashed it is election safety that breaks, without it leader completeness: the first was found."""

    def judge(given: dict[str, Any], *, with_digest: bool) -> Trial:
        if not has_mutant(given):
            return trial()
        two = any("n2" in nodes for nodes in targets(given))
        return trial(**{"raft-safety": "election safety: two" if two else "leader completeness: lost"})

    done = shrink(document([crash(1, 1), crash(2, 2)]), violation="raft-safety", try_document=judge)
    assert [step["crash"]["nodes"] for step in done.document["chaos"]] == [["n2"]]
    assert done.like == ("election safety",)


def test_what_the_right_code_fails_too_is_a_limit_and_not_kept():
    """Both fail with fewer than two crashes, so that two must stay."""

    def judge(given: dict[str, Any], *, with_digest: bool) -> Trial:
        fails = has_mutant(given) or len(given.get("chaos", ())) < 2
        return trial(**{"linearizable": "stale"}) if fails else trial()

    steps = [crash(number, 1) for number in range(1, 9)]
    done = shrink(document(steps), violation="linearizable", try_document=judge)
    assert (done.faults_after, done.held_against_right_code) == (2, True)


def test_a_document_that_does_not_fail_is_refused():
    with pytest.raises(DoesNotFail, match="violates nothing, not raft-safety"):
        shrink(document([crash(1, 2)]), violation="raft-safety", try_document=judge_of_crashes(1))


@pytest.mark.costly
def test_a_failing_run_of_the_simulator_is_shrunk_to_one_that_fails_alike():
    """A node that was cut off comes back with an old log and wins: one fault is enough, and the right code passes."""
    steps = [crash(900 + 60 * number, 1 + number % 3) for number in range(12)]
    steps += [{"at": "150ms", "partition": {"isolate": ["n2"]}, "for": "700ms"}]
    wrong = {"raft": {"mutant": "no-log-freshness"}}
    whole = document(steps, duration="1800ms", cluster={"nodes": 3}, system=wrong)
    seed = next(seed for seed in range(20) if "raft-safety" in try_document({**whole, "seed": seed}).violated)
    done = shrink({**whole, "seed": seed}, violation="raft-safety", budget_runs=80)
    again = try_document(done.document)
    assert (again.violated, again.digest, again.reasons["raft-safety"]) == ({"raft-safety"}, done.digest, done.reason)
    assert done.runs <= 80
    assert done.faults_after <= 5
    right = {"raft": {key: value for key, value in done.document["system"]["raft"].items() if key != "mutant"}}
    assert not try_document({**done.document, "system": right}).violated


def test_the_settings_of_a_users_design_stay():
    system = {"use": "design.py:Store", "with": {"timeout": "230ms", "idempotent": True}}
    given = document([crash(100, 1)], system=system)
    shrunk = shrink(given, violation=CRASH, try_document=lambda *_, **__: trial(**{CRASH: "always"}))
    assert shrunk.document["system"] == system
    assert not shrunk.document.get("chaos")
