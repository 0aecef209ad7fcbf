"""Which side becomes the baseline, and what describes a design apart from its seeds and scenarios."""

import pytest
from support.stores.compared_runs import stored
from support.stores.made_store import make_run

from splitbrain.experiments.compare.metrics.seeds import BySeed
from splitbrain.experiments.compare.sides.named import sides_named, sides_of_runs
from splitbrain.experiments.compare.sides.pairing import Runs, match
from splitbrain.experiments.compare.sides.setups import owner_of, setup_of_design
from splitbrain.experiments.define.scenario import ScenarioPlan
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.text.bad_request import BadRequest


@pytest.mark.parametrize(("baseline", "order"), [(None, "xyz"), ("y", "yxz"), ("z", "zxy"), ("00000002", "yxz")])
def test_the_baseline_moves_to_the_front_and_the_others_keep_their_order(tmp_path, baseline, order):
    runs = [open_run(make_run(tmp_path, number, seed=1, variant=name)) for number, name in enumerate("xyz", 1)]
    assert [side.runs[0].plan.variant for side in sides_of_runs(tmp_path, runs, baseline=baseline)] == list(order)


def test_a_side_can_be_called_by_its_value_alone(tmp_path):
    sides = [Runs(name, [stored()]) for name in ("fsync=1ms", "fsync=5ms")]
    assert sides_named(tmp_path, sides, group_by=None, baseline="5ms")[0].name == "fsync=5ms"


@pytest.mark.parametrize(("baseline", "reason"), [("00000001", "the same runs"), ("00000003", "it holds other")])
def test_a_baseline_from_the_store_needs_other_runs_of_the_same_experiment(tmp_path, baseline, reason):
    sides = [Runs(name, [open_run(make_run(tmp_path, number))]) for number, name in enumerate("xy", 1)]
    make_run(tmp_path, 3, experiment="other")
    with pytest.raises(BadRequest, match=reason):
        sides_named(tmp_path, sides, group_by=None, baseline=baseline)


@pytest.mark.parametrize(
    ("path", "owner"),
    [
        ("system", None),
        ("system.raft.pre_vote", "system"),
        ("final.reads", "final"),
        ("workload.register", "workload"),
        ("workload.register.rate", "workload.register"),
        ("services.db", None),
        ("services.db.raft.pre_vote", "services.db"),
        ("cluster.latency.jitter", "cluster.latency"),
        ("cluster.regions.eu", None),
        ("check_options.bound", "check"),
        ("code.app.py", "code.app.py"),
    ],
)
def test_a_setting_is_owned_by_the_one_that_gives_it_meaning(path, owner):
    assert owner_of(path) == owner


def test_a_design_is_described_by_a_run_whose_scenario_changes_no_setting():
    def under(name, setup="", **more):
        scenario = ScenarioPlan(name=name, title=name, setup=setup)
        return stored(scenario=scenario, matrix={"cluster.nodes": 3} | scenario.point, **more)

    setup = setup_of_design([under("cut", "over-tcp", group="g1"), under("kill", group="g2", commit="0123456789")])
    assert (setup.group, setup.axes, setup.details["commit"]) == ("g2", {"cluster.nodes": 3}, "0123456")
    assert "duration" not in setup.settings
    assert {"scenarios.cut.duration", "scenarios.kill.duration"} <= set(setup.details)


def test_a_seed_on_too_small_a_machine_has_no_value_of_performance_on_either_side():
    old, new = [stored(seed) for seed in range(6)], [stored(seed, too_small=seed == 1) for seed in range(6)]
    values = BySeed(match(old, new)).for_performance([1, 2, 3, 4, 5, 6], [7, 8, 9, 10, 11, 12])
    assert values == ([1, None, 3, 4, 5, 6], [7, None, 9, 10, 11, 12])
