"""The lines that a comparison ends with."""

from support.stores.compared_runs import side

from splitbrain.experiments.compare import compare_sides
from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.compare.answer.verdict import result


def test_a_check_without_a_result_leaves_a_side_undecided() -> None:
    base = [100.0, 104.0, 97.0, 101.0, 99.0, 103.0]
    near = [value * (1.02 + index / 1e4) for index, value in enumerate(base)]
    sides = [
        side(name, "latency_p99_ms", values, verdicts={"liveness": "unknown"})
        for name, values in (("a", base), ("b", near), ("c", near))
    ]
    assert verdicts_of(compare_sides(sides, with_shift=False))[0].outcome == "undecided"


def test_many_sides_share_a_line() -> None:
    sides = [
        side(name, "latency_p99_ms", [5.0, 5.1, 5.2, 5.3, 5.4, 5.5], verdicts={"linearizable": name != "a"})
        for name in "abcdefgh"
    ]
    assert result(compare_sides(sides)) == (
        "Better than a: b, c, d, e, f, g and h. For example, b passes check linearizable."
    )
