"""Which runs stand on which side, and what the sides don't share."""

from itertools import permutations
from typing import Any

import msgspec
import pytest
from support.stores.compared_runs import PLAN, stored

from splitbrain.experiments.compare import Runs, by_point, compare_sides
from splitbrain.experiments.compare.sides.pairing import grouped, match
from splitbrain.experiments.define.plan import Step, WorkloadPlan
from splitbrain.experiments.text.bad_request import BadRequest


def differs(a: dict[str, Any], b: dict[str, Any]) -> dict[str, dict[str, Any]]:
    """What two runs with these fields don't share."""
    comparison = compare_sides([Runs("a", [stored(**a)]), Runs("b", [stored(**b)])])
    return {one.path: one.values for one in comparison.differs}


def raft(**settings: Any) -> Any:
    return msgspec.structs.replace(PLAN.system, settings=settings)


def cluster(**fields: Any) -> Any:
    return msgspec.structs.replace(PLAN.cluster, **fields)


class TestDifferences:
    def test_equal_runs_share_everything(self) -> None:
        assert differs({}, {}) == {}

    @pytest.mark.parametrize(
        ("a", "b", "expected"),
        [
            ({"seed": 1}, {"seed": 2}, {"seed": {"a": 1, "b": 2}}),
            ({}, {"variant": "v"}, {"variant": {"a": None, "b": "v"}}),
            ({}, {"duration_ns": 500_000_000}, {"duration": {"a": "10s", "b": "500ms"}}),
            (
                {"system": raft(pre_vote=True)},
                {"system": raft(pre_vote=False)},
                {"system.raft.pre_vote": {"a": True, "b": False}},
            ),
            (
                {"system": raft(election_timeout_ns=[10**9, 2 * 10**9])},
                {"system": raft(election_timeout_ns=[10**8, 10**8])},
                {"system.raft.election_timeout": {"a": "1s..2s", "b": "100ms..100ms"}},
            ),
            ({}, {"cluster": cluster(fsync_ns=5_000_000)}, {"cluster.fsync": {"a": "1ms", "b": "5ms"}}),
            ({}, {"cluster": cluster(cpu_message_ns=50_000)}, {"cluster.cpu.message": {"a": None, "b": "50us"}}),
            ({}, {"cluster": cluster(bandwidth_bits_s=8_000_000)}, {"cluster.bandwidth": {"a": None, "b": "1MB/s"}}),
            ({}, {"cluster": cluster(regions=("lan",) * 5)}, {"cluster.nodes": {"a": 3, "b": 5}}),
            (
                {"chaos": (Step(fault="crash", settings={"nodes": ["n1"]}, at_ns=10**9),)},
                {"chaos": (Step(fault="crash", settings={"nodes": ["n1"]}, at_ns=2 * 10**9),)},
                {"chaos.0.at": {"a": "1s", "b": "2s"}},
            ),
            (
                {"chaos": (Step(fault="crash", settings={"nodes": ["n1"]}, at_ns=10**9),)},
                {"chaos": (Step(fault="crash", settings={"nodes": ["leader"]}, at_ns=10**9),)},
                {"chaos.0.crash.nodes": {"a": "n1", "b": "leader"}},
            ),
            (
                {},
                {"workloads": (WorkloadPlan(called="register", name="register", settings={"clients": 9}),)},
                {"workload.register.clients": {"a": 3, "b": 9}},
            ),
            ({"machine": {"cpus": 2}}, {"machine": {"cpus": 8}}, {"machine.cpus": {"a": 2, "b": 8}}),
            ({"versions": {"ray": "2"}}, {"versions": {}}, {"versions.ray": {"a": "2", "b": None}}),
            ({"commit": "abc"}, {"commit": "def"}, {"commit": {"a": "abc", "b": "def"}}),
        ],
    )
    def test_what_differs_is_named_in_the_words_of_a_file(
        self, a: dict[str, Any], b: dict[str, Any], expected: dict[str, Any]
    ) -> None:
        assert differs(a, b) == expected

    def test_another_system_is_one_difference_and_not_all_of_its_settings(self) -> None:
        other = {"system": msgspec.structs.replace(PLAN.system, name="bully", settings={})}
        assert differs({}, other) == {"system": {"a": "raft", "b": "bully"}}

    def test_a_setting_that_another_version_had_is_shown_as_it_stands(self) -> None:
        assert differs({"system": raft(speed=1)}, {"system": raft(speed=2)})["system.raft.speed"] == {"a": 1, "b": 2}

    def test_what_expectations_say_is_no_setting(self) -> None:
        assert differs({"claims": ()}, {"group_expect": ("a.ok >= 1",), "left_out": ("crash",)}) == {}

    def test_a_side_whose_runs_differ_has_the_list_of_its_values(self) -> None:
        a, b = ([stored(seed) for seed in seeds] for seeds in ((1, 2, 10), (1, 2)))
        (one,) = compare_sides([Runs("a", a), Runs("b", b)]).differs
        assert one.values == {"a": [1, 2, 10], "b": [1, 2]}

    def test_uncommitted_changes_are_told(self) -> None:
        runs = [Runs(name, [stored(commit="abc-dirty")]) for name in "ab"]
        assert any("had uncommitted changes" in note for note in compare_sides(runs).notes)


class TestGrouping:
    def test_runs_are_split_by_a_setting(self) -> None:
        runs = [stored(seed, system=raft(pre_vote=value)) for seed in (1, 2) for value in (True, False)]
        assert [(one.name, len(one.runs)) for one in grouped(runs, "system.raft.pre_vote")] == [
            ("pre_vote=true", 2),
            ("pre_vote=false", 2),
        ]

    @pytest.mark.parametrize("path", ["variant", "fabric", "commit", "machine.cpus", "cluster.nodes", "group"])
    def test_runs_are_split_by_where_they_come_from(self, path: str) -> None:
        fields: dict[str, list[Any]] = {
            "variant": ["x", "y"],
            "fabric": ["sim", "ray"],
            "commit": ["abc", "def"],
            "machine": [{"cpus": 2}, {"cpus": 4}],
            "cluster": [cluster(regions=("lan",) * number) for number in (3, 5)],
            "group": ["g1", "g2"],
        }
        field = path.partition(".")[0]
        runs = [stored(seed, **{field: value}) for seed in (1, 2) for value in fields[field]]
        assert [len(one.runs) for one in grouped(runs, path)] == [2, 2]

    def test_runs_are_split_by_a_place_in_the_matrix(self) -> None:
        runs = [stored(matrix={"chaos.storm.at": value}) for value in ("1s", "2s")]
        assert [one.name for one in grouped(runs, "chaos.storm.at")] == ["at=1s", "at=2s"]

    @pytest.mark.parametrize(
        ("path", "says"), [("system.raft.pre_vot", "did you mean system.raft.pre_vote"), ("fabric", "sim in all runs")]
    )
    def test_what_splits_nothing_is_refused(self, path: str, says: str) -> None:
        with pytest.raises(BadRequest, match=says):
            grouped([stored(), stored()], path)

    def test_a_group_is_split_by_variant_and_matrix(self) -> None:
        runs = [stored(variant=name, matrix={"a.b": 1}) for name in ("x", "y")]
        assert [one.name for one in by_point(runs)] == ["x b=1", "y b=1"]

    def test_the_variants_stand_in_the_order_of_their_file_whichever_ran_first(self) -> None:
        written = [("old", 1, 0), ("old", 2, 1), ("new", 1, 2), ("new", 2, 3)]
        for ran in permutations(written):
            runs = [stored(seed, variant=name, place=place) for name, seed, place in ran]
            assert [side.name for side in by_point(runs)] == ["old", "new"]
            assert [side.name for side in grouped(runs, "variant")] == ["variant=old", "variant=new"]

    def test_more_sides_than_letters_are_refused(self) -> None:
        with pytest.raises(BadRequest, match="703 designs"):
            compare_sides([Runs(str(number), [stored()]) for number in range(703)])


class TestMatching:
    def test_groups_with_the_same_variants_pair_within_each(self) -> None:
        a, b = ([stored(seed, variant=name) for seed in (1, 2) for name in "xy"] for _ in "ab")
        matched = match(a, b[::-1])
        assert matched.paired
        for one, other in zip(matched.a, matched.b, strict=True):
            assert (one.plan.seed, one.plan.variant) == (other.plan.seed, other.plan.variant)

    @pytest.mark.parametrize(
        ("left", "right", "expected"),
        [
            ("xy", "yx", []),
            ("xy", "y", ["left out of a, with no partner in b: x"]),
            ("xy", "zxy", ["left out of b, with no partner in a: z"]),
            ("xy", "yz", ["left out of a, with no partner in b: x", "left out of b, with no partner in a: z"]),
        ],
    )
    def test_a_variant_without_a_partner_is_named(self, left: str, right: str, expected: list[str]) -> None:
        a, b = ([stored(seed, variant=name) for seed in (1, 2) for name in names] for names in (left, right))
        notes = compare_sides([Runs("a", a), Runs("b", b)]).notes
        assert [note for note in notes if "no partner" in note] == expected
        matched = match(a, b)
        assert [run.plan.variant for run in matched.a] == [run.plan.variant for run in matched.b]

    def test_runs_without_a_partner_are_counted_unless_their_variant_is_named(self) -> None:
        a = [stored(seed, variant=name) for seed in (1, 2, 3) for name in "xy"]
        b = [stored(seed, variant="y") for seed in (1, 2)]
        assert [note for note in compare_sides([Runs("a", a), Runs("b", b)]).notes if "no partner" in note] == [
            "left out of a, with no partner in b: x",
            "left out of a and b: 1 run with no partner of their seed and variant",
        ]

    def test_pooled_variants_are_averaged_even_if_the_sides_share_none(self) -> None:
        a = [stored(metrics={"latency_p99_ms": value}, variant=name) for name, value in (("x", 2.0), ("y", 8.0))]
        b = [stored(metrics={"latency_p99_ms": 4.0}, variant="z")]
        assert compare_sides([Runs("a", a), Runs("b", b)], pooled=True).metrics[0].ratio == pytest.approx(1)

    def test_a_split_by_one_axis_pairs_by_the_others(self) -> None:
        runs = [stored(variant=name, matrix={"rate": rate}) for name in "xy" for rate in (1, 2)]
        slow, fast = grouped(runs[1:], "rate")[::-1]
        matched = match(slow.runs, fast.runs)
        assert ([run.plan.variant for run in (*matched.a, *matched.b)], matched.alone) == (["y", "y"], 1)

    def test_sides_without_a_common_seed_are_compared_in_their_common_places_only(self) -> None:
        matched = match([stored(1, variant=name) for name in "xy"], [stored(2, variant=name) for name in "yz"])
        assert ([run.plan.variant for run in (*matched.a, *matched.b)], matched.paired) == (["y", "y"], False)

    def test_a_few_common_seeds_are_given_up_for_many_others(self) -> None:
        matched = match([stored(seed) for seed in range(1, 9)], [stored(seed) for seed in range(8, 16)])
        assert (matched.paired, len(matched.a), len(matched.b), matched.alone) == (False, 7, 7, 2)

    def test_seeds_on_an_axis_are_seeds_and_no_places(self) -> None:
        a, b = (
            Runs(name, [stored(seed, {"ok": seed}, matrix={"seed": seed}, params={"seed": seed}) for seed in seeds])
            for name, seeds in (("a", (1, 2, 3)), ("b", (4, 5, 6)))
        )
        assert compare_sides([a, b]).metrics[0].low is not None

    def test_variants_of_one_name_each_pair_by_seed_alone(self) -> None:
        matched = match([stored(seed, variant="x") for seed in (1, 2)], [stored(seed, variant="y") for seed in (2, 3)])
        assert [(one.plan.seed, other.plan.seed) for one, other in zip(matched.a, matched.b, strict=True)] == [(2, 2)]
        assert matched.alone == 2
