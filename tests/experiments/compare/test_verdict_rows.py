"""The word that each verdict gets."""

import pytest
import scipy
from support.stores.compared_runs import stored

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.verdict import result


class TestVerdicts:
    @pytest.mark.parametrize(
        ("a", "b", "word"),
        [
            ([True, True], [True, False], "worse"),
            ([True, False], [True, True], "better"),
            ([True, True], [True, True], "same"),
            ([False, True], [False, False], "same"),
            ([True, True], [True, "unknown"], "unknown"),
            ([False, True], [True, "unknown"], "unknown"),
            ([True, "unknown"], [False, True], "worse"),
        ],
    )
    @pytest.mark.parametrize("kind", ["verdicts", "expect"])
    def test_a_violation_that_was_not_there_is_worse(
        self, kind: str, a: list[object], b: list[object], word: str
    ) -> None:
        sides = [
            Runs(name, [stored(seed, {"ok": 5.0}, **{kind: {"it": value}}) for seed, value in enumerate(values, 1)])
            for name, values in (("a", a), ("b", b))
        ]
        (found,) = compare_sides(sides).judged
        assert (found.word, found.kind) == (word, "check" if kind == "verdicts" else "expect")

    @pytest.mark.costly
    @pytest.mark.parametrize(
        ("violated", "more", "word"),
        [
            ((0, 1), {}, "unknown"),
            ((1, 0), {}, "unknown"),
            ((0, 7), {}, "worse"),
            ((7, 0), {}, "better"),
            ((1, 3), {}, "same"),
            ((1, 8), {}, "worse"),
            ((0, 1), {"commit": "new"}, "worse"),
            ((0, 1), {"duration_ns": 1}, "worse"),
        ],
    )
    @pytest.mark.parametrize("fabric", ["sim", "ray"])
    def test_a_violation_that_equal_systems_can_give_is_tested(
        self, fabric: str, violated: tuple[int, int], more: dict[str, object], word: str
    ) -> None:
        """With other seeds on the simulator, and with the same seeds on Ray."""
        first = 0 if fabric == "ray" else 100
        a = [stored(seed, verdicts={"it": seed >= violated[0]}, fabric=fabric) for seed in range(8)]
        b = [stored(first + seed, verdicts={"it": seed >= violated[1]}, fabric=fabric, **more) for seed in range(8)]
        comparison = compare_sides([Runs("a", a), Runs("b", b)])
        (found,) = comparison.judged
        assert found.word == word
        assert ("may be chance" in result(comparison)) == (word == "unknown")
        if found.p is not None and fabric == "sim":
            assert found.p == pytest.approx(scipy.stats.fisher_exact([[one, 8 - one] for one in violated]).pvalue)

    def test_more_seeds_do_not_make_equal_code_worse(self) -> None:
        """The longer side finds a violation with a seed that the other one did not run."""
        few, many = (
            Runs(name, [stored(seed, verdicts={"it": seed != 17}, digest=f"d{seed}") for seed in range(1, last)])
            for name, last in (("few", 4), ("many", 31))
        )
        for sides in ([few, many], [many, few]):
            comparison = compare_sides(sides)
            assert [one.word for one in comparison.judged] == ["same"]
            assert not comparison.changed
            assert any(": 27 runs with no partner" in note for note in comparison.notes)

    def test_what_only_one_side_was_asked_is_not_comparable(self) -> None:
        sides = [Runs("a", [stored(verdicts={"linearizable": True})]), Runs("b", [stored()])]
        comparison = compare_sides(sides)
        assert comparison.judged[0].word == "not comparable"
        assert comparison.to_json()["verdicts"] == {"linearizable": {"a": True, "b": None}}

    def test_what_changed_comes_first(self) -> None:
        a = stored(verdicts={"x": True, "y": False, "z": True})
        b = stored(verdicts={"x": True, "y": True, "z": False})
        comparison = compare_sides([Runs("a", [a]), Runs("b", [b])])
        assert [(one.name, one.word) for one in comparison.judged] == [("z", "worse"), ("y", "better"), ("x", "same")]
        assert comparison.worse
