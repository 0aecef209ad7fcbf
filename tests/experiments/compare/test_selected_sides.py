"""Which runs of a store become which side: by design, by tag, by `--baseline` and by `--group-by`."""

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import PLAN, stored
from support.stores.made_store import make_run

from splitbrain.experiments.compare.sides.named import is_baseline_chosen, select_sides, sides_of_runs
from splitbrain.experiments.compare.sides.pairing import Runs
from splitbrain.experiments.compare.sides.split import split_runs, with_partners
from splitbrain.experiments.compare.sides.tagged import newest
from splitbrain.experiments.define.plan import PartPlan
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store.filters import RunFilter
from splitbrain.experiments.results.store.marks import tag
from splitbrain.experiments.text.bad_request import BadRequest


def raft(**settings):
    return PartPlan(name="raft", settings={"pre_vote": False, "reads": "log"} | settings)


def numbers(runs):
    """The numbers with which `make_run` made some runs."""
    return [int(run.origin.run, 16) for run in runs]


def tagged_run(store, number, **fields):
    folder = make_run(store, number, **fields)
    tag(folder, add=("main",))
    return open_run(folder)


@pytest.mark.parametrize(
    ("older", "kept", "reason"),
    [
        ({"digest": "same"}, [2, 3], "1 older run whose seed was run again"),
        ({"digest": "other"}, [3], "2 older runs from a group whose seeds now give other results"),
        ({"system": raft(pre_vote=True)}, [3], "2 older runs from before a change of system.raft.pre_vote"),
    ],
)
def test_an_older_group_of_a_tag_adds_seeds_only_if_nothing_changed(tmp_path, older, kept, reason):
    older = {"system": raft(), "group": "old"} | older
    runs = [
        tagged_run(tmp_path, 1, seed=1, **older),
        tagged_run(tmp_path, 2, seed=2, **older),
        tagged_run(tmp_path, 3, seed=1, system=raft(), group="new", digest="same"),
    ]
    newest_runs = newest(runs, ["main"])
    assert (numbers(newest_runs), newest_runs.left_out) == (kept, (reason,))
    assert numbers(newest(runs, ["another tag"])) == [1, 2, 3]


@pytest.mark.parametrize(
    ("second", "seeds"),
    [
        ({"seed": 2}, [[1, 2]]),
        ({"seed": 1, "digest": "same"}, [[1]]),
        ({"seed": 1, "digest": "other"}, [[1], [1]]),
        ({"seed": 2, "commit": "bbbbbbb"}, [[1], [2]]),
        ({"seed": 1, "digest": "same", "commit": "bbbbbbb"}, [[1]]),  # the commit had no effect
        ({"seed": 2, "system": raft(pre_vote=True)}, [[1], [2]]),
        ({"seed": 2, "state": "cut off"}, [[1]]),
    ],
)
def test_two_commands_make_one_side_if_they_differ_only_in_their_seeds(second, seeds):
    usual = {"system": raft(), "commit": "aaaaaaa"}
    runs = [stored(1, group="g1", digest="same", **usual), stored(group="g2", **usual | second)]
    assert [[run.plan.seed for run in side.runs] for side in split_runs(runs)] == seeds


def test_the_oldest_design_comes_first_and_the_others_by_the_size_of_their_values():
    runs = [stored(group=f"g{ms}", cluster=replace(PLAN.cluster, fsync_ns=ms * 1_000_000)) for ms in (5, 20, 1, 9)]
    assert [side.name for side in split_runs(runs)] == ["g5", "g1", "g9", "g20"]


def test_a_design_is_a_partner_only_of_one_that_differs_in_that_setting_alone():
    systems = {"plain": raft(), "pre_vote": raft(pre_vote=True), "both": raft(pre_vote=True, reads="stale")}
    sides = [Runs(name, [stored(system=system, group=name)]) for name, system in systems.items()]
    assert [side.name for side in with_partners(sides, "system.raft.pre_vote")] == ["plain", "pre_vote"]
    assert [side.name for side in with_partners(sides, "system.raft.reads")] == ["pre_vote", "both"]


@pytest.fixture
def designs(tmp_path):
    """Three designs, each of its own command."""
    systems = (raft(), raft(pre_vote=True), raft(pre_vote=True, reads="stale"))
    folders = [make_run(tmp_path, n, seed=1, system=system, group=f"g{n}") for n, system in enumerate(systems, 1)]
    return [open_run(folder) for folder in folders]


@pytest.mark.parametrize(
    ("baseline", "order"),
    [
        (None, [1, 2, 3]),
        ("reads=stale", [3, 1, 2]),
        ("system.raft.pre_vote=true", [2, 1, 3]),
        ("reads=log pre_vote=true", [2, 1, 3]),
        ("00000003", [3, 1, 2]),
    ],
)
def test_the_baseline_is_named_by_its_settings_or_by_one_of_its_runs(tmp_path, designs, baseline, order):
    sides = sides_of_runs(tmp_path, designs, baseline=baseline)
    assert numbers(side.runs[0] for side in sides) == order


def test_a_baseline_outside_the_selection_is_added_if_it_is_of_the_same_experiment(tmp_path, designs):
    sides = sides_of_runs(tmp_path, designs[:2], baseline="00000003")
    assert numbers(side.runs[0] for side in sides) == [3, 1, 2]
    make_run(tmp_path, 4, experiment="other")
    with pytest.raises(BadRequest, match="it holds other, and no run to compare these with"):
        sides_of_runs(tmp_path, designs, baseline="00000004")
    with pytest.raises(BadRequest, match="--baseline reads=lease: no design has this name"):
        sides_of_runs(tmp_path, designs, baseline="reads=lease")


def test_group_by_leaves_out_a_design_that_differs_in_a_second_setting(tmp_path, designs):
    sides, _ = select_sides(tmp_path, [], RunFilter(experiment="made-up"), group_by="system.raft.pre_vote")
    assert [(side.name, numbers(side.runs)) for side in sides] == [("pre_vote=false", [1]), ("pre_vote=true", [2])]
    assert sides[0].runs.left_out == ("1 design from which no other differs in system.raft.pre_vote alone",)


def test_only_a_tag_or_the_option_chooses_a_baseline(tmp_path):
    sides = [Runs("main", [tagged_run(tmp_path, 1)])]
    assert is_baseline_chosen(sides, ["main"], baseline=None)
    assert is_baseline_chosen(sides, ["@last"], baseline="old")
    assert is_baseline_chosen(sides, [], baseline=None, filters=RunFilter(tags=["main"]))
    assert not is_baseline_chosen(sides, ["@last"], baseline=None)
