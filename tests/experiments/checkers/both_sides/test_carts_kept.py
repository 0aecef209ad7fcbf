"""`carts-kept` from both sides."""

import pytest
from support.histories import objects
from support.histories.planting import NEW, Do, kinds_named, planted, read

from splitbrain.experiments.measure.checkers.final_state.carts import carts_kept

ADD, REMOVE = Do(0, "add", "k0", NEW), Do(0, "remove", "k0", NEW, True)


def planters(items: tuple[int, ...]) -> dict[str, list[list[Do]]]:
    """By kind, ways to go wrong in the cart k0, which has these items."""
    without, with_new = read(1, "k0", (items,)), read(1, "k0", (items, (NEW,)))
    return {
        "item-lost": [[ADD, without], [ADD, REMOVE._replace(outcome="fail", result=None), without]],
        "item-returned": [[ADD, REMOVE, with_new], [ADD._replace(outcome="info"), REMOVE, with_new]],
        "item-doubled": [[ADD, read(1, "k0", ((NEW, *items, NEW),))]],
        "item-phantom": [[with_new], [ADD._replace(outcome="fail"), with_new], [with_new, ADD]],
    }


def test_a_correct_history_is_valid() -> None:
    assert {carts_kept(objects.carts(seed)[0]).valid for seed in range(40)} == {True}


def test_each_kind_is_found_where_it_is_planted() -> None:
    for seed in range(6):
        history, items = objects.carts(seed)
        assert kinds_named("carts-kept", lambda: carts_kept(history)) == set(planters(()))  # noqa: B023
        for kind, ways in planters(items["k0"]).items():
            for done in ways:
                assert carts_kept(planted(history, done)).evidence["counts"] == {kind: 1}, (seed, done)


@pytest.mark.parametrize("done", [[ADD], [read(1, "k0", ((),)), ADD]], ids=["no read", "a read before the add"])
def test_with_nothing_to_judge_the_verdict_is_unknown(done: list[Do]) -> None:
    assert carts_kept(planted([], done)).valid == "unknown"
