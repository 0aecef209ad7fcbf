"""What limits the evidence of a comparison: its seeds, the chance of an election, lag, and uncommitted code."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import PLAN, side, stored
from support.stores.made_harms import EVERYONE, harm

from splitbrain.chaos.schedule import Step
from splitbrain.experiments.compare import compare_sides
from splitbrain.experiments.compare.answer import leaders
from splitbrain.experiments.compare.answer.findings import findings_of
from splitbrain.experiments.compare.answer.more_seeds import advised_seeds
from splitbrain.experiments.compare.answer.notes import _may_differ_in_uncommitted_code
from splitbrain.experiments.compare.designs.values import DesignColumn, Value
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.faults import has_unequal_times
from splitbrain.experiments.compare.users.machine_lag import Means, is_due_to_lag
from splitbrain.experiments.compare.users.new_harms import with_new_harms
from splitbrain.experiments.results.store.harms import Impact

KILL = Step(fault="kill", at_ns=2 * 10**9)


def part_of(a, b):
    return SimpleNamespace(matched={"b": Matched(a, b, paired=True, alone=0)}, point_title="")


@pytest.mark.parametrize(("counts", "advised"), [((5, 3, 4), 6), ((5, 1, 4), 8)])
def test_the_advice_doubles_the_fewest_seeds(counts, advised):
    assert advised_seeds(SimpleNamespace(sides=[SimpleNamespace(seeds=range(count)) for count in counts])) == advised


@pytest.mark.parametrize(
    ("baseline", "other", "expected"),
    [("xyx", "xxy", True), ("xy", "xy", False), ("xy", "zx", False), ("xy", "xx", True)],
)
def test_runs_end_with_other_leaders_if_they_began_alike(baseline, other, expected, monkeypatch):
    a, b = stored(chaos=(KILL,)), stored(chaos=(KILL,))
    monkeypatch.setattr(leaders, "_leaders_regions", lambda run: list(map(set, baseline if run is a else other)))
    assert leaders.ends_with_other_leader(part_of([a], [b]), "b") is expected


@pytest.mark.parametrize(("choices", "letters"), [((1, None), "ab"), ((1, 2), "")])
def test_first_leaders_are_chance_unless_every_side_chose_one(choices, letters):
    runs = [[stored(system=replace(PLAN.system, settings={"first_leader": choice}))] for choice in choices]
    assert "".join(leaders.first_leaders(dict(zip("ab", runs, strict=True)))) == letters


@pytest.mark.parametrize(("commit", "expected"), [("abc", False), ("abc-dirty", True)])
def test_only_a_dirty_commit_may_hide_other_code(commit, expected):
    assert _may_differ_in_uncommitted_code([stored(commit="abc"), stored(commit=commit)]) is expected


@pytest.mark.parametrize(
    ("best", "has_equal_lag", "expected"),
    [
        ((50, 10), True, False),
        ((50, 10), False, True),
        ((20, 2), True, True),
        ((55, 30), True, True),
        ((61, 20), False, False),
    ],
)
def test_a_change_outlasts_equal_lag_if_it_keeps_its_ratio_and_a_quarter_of_its_difference(
    best, has_equal_lag, expected
):
    assert is_due_to_lag(Means(100, 20), Means(*best), has_equal_lag=has_equal_lag) is expected


@pytest.mark.parametrize(("seeds", "certainty"), [(4, "POSSIBLE"), (5, "PROBABLE")])
def test_a_new_harm_in_all_seeds_is_probable_from_five_on(seeds, certainty):
    """Four harmed seeds of eight fall on one given side with a chance of 1/70, and five of ten with 1/252."""

    def runs(*harms):
        return [
            stored(seed, {"operations": 1_000}, impact=Impact(users=EVERYONE, harms=harms)) for seed in range(seeds)
        ]

    (found,) = with_new_harms([], part_of(runs(), runs(harm(count=20))), "b")
    assert (found.word, found.certainty.name, found.values) == ("worse", certainty, (0, 0.02))


def test_without_scenarios_other_times_are_what_the_user_compares():
    a, b = stored(chaos=(KILL,)), stored(chaos=(replace(KILL, at_ns=1),))
    assert not has_unequal_times(Matched([a], [b], paired=True, alone=0))


@pytest.mark.parametrize(("chaos", "is_calm"), [((), True), ((KILL,), False)])
def test_a_finding_is_calm_only_if_neither_side_has_faults(chaos, is_calm):
    old, new = side("old", "latency_p50_ms", [1] * 5), side("new", "latency_p50_ms", [9] * 5, chaos=chaos)
    part = replace(compare_sides([old, new]), matched=part_of(old.runs, new.runs).matched)
    assert [found.is_calm for found in findings_of(part, "b")] == [is_calm]


def test_a_harm_occurs_if_any_design_has_it():
    assert DesignColumn("", "", (Value("0", 0), Value("3", 3))).occurs
    assert not DesignColumn("", "", (Value("0", 0), Value())).occurs
