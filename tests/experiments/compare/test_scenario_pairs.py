"""Sides under scenarios: which cells, places and points are compared, and the tables that show them."""

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import stored
from support.stores.made_harms import EVERYONE, harm

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.harm_tables import harm_tables
from splitbrain.experiments.compare.sides.all_pairs import identical_scenarios, pair_sides
from splitbrain.experiments.compare.sides.pairing import ComparableSide, match
from splitbrain.experiments.compare.sides.points import scenario_titles, split_by_point
from splitbrain.experiments.compare.sides.prepared import prepare
from splitbrain.experiments.compare.sides.scenarios import (
    runs_in_shared_cells,
    shown_tables,
    tables_by_design,
    tables_of_sides,
    worst_places,
)
from splitbrain.experiments.define.scenario import ScenarioPlan
from splitbrain.experiments.results.store.harms import Impact

SCENARIOS = ("kill", "cut", "pause", "wipe")  # in the order of their file


def under(name, place="", *harms, **more):
    row = SCENARIOS.index(name)
    scenario = ScenarioPlan(name=name, title=f"{name} title", place=place, row=row)
    impact = Impact(users=EVERYONE, harms=harms)
    return stored(scenario=scenario, matrix=scenario.point, place=row, impact=impact, **more)


def design(variant=None, **more):
    return [under(name, variant=variant, **more) for name in ("kill", "cut")]


def sides_of(*sides):
    return [Runs(name, runs) for name, runs in zip(("old", "new", "newer"), sides, strict=False)]


def prepared(*sides):
    """The sides with their titles, and their tables of scenarios."""
    measured, _ = prepare(sides_of(*sides))
    titled = [ComparableSide(replace(side, title=side.name), runs) for side, runs in measured]
    return titled, tables_of_sides(measured)


def ids(runs):
    return [run.origin.run for run in runs]


@pytest.mark.parametrize(
    ("scenarios", "letters"), [(["cut", "pause"], ["a", "b", "c"]), (["wipe", "pause"], []), (["cut"], [])]
)
def test_there_are_tables_only_if_every_side_has_one_that_shares_a_cell(scenarios, letters):
    _, tables = prepared(design(), design(), [under(name) for name in scenarios])
    assert list(tables) == letters


def test_single_designs_are_partners_whatever_they_are_called():
    sides, tables = prepared(design("raft"), design("paxos"))
    assert [table.designs for table in shown_tables(sides, tables)] == [("old", "new")]
    ((name, letters, table),) = tables_by_design({"a": "old", "b": "new"}, tables)
    assert (name, letters, table.designs) == ("", ("a", "b"), ("old", "new"))


def test_of_several_designs_only_those_of_the_same_name_are_compared():
    old_raft, new_raft = design("raft"), design("raft")
    sides, tables = prepared(design("paxos") + old_raft, new_raft + design("zab"))
    assert [table.designs for table in shown_tables(sides, tables)] == [("paxos", "raft"), ("raft", "zab")]
    ((name, _, table),) = tables_by_design({"a": "old", "b": "new"}, tables)
    assert name == "raft"
    assert {summary.run for _, summary in table.runs} == set(ids(old_raft + new_raft))
    assert runs_in_shared_cells(tables) == set(ids(old_raft + new_raft))


def test_a_shared_cell_has_the_runs_of_all_its_places():
    old, new = [under("kill", "eu"), under("kill", "us")], [under("kill", "ap")]
    _, tables = prepared([*old, under("cut")], [*new, under("pause")])
    assert runs_in_shared_cells(tables) == set(ids(old + new))


@pytest.mark.parametrize(
    ("old_worst", "new_worst", "is_a_point"), [("eu", "us", False), ("ap", "us", True), ("eu", "sa", True)]
)
def test_the_worst_places_are_a_point_if_either_has_no_partner(old_worst, new_worst, is_a_point):
    def killed(places, worst):
        return [under("kill", place, harm(seconds=9 if place == worst else 1)) for place in places]

    points = worst_places(*prepared(killed(("eu", "ap", "us"), old_worst), killed(("eu", "sa", "us"), new_worst)))
    assert list(points) == ["kill at the worst target"] * is_a_point
    for pairs in points.values():
        assert [run.plan.scenario.place for run in (*pairs["b"].a, *pairs["b"].b)] == [old_worst, new_worst]


def test_only_the_point_that_changed_is_worse():
    old = design(verdicts={"linearizable": True})
    new = [under("kill", verdicts={"linearizable": False}), under("cut", verdicts={"linearizable": True})]
    points = compare_sides(sides_of(old, new), with_shift=False).to_json()["points"]
    assert {point["point"]: point["worse"] for point in points} == {"kill": True, "cut": False}


@pytest.mark.parametrize(
    ("old_metrics", "new_metrics", "digest", "identical"),
    [
        ({"downtime_ms": 5}, {"downtime_ms": 5}, "same", ["kill"]),
        ({"downtime_ms": 5}, {"downtime_ms": 6}, "same", []),
        ({"downtime_ms": 5}, {"downtime_ms": 5}, "other", []),
        ({"elections": 5}, {"elections": 5}, "same", []),
    ],
)
def test_an_identical_scenario_has_requests_and_equal_digests_and_metrics(old_metrics, new_metrics, digest, identical):
    old = [under("kill", metrics=old_metrics, digest="same"), under("cut")]
    new = [under("kill", metrics=new_metrics, digest=digest), under("cut")]
    sides, tables = prepared(old, new)
    assert identical_scenarios(pair_sides(sides, tables, pooled=False)) == identical
    assert identical_scenarios(pair_sides(sides, {}, pooled=False)) == []


def test_a_single_shared_point_is_judged_by_itself_only_under_scenarios():
    sides, tables = prepared(design(), [under("kill"), under("pause")])
    assert list(pair_sides(sides, tables, pooled=False).judged_points) == ["kill"]
    assert list(pair_sides(sides, {}, pooled=False).judged_points) == [""]


def test_pooled_sides_have_no_points():
    sides, _ = prepared(design(), design())
    assert list(pair_sides(sides, {}, pooled=False).points) == ["kill", "cut"]
    assert pair_sides(sides, {}, pooled=True).points == {}


def titles_of_points(runs):
    points = split_by_point(runs, match(runs, runs))
    return scenario_titles({point: {"b": pair} for point, pair in points.items()})


def test_the_title_of_a_point_has_its_place_and_one_of_several_designs():
    assert titles_of_points([under("kill", "eu"), under("cut")]) == {"kill eu": "kill title at eu", "cut": "cut title"}
    assert titles_of_points(design("raft") + design("zab"))["zab cut"] == "zab: cut title"


def test_points_get_no_title_that_several_would_have():
    assert titles_of_points([under("kill"), under("kill", fabric="ray")]) == {}


@pytest.mark.parametrize(
    ("skipped", "titles"), [(["raft kill"], ["raft", "zab"]), (["raft kill", "raft cut"], ["zab"])]
)
def test_a_design_has_a_table_of_harms_unless_all_its_points_are_skipped(skipped, titles):
    old, new = design("raft") + design("zab"), design("raft") + design("zab")
    parts = compare_sides(sides_of(old, new), with_shift=False).parts
    sides, survival = prepared(old, new)
    tables = list(harm_tables(sides, parts, survival, skipped=skipped))
    assert [table.title for table in tables] == titles
    assert tables[-1].points == ("zab kill", "zab cut")


def test_single_designs_keep_their_table_of_harms_if_all_points_are_skipped():
    old, new = design(), design()
    parts = compare_sides(sides_of(old, new), with_shift=False).parts
    sides, survival = prepared(old, new)
    assert [table.points for table in harm_tables(sides, parts, survival, skipped=["kill", "cut"])] == [("kill", "cut")]


def test_a_mean_over_scenarios_that_the_other_side_lacks_has_a_note():
    comparison = compare_sides(sides_of(design(), [stored()]), with_shift=False)
    assert "a seed's values are means over 2 scenarios or targets; each may change differently" in comparison.notes
