"""`max_places` tries each failure at a few places, and the views say so."""

import json
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.command import splitbrain

from splitbrain.experiments.define.plan.scenarios import table_estimate
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.define.spec.scenarios.sample import sampled_places
from splitbrain.experiments.run.equal_runs import key_of

REGIONS = ["us-east-1", "us-east-2", "us-west-1", "us-west-2", "eu-west-1", "eu-west-2", "eu-west-3", "ap-south-1"]
FILE = {"name": "mine", "cluster": {"regions": REGIONS}, "system": "dynamo", "workload": {"register": {"rate": "5/s"}}}
KILL = {"places": "servers", "warm_up": "0s", "duration": "2s", "chaos": [{"at": "1s", "kill": {"nodes": "$place"}}]}
PLACES = st.dictionaries(st.sampled_from("abcdefghijkl"), st.integers(0, 2))


def plans_of(limit, places="servers", **keys):
    document = FILE | keys | {"scenarios": {"max_places": limit, "kill": KILL | {"places": places}}}
    return unfold(spec_of(tree_of(document, "mine.yaml"), Path("mine.yaml"), {}), fabric="sim")


@given(PLACES, st.integers(1, 13))
def test_equal_designs_get_the_places_of_the_highest_priorities(places, limit):
    chosen = sampled_places([places, places], limit)
    assert sorted(places[name] for name in chosen) == sorted(places.values())[-limit:]


@given(st.lists(PLACES, min_size=1, max_size=4), st.integers(1, 13))
def test_each_design_keeps_a_place_and_exceeds_the_limit_only_for_another(designs, limit):
    chosen = sampled_places(designs, limit)
    assert all(0 < len(places.keys() & chosen) < limit + len(designs) for places in designs if places)


def test_the_places_are_spread_and_their_runs_are_those_of_the_whole_table():
    few, every = plans_of(4), plans_of(None)
    assert [(plan.scenario.place, plan.scenario.places_in_all) for plan in few] == [(at, 8) for at in REGIONS[::2]]
    assert list(map(key_of, few)) == list(map(key_of, every[::2]))
    assert plans_of(8) == every


@pytest.mark.parametrize(
    ("places", "place"), [("servers", "leader"), ("regions", "eu-west-2"), ("links", "us-east-1/eu-west-2")]
)
def test_the_leader_comes_first(places, place):
    (plan,) = plans_of(1, places, system={"raft": {"first_leader": "eu-west-2"}})
    assert plan.scenario.place == place


@pytest.mark.parametrize("limit", [0, -1, True, 2.5, "few"])
def test_a_limit_is_a_positive_whole_number(limit):
    with pytest.raises(InvalidFile, match="a whole number above 0"):
        plans_of(limit)


def test_only_a_long_table_has_an_estimate():
    assert table_estimate(plans_of(None)) == ""
    assert table_estimate(plans_of(None, repeat=15)) == (
        "the 120 runs emulate 4 min in all; --set scenarios.max_places=4 tries each failure at 4 targets, "
        "in about 60 runs"
    )


@pytest.mark.costly
def test_the_views_say_how_many_places_ran(tmp_path):
    file, page, store = tmp_path / "mine.yaml", tmp_path / "page.html", tmp_path / "runs"
    file.write_text(json.dumps(FILE | {"scenarios": {"max_places": 2, "kill": KILL}}))
    for command in (("run", file, "--jobs", "1"), ("show", "mine"), ("show", "mine", "--markdown")):
        shown = splitbrain(*command, store=store).out
        assert "Tried at only 2 of 8 targets: kill." in shown
        assert "kill at " in shown
    splitbrain("report", "mine", "--out", page, store=store)
    assert "2 of 8 targets" in page.read_text()
    (cell,) = json.loads(splitbrain("show", "mine", "--json", store=store).out)["scenarios"]["cells"]
    assert (len(cell["places"]), cell["places_in_all"]) == (2, 8)


@pytest.mark.parametrize("scenario", [KILL, [{"at": "1s", "kill": {"nodes": "n1"}}]])
def test_a_scenario_may_have_the_name_of_the_limit(scenario):
    plans = plans_of(scenario, duration="2s", expect=["under max_places: availability >= 50%"])
    assert {"max_places", "kill"} <= {plan.scenario.name for plan in plans}
    assert not any(plan.scenario.places_in_all for plan in plans)


@pytest.mark.costly
def test_the_table_of_designs_names_those_that_ran_at_only_some_places(tmp_path):
    file = tmp_path / "mine.yaml"
    variants = {f"in-{count}": {"cluster": {"regions": REGIONS[:count]}} for count in (4, 5, 8)}
    file.write_text(json.dumps(FILE | {"variants": variants, "scenarios": {"max_places": 2, "kill": KILL}}))
    shown = " ".join(splitbrain("run", file, "--jobs", "1", store=tmp_path / "runs").out.split())
    assert "2 of 5 targets for in-5 and 2 of 8 targets for in-8: kill." in shown
