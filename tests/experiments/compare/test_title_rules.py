"""The rules by which sides get their labels, words and values, each on both sides of its condition."""

import pytest
from support.stores.compared_runs import stored

from splitbrain.experiments.compare.sides.pairing import Runs, match, seeds_text
from splitbrain.experiments.compare.sides.settings import differing_settings
from splitbrain.experiments.compare.sides.setups import Setup
from splitbrain.experiments.compare.sides.titles import name_designs, name_sides

PLAIN = Setup("bank", "", "sim", "group", axes={}, settings={}, inherited=(), details={})


def design(**fields):
    return {"only": PLAIN._replace(**fields)}


def differing(*sides):
    return {setting.title: setting.values for setting in differing_settings(sides)}


@pytest.mark.parametrize(
    ("sides", "titles"),
    [
        (["bank raft sim", "shop paxos ray"], ("raft", "paxos")),
        (["bank raft sim", "shop raft ray"], ("bank", "shop")),
        (["bank raft sim", "shop raft sim", "shop paxos sim"], ("bank raft", "shop raft", "shop paxos")),
        (["bank raft sim", "bank raft ray", "bank paxos sim"], ("raft sim", "raft ray", "paxos")),
    ],
)
def test_a_label_has_the_experiment_and_the_fabric_only_if_the_variant_is_not_enough(sides, titles):
    designs = []
    for experiment, variant, fabric in map(str.split, sides):
        designs.append(design(experiment=experiment, variant=variant, fabric=fabric))
    assert name_designs(designs).titles == titles


def test_a_setting_is_named_only_among_the_sides_with_one_label():
    sides = [
        design(variant=variant, settings={"n": n}) for variant, n in (("raft", "3"), ("raft", "5"), ("paxos", "7"))
    ]
    assert name_designs(sides).titles == ("raft n=3", "raft n=5", "paxos")


def test_with_two_settings_every_title_has_both():
    names = name_designs([design(settings={"u": u, "v": v}) for u, v in ("11", "21", "13")])
    assert (names.titles, names.usual) == (("u=1 v=1", "u=2 v=1", "u=1 v=3"), ())


def test_axes_are_named_however_many_there_are():
    sides = [design(axes=dict(zip("uvw", values, strict=True))) for values in ((1, 1, 1), (2, 2, 2))]
    assert name_designs(sides).titles == ("u=1 v=1 w=1", "u=2 v=2 w=2")


def test_a_chosen_name_is_the_whole_title_and_the_side_keeps_its_words():
    names = name_designs([design(settings={"n": "3"}), design(settings={"n": "5"})], chosen=["main", ""])
    assert (names.titles, names.words) == (("main", "n=5"), (("n=3",), ("n=5",)))


def test_labels_that_repeat_a_setting_are_dropped():
    sides = [design(settings={"n": "3"}), design(settings={"n": "5"})]
    assert name_designs(sides, chosen=["n=3", "n=5"]).labels == ("", "")
    assert name_designs(sides, chosen=["n=3", "new"]).labels == ("n=3", "new")


@pytest.mark.parametrize(("n", "titles"), [("3", ("commit=abc", "commit=def")), ("5", ("n=3", "n=5"))])
def test_the_commit_is_named_only_if_nothing_else_differs(n, titles):
    old = design(settings={"n": "3"}, details={"commit": "abc"})
    new = design(settings={"n": n}, details={"commit": "def"})
    assert name_designs([old, new]).titles == titles


def test_sides_are_ordered_by_label_and_then_by_the_size_of_their_values():
    sides = [design(variant=name, settings={"t": t}) for name, t in (("z", "1s"), ("a", "1ms"), ("z", "20ms"))]
    assert name_designs(sides).order == [2, 0, 1]


@pytest.mark.parametrize(
    ("name", "seed", "titles"),
    [
        ("@last", 2, ("seed 1", "seed 2")),
        ("@last", 1, ("@last~1", "@last")),
        ("@last~1", 1, ("@last~1 (1)", "@last~1 (2)")),
    ],
)
def test_equal_designs_are_told_apart_by_seeds_then_references_then_numbers(name, seed, titles):
    assert name_sides([Runs("@last~1", [stored(1)]), Runs(name, [stored(seed)])]).titles == titles


def test_a_setting_that_a_design_could_have_is_none_and_otherwise_lacking():
    etcd = design(settings={"system": "raft", "system.raft.like": "etcd"})
    raft, dynamo = design(settings={"system": "raft"}), design(settings={"system": "dynamo"})
    assert differing(etcd, raft, dynamo)["like"] == ("etcd", "none", "-")


def with_nodes(**nodes_by_design):
    return {name: PLAIN._replace(settings={"nodes": nodes}) for name, nodes in nodes_by_design.items()}


@pytest.mark.parametrize(
    ("second", "expected"),
    [
        (with_nodes(p="3", q="7"), {"nodes": ("5", "7")}),
        (with_nodes(p="3", q="3"), {"nodes": ("5", "3")}),
        (with_nodes(p="3", r="7"), {}),  # only the design p is compared
        (with_nodes(r="3", s="7"), {}),  # the sides share a value, but no design
        (with_nodes(r="9", s="7"), {"nodes": ("3/5", "9/7")}),
    ],
)
def test_sides_of_several_designs_have_the_values_that_set_them_apart(second, expected):
    assert differing(with_nodes(p="3", q="5"), second) == expected


@pytest.mark.parametrize(("group", "expected"), [("group", {"n": ("3", "5")}), ("other", {"quorum": ("2", "3")})])
def test_within_one_sweep_the_axes_stand_for_what_follows_from_them(group, expected):
    small = design(axes={"n": 3}, settings={"quorum": "2"})
    assert differing(small, design(group=group, axes={"n": 5}, settings={"quorum": "3"})) == expected


@pytest.mark.parametrize(
    ("last", "seeds_a", "seeds_b"), [(6, [5, 6], [5, 6]), (7, [1, 2, 3, 4, 5], [8, 9, 10, 11, 12])]
)
def test_two_shared_seeds_outweigh_four_others_but_not_five(last, seeds_a, seeds_b):
    matched = match(
        [stored(seed) for seed in range(1, last + 1)], [stored(seed) for seed in range(last - 1, 2 * last - 1)]
    )
    assert [run.plan.seed for run in matched.a] == seeds_a
    assert [run.plan.seed for run in matched.b] == seeds_b
    assert matched.paired == (seeds_a == seeds_b)


@pytest.mark.parametrize(
    ("seeds", "text"), [([7, 1, 2, 5, 9], "seeds 1..2, 5, 7, 9"), ([1, 3, 5, 7, 9], "seeds 1, 3, 5, 7, ...")]
)
def test_at_most_four_ranges_of_seeds_are_listed(seeds, text):
    assert seeds_text(seeds) == text
