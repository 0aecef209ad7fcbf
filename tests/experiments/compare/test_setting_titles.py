"""Which differing settings name a side, and under which title."""

import pytest

from splitbrain.experiments.compare.sides.settings import differing_settings
from splitbrain.experiments.compare.sides.setups import Setup
from splitbrain.experiments.compare.sides.titles import name_designs


def design(settings, inherited=()):
    return {"only": Setup("made-up", "", "sim", "group", {}, settings, inherited, {})}


def differing(*sides):
    return {setting.title: setting.values for setting in differing_settings(sides)}


@pytest.mark.parametrize(
    ("paths", "titles"),
    [
        (["cluster.fsync", "code.app.py"], ["fsync", "app.py"]),
        (["cluster.disk.size", "cluster.cache.size"], ["disk.size", "cache.size"]),
        (["one.disk.size", "two.disk.size"], ["one.disk.size", "two.disk.size"]),
    ],
)
def test_a_title_is_the_shortest_end_of_its_path_that_no_other_has(paths, titles):
    assert list(differing(design(dict.fromkeys(paths, "1")), design(dict.fromkeys(paths, "2")))) == titles


@pytest.mark.parametrize(("fault", "title"), [("crash", "crash.for"), ("pause", "chaos.0.for")])
def test_a_step_is_named_by_its_fault_if_all_sides_have_the_same(fault, title):
    first = design({"faults": "some", "chaos.0.fault": "crash", "chaos.0.for": "1s"})
    second = design({"faults": "some", "chaos.0.fault": fault, "chaos.0.for": "2s"})
    assert differing(first, second)[title] == ("1s", "2s")


def test_a_setting_of_a_system_counts_only_among_the_sides_with_that_system():
    dynamo = design({"system": "dynamo"})
    on, off = (design({"system": "raft", "system.raft.pre_vote": value}) for value in ("true", "false"))
    assert differing(on, dynamo) == {"system": ("raft", "dynamo")}
    assert differing(on, dynamo, off)["pre_vote"] == ("true", "-", "false")


def test_a_setting_that_follows_from_a_product_is_left_out():
    def like(product, heartbeat):
        settings = {"system": "raft", "system.raft.like": product, "system.raft.heartbeat": heartbeat}
        return design(settings, inherited={"system.raft.heartbeat"})

    assert differing(like("etcd", "100ms"), like("consul", "1s")) == {"like": ("etcd", "consul")}
    assert differing(like("etcd", "100ms"), like("etcd", "1s")) == {"heartbeat": ("100ms", "1s")}


def test_with_three_settings_a_title_has_only_the_unusual_ones():
    usual = {"u": "1", "v": "1", "w": "1"}
    names = name_designs([design(usual | change) for change in ({"u": "2"}, {}, {"v": "3"}, {"w": "4"})])
    assert names.titles == ("u=2", "usual settings", "v=3", "w=4")
    assert names.usual == ("u=1", "v=1", "w=1")


@pytest.mark.parametrize(("paths", "title"), [("pqrs", "p=2 q=2 r=2 s=2"), ("pqrst", "p=2 q=2 r=2 and 2 more")])
def test_a_long_title_is_cut_short(paths, title):
    names = name_designs([design(dict.fromkeys(paths, "1")), design(dict.fromkeys(paths, "2"))])
    assert names.titles[1] == title
