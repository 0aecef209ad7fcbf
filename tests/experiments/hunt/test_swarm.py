"""A swarm draws documents: each is a file that runs by itself, and the seed alone decides on it."""

import random
from collections.abc import Iterator
from itertools import combinations
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.plans.swarms import HUNTED, SWARMS

from splitbrain.actors.settings import SECOND
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.run.trial import plan_of, plan_of_drawn
from splitbrain.experiments.tools.search.counterexample.document_services import server_names
from splitbrain.experiments.tools.search.hunt.adversaries.noise import ADD_UP
from splitbrain.experiments.tools.search.hunt.adversaries.table import ADDING_LOAD, ADVERSARIES, themes_for
from splitbrain.experiments.tools.search.hunt.strength import drawn
from splitbrain.experiments.tools.search.hunt.swarm import (
    Swarm,
    draw_document,
    judged_by,
    put,
    swarm_of,
    swarm_of_mapping,
    with_mutant,
)

SEEDS = st.integers(0, 1 << 40)

BASE: dict[str, Any] = {
    "name": "small",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": "register",
    "duration": "4s",
    "chaos": [{"random": {"between": "1s", "heal": "1s"}, "crash": {"nodes": "random"}}],
    "hunt": {"calm": "2s", "vary": {"system.raft.pre_vote": [True, False], "cluster.nodes": [3, 5]}},
}


@pytest.mark.costly
@pytest.mark.sampled(every=18)
@pytest.mark.parametrize("path", sorted(CATALOG.glob("*.yaml")), ids=lambda path: path.stem)
def test_any_file_can_be_hunted(path: Path) -> None:
    """Those too whose faults have one time each, or none, and whose expectations speak of variants."""
    swarm = swarm_of(path)
    for seed in range(2):
        assert plan_of(draw_document(swarm, seed)).seed == seed


@pytest.mark.costly
@pytest.mark.parametrize("name", HUNTED)
@settings(deadline=None, max_examples=60)
@given(seed=SEEDS)
def test_every_drawn_document_is_one_run(name: str, seed: int) -> None:
    document = draw_document(SWARMS[name], seed)
    assert document == draw_document(SWARMS[name], seed)
    plan = plan_of(document)
    assert plan.seed == seed
    assert not {"hunt", "variants", "matrix"} & set(document)


def _with_downtime(step: dict[str, Any]) -> dict[str, Any]:
    """A restart lasts for its `down`."""
    return step | {"for": step["restart"].get("down", "100ms")} if "restart" in step else step


@pytest.mark.costly
@pytest.mark.parametrize("name", HUNTED)
@settings(deadline=None, max_examples=60)
@given(seed=SEEDS)
def test_nothing_but_what_is_outside_the_core_lasts_into_the_calm(name: str, seed: int) -> None:
    swarm: Swarm = SWARMS[name]
    document = draw_document(swarm, seed)
    calm_ns = duration_ns(draw_document(swarm, seed, calm=False)["duration"])
    lasting, waited_ns = [], 0
    for step in map(_with_downtime, document["chaos"]):
        fault = next((key for key in step if key in FAULTS), None)
        if fault is None and "at" in step:
            inner_steps = map(_with_downtime, step["sequence"])
            lasts_ns = sum(duration_ns(one.get("wait", one.get("for", "0s"))) for one in inner_steps)
            assert duration_ns(step["at"]) + step.get("repeat", 1) * lasts_ns <= calm_ns
        elif fault is None:
            assert duration_ns(step["timeout"]) < calm_ns
            waited_ns = duration_ns(step["timeout"]) + duration_ns(step.get("wait", "0s"))
        elif "when" in step:
            assert duration_ns(step["timeout"]) + duration_ns(step["for"]) <= calm_ns
        elif "after" in step:
            assert waited_ns + duration_ns(step["for"]) <= calm_ns
        elif "every" in step:
            assert FAULTS[fault].is_momentary or FAULTS[fault].ends_with_its_moves
            assert duration_ns(step["every"]) * step["count"] <= calm_ns
        elif "for" in step:
            assert duration_ns(step["at"]) + duration_ns(step["for"]) <= calm_ns
        elif not (FAULTS[fault].is_momentary or FAULTS[fault].stays):
            lasting.append(step)
    emergencies = sum("force_quorum" in step for step in document["chaos"])
    never_ran = sum(step["at"] == "0s" and "crash" in step for step in lasting)
    assert len(lasting) <= max(1, emergencies) + min(1, never_ran)


@pytest.mark.costly
@settings(deadline=None, max_examples=60)
@given(seed=SEEDS)
def test_faults_that_add_up_never_meet_on_a_server(seed: int) -> None:
    spans = [
        (duration_ns(step["at"]), duration_ns(step["at"]) + duration_ns(step["for"]), step["clock_drift"]["nodes"])
        for step in draw_document(SWARMS["hunt-raft"], seed)["chaos"]
        if set(step) & set(ADD_UP) and "at" in step
    ]
    for (begin, end, mine), (other_begin, other_end, others) in combinations(spans, 2):
        apart = isinstance(mine, list) and isinstance(others, list) and not set(mine) & set(others)
        assert apart or end <= other_begin or other_end <= begin


@settings(deadline=None, max_examples=30)
@given(seed=SEEDS)
def test_without_its_calm_a_document_is_the_same_up_to_there(seed: int) -> None:
    swarm = SWARMS["hunt-raft"]
    whole, cut = draw_document(swarm, seed), draw_document(swarm, seed, calm=False)
    left_out = [step for step in whole["chaos"] if step not in cut["chaos"]]
    (calm_ns,) = {space.calm_ns for space in swarm.spaces if space.duration_ns == duration_ns(whole["duration"])}
    assert duration_ns(cut["duration"]) == duration_ns(whole["duration"]) - calm_ns
    assert [step for step in whole["chaos"] if step not in left_out] == cut["chaos"]
    assert all(_fault(step) in swarm.spaces[0].outside for step in left_out)
    assert {key for key in whole if whole[key] != cut[key]} <= {"chaos", "duration"}


@pytest.mark.costly
@settings(deadline=None, max_examples=60)
@given(seed=SEEDS)
def test_no_message_is_later_than_the_store_claims_to_survive(seed: int) -> None:
    """A copy that is on its way for longer than a tombstone lives brings a deleted value back, and nobody is wrong."""
    document = draw_document(SWARMS["hunt-dynamo"], seed)
    grace_ns = duration_ns(document["system"]["dynamo"]["tombstone_grace"])
    late = [
        step.get(fault, {}).get("time", "0s") for step in _every(document["chaos"]) for fault in ("delay", "reorder")
    ]
    assert max(map(duration_ns, late), default=0) < grace_ns


def _every(steps: list[dict[str, Any]]) -> Iterator[dict[str, Any]]:
    """All steps, those in sequences too."""
    for step in steps:
        yield step
        yield from _every([*step.get("sequence", ()), *step.get("together", ())])


def _fault(step: dict[str, Any]) -> dict[str, Any]:
    return {key: value for key, value in step.items() if key in FAULTS}


def test_only_variants_that_are_judged_for_it_are_drawn() -> None:
    swarm = SWARMS["hunt-raft"]
    live = [space._replace(checkers=("liveness",)) for space in swarm.spaces if "liveness" in space.checkers]
    assert list(judged_by(swarm, {"liveness"}).spaces) == live
    every = {"raft-safety", "staleness", "monotonic-reads", "liveness", "commands", "linearizable"}
    assert len(judged_by(swarm, every).spaces) == len(swarm.spaces)
    assert judged_by(swarm, {"nobody"}) == swarm


@pytest.mark.parametrize(("judges", "least", "most"), [({"linearizable"}, 0.5, 1.0), ({"raft-safety"}, 0.0, 0.0)])
def test_clients_rush_in_where_answers_are_judged(judges: set[str], least: float, most: float) -> None:
    (checkers, *_) = {space.checkers for space in judged_by(SWARMS["hunt-raft"], judges).spaces}
    shares = themes_for(checkers)
    assert (
        least <= sum(share for theme, share in shares.items() if ADDING_LOAD & {*theme}) / sum(shares.values()) <= most
    )


@pytest.mark.costly
@pytest.mark.parametrize("name", HUNTED)
@settings(deadline=None, max_examples=60)
@given(seed=SEEDS)
def test_what_is_drawn_needs_no_checking(name: str, seed: int) -> None:
    """The plan is the same as by way of all that a person's file is checked for."""
    document = draw_document(SWARMS[name], seed)
    assert plan_of_drawn(document) == plan_of(document)


@pytest.mark.costly
def test_what_the_command_line_sets_wins_over_variants_and_draws() -> None:
    swarm = swarm_of(CATALOG / "hunt-bully.yaml", {"cluster.nodes": "6"})
    assert {draw_document(swarm, seed)["cluster"]["nodes"] for seed in range(20)} == {6}
    swarm = swarm_of(CATALOG / "hunt-raft.yaml", {"system.raft.check_quorum": "true"})
    assert all(space.base["system"]["raft"]["check_quorum"] for space in swarm.spaces)


def test_all_that_may_vary_does() -> None:
    swarm = swarm_of_mapping(BASE)
    documents = [draw_document(swarm, seed) for seed in range(60)]
    assert {document["cluster"]["nodes"] for document in documents} == {3, 5}
    assert {document["system"]["raft"]["pre_vote"] for document in documents} == {True, False}
    assert len({len(document["chaos"]) for document in documents}) > 5


def test_each_variant_is_drawn_with_what_it_varies_itself() -> None:
    variants = {"one": {}, "two": {"hunt": {"vary": {"cluster.nodes": [7]}}}}
    swarm = swarm_of_mapping({**BASE, "variants": variants})
    assert {draw_document(swarm, seed)["cluster"]["nodes"] for seed in range(60)} == {3, 5, 7}


def test_what_a_system_does_not_claim_to_survive_is_never_drawn() -> None:
    swarm = swarm_of_mapping({**BASE, "chaos": "everything"})
    kinds = {kind.fault for kind in swarm.spaces[0].kinds}
    assert "crash" in kinds
    assert not kinds & {"wipe", "bit_rot", "lost_writes"}


def test_a_value_that_its_path_does_not_take_is_named_with_its_place() -> None:
    wrong = {**BASE, "hunt": {"vary": {"system.raft.pre_vote": [True, "perhaps"]}}}
    with pytest.raises(InvalidFile, match="perhaps") as error:
        swarm_of_mapping(wrong)
    assert "pre_vote" in error.value.problems[0].path
    with pytest.raises(InvalidFile, match="takes up the whole run"):
        swarm_of_mapping({**BASE, "hunt": {"calm": "4s"}})
    with pytest.raises(InvalidFile, match="no metric"):
        swarm_of_mapping({**BASE, "hunt": {"sometimes": ["unicorns >= 1"]}})
    with pytest.raises(InvalidFile, match="not a condition"):
        swarm_of_mapping({**BASE, "hunt": {"answers": ["pigs fly"]}})


@given(st.integers(0, 1000), st.integers(-300_000, 300_000))
def test_a_drift_never_gets_stronger_than_the_file_says(seed: int, ppm: int) -> None:
    found = drawn("clock_drift", {"nodes": "random", "ppm": ppm}, random.Random(seed), aims=("n1",))
    assert abs(found["ppm"]) <= abs(ppm)
    assert found["nodes"] == "n1"


def test_a_target_that_names_somebody_stays() -> None:
    assert drawn("crash", {"nodes": "all"}, random.Random(1), aims=("n1",)) == {"nodes": "all"}


def test_a_value_is_put_at_its_path_whatever_stood_there() -> None:
    document: dict[str, Any] = {"system": {"raft": None}}
    put(document, "system.raft.batch", 4)
    assert document == {"system": {"raft": {"batch": 4}}}


def test_a_quorum_is_forced_only_of_all_servers_that_may_know_anything() -> None:
    """All others are gone for good, or never ran before. Else it is the operator who breaks what a cluster promises."""
    swarm = SWARMS["hunt-raft"]
    forcing = swarm._replace(spaces=tuple(space for space in swarm.spaces if space.safe != space.kinds))
    times = []
    for seed in range(40):
        document = draw_document(forcing, seed)
        forced = [step for step in document["chaos"] if "force_quorum" in step]
        times.append(len(forced))
        for step in forced:
            known = {name for name in server_names(document) if not _is_out(name, document["chaos"], _at_ns(step))}
            quorum = set(step["force_quorum"]["nodes"])
            assert known >= quorum
            assert all(_returns_too_late(name, quorum, document["chaos"], _at_ns(step)) for name in known - quorum)
    assert {0, 1, 2} >= {*times} > {1}


def _at_ns(step: dict[str, Any]) -> int:
    return duration_ns(step.get("at", "0s"))


def _returns_too_late(name: str, quorum: set[str], steps: list[dict[str, Any]], at_ns: int) -> bool:
    """Whether a server is down when a quorum is forced, and until all of that quorum are gone for good."""
    crashes = [step for step in steps if name in step.get("crash", {}).get("nodes", ()) and _at_ns(step) < at_ns]
    back_ns = max((_at_ns(step) + duration_ns(step["for"]) for step in crashes), default=0)
    return back_ns > at_ns and all(_is_out(other, steps, back_ns + 1) for other in quorum)


def _is_out(name: str, steps: list[dict[str, Any]], at_ns: int) -> bool:
    """Whether a server is down then, for good or since the beginning."""
    crashes = [step for step in steps if name in step.get("crash", {}).get("nodes", ()) and _at_ns(step) < at_ns]
    return any("for" not in step or (not _at_ns(step) and duration_ns(step["for"]) > at_ns) for step in crashes)


@pytest.mark.slow
def test_everything_comes_twice_in_some_runs_in_which_a_server_restarts_again_and_again() -> None:
    """Also in the variant that has no other fault of links."""
    swarm = SWARMS["hunt-dynamo"]
    restarting = swarm._replace(spaces=tuple(space for space in swarm.spaces if len(space.kinds) == 2))
    told = [[set(step) for step in draw_document(restarting, seed)["chaos"]] for seed in range(40)]
    assert any({"every", "restart"} <= steps[0] and "duplicate" in steps[1] for steps in told if steps[1:])


def test_a_file_without_faults_for_a_theme_still_has_its_own() -> None:
    """Else a part of its runs would break nothing at all."""
    swarm = swarm_of_mapping(BASE | {"system": "dynamo", "workload": "siblings", "hunt": {"calm": "2s"}})
    assert all(draw_document(swarm, seed)["chaos"] for seed in range(20))


@pytest.mark.slow
def test_a_hunted_file_stays_a_plain_experiment(tmp_path: Path) -> None:
    """`run` takes it as it takes any other."""
    for name in HUNTED:
        assert SWARMS[name].spaces[0].duration_ns < 10 * SECOND


@pytest.mark.costly
@pytest.mark.parametrize(("name", "mutant"), [("hunt-raft", "local-read"), ("hunt-dynamo", "hint-counts")])
@pytest.mark.sampled(every=2)
def test_a_mutants_documents_are_the_right_ones_but_for_its_name(name: str, mutant: str) -> None:
    wrong = with_mutant(SWARMS[name], mutant)
    assert wrong == swarm_of(CATALOG / f"{name}.yaml", mutant=mutant)
    assert draw_document(wrong, 5)["chaos"] == draw_document(SWARMS[name], 5)["chaos"]


def test_a_file_that_chooses_its_adversaries_has_no_other_faults() -> None:
    swarm = swarm_of_mapping({**BASE, "hunt": {"calm": "2s", "themes": ["keep_away"]}})
    for seed in range(20):
        (step,) = draw_document(swarm, seed)["chaos"]
        assert duration_ns(step["at"]) + duration_ns(step["for"]) == 2 * SECOND


@pytest.mark.parametrize(("theme", "said"), [("betray + tople", "did you mean topple"), ("overtake", "does nothing")])
def test_an_adversary_that_cannot_act_is_refused(theme: str, said: str) -> None:
    with pytest.raises(InvalidFile, match=said):
        swarm_of_mapping({**BASE, "hunt": {"themes": [theme]}})


def test_every_adversary_has_a_docstring_for_the_reference() -> None:
    assert [name for name, adversary in ADVERSARIES.items() if not adversary.__doc__] == []
