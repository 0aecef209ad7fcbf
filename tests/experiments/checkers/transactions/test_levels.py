"""Each level that is decided, against its definition; and the names of levels."""

import pytest
from support.histories.isolation import AXIOMS, COMMITTED, keeps, weakly_isolated
from support.histories.transactions import Txn, as_registers, at_once, history_of, in_turn
from support.search import sized

from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.transactions import observed, visibility
from splitbrain.experiments.measure.checkers.transactions.levels import LEVELS, certain
from splitbrain.experiments.measure.checkers.transactions.list_append import list_append
from splitbrain.experiments.measure.checkers.transactions.rw_register import rw_register


@pytest.mark.costly
@pytest.mark.parametrize(
    "seeds", [range(12), pytest.param(range(12, sized(112, search=1_000)), marks=pytest.mark.slow)]
)
@pytest.mark.parametrize(
    ("model", "deletes"),
    [("list-append", False), ("rw-register", False), ("rw-register", True), ("predicate", False), ("predicate", True)],
)
@pytest.mark.sampled(every=4)
def test_small_histories_are_judged_as_by_the_definitions(model: str, deletes: bool, seeds: range) -> None:
    undecided = set()  # with deletes, a read of nothing has many possible sources, and their search has a budget
    for seed in seeds:
        txns, initial = weakly_isolated(seed, model, deletes=deletes)
        truth = {level: keeps(txns, level, initial) for level in (*AXIOMS, *COMMITTED)}
        for level in ["strict-serializable"] if truth["strict-serializable"] else truth:
            verdict = CHECKERS[model].function(history_of(txns), consistency=level, initial=initial or None)
            if deletes and verdict.valid == "unknown" and "not all were tried" in verdict.reason:
                undecided.add(seed)
            else:
                assert verdict.valid is truth[level] or not verdict.checked, (seed, level)
            assert not any(truth.get(one) for one in verdict.evidence["breaks"]), (seed, level)
            assert all(truth.get(one, True) for one in certain(verdict.evidence["keeps"])), (seed, level)
    assert len(undecided) <= len(seeds) // 100


@pytest.mark.costly
@pytest.mark.parametrize(
    ("txns", "kept", "broken"),
    [
        (at_once("x+1 y+1", "y= x=1"), "monotonic-atomic-view", "read-atomic"),
        (at_once("x+1 y+1", "x=1 y="), "read-committed", "monotonic-atomic-view"),
        (at_once("x+1 y+1", "x+2", "y= x=1,2"), "monotonic-atomic-view", "read-atomic"),  # the list shows its 1
        (at_once("x+1", "x=1 y+1", "y=1 x="), "ROLA", "causal-cerone"),
        (at_once("x+1 y+1", "x+2 z+2", "z=2 y=", "x=1,2"), "causal-cerone", "parallel-snapshot-isolation"),
        (at_once("x= x+1", "x= x+2"), "prefix", "ROLA"),
        (at_once("x+1", "y+1", "x=1 y=", "y=1 x="), "causal", "prefix"),
        (at_once("x= y+1 z+1", "y= x+2 z+2"), "prefix", "snapshot-isolation"),  # in either order of z
        (in_turn("x+1", "x=", processes=(0, 0)), "causal-cerone", "causal"),
        (in_turn("x= y+1", "y= x+1", processes=(0, 0)), "strong-read-committed", "strong-session-snapshot-isolation"),
        (in_turn("x=1", "x+1", processes=(0, 0)), "strong-read-uncommitted", "strong-session-read-committed"),
        (in_turn("x=1", "x+1"), "strong-session-read-committed", "strong-read-committed"),
        (in_turn("x+1", "x+2", "x=2,1", processes=(0, 0, 1)), "read-committed", "strong-session-read-uncommitted"),
        (in_turn("x+1", "x+2", "x=2,1"), "strong-session-read-uncommitted", "strong-read-uncommitted"),
    ],
)
def test_neighbouring_levels_are_told_apart(txns: list[Txn], kept: str, broken: str) -> None:
    assert list_append(history_of(txns), consistency=kept).valid is True
    assert list_append(history_of(txns), consistency=broken).valid is False


def test_half_a_transaction_is_found_however_long_ago_it_was_written() -> None:
    texts = ["x:=1 y:=1", *["z="] * 1_100, "x=1 x:=2 y:=2", "x=2 y=1"]
    history = history_of(one._replace(steps=as_registers(one.steps)) for one in in_turn(*texts))
    assert rw_register(history, consistency="serializable").valid is False


@pytest.mark.parametrize("level", ["read-atomic", "causal-cerone", "ROLA"])
def test_a_search_that_runs_out_of_budget_gives_unknown(level: str, monkeypatch: pytest.MonkeyPatch) -> None:
    for module, name in ((visibility, "STEPS"), (visibility, "STEPS_A_READ"), (observed, "STEPS"), (observed, "SORTS")):
        monkeypatch.setattr(module, name, 0)
    verdict = list_append(history_of(at_once("x+1 y+1", "y= x=1")), consistency=level)
    assert (verdict.valid, "budget" in verdict.reason) == ("unknown", True)


@pytest.mark.parametrize(
    ("name", "level"),
    [
        ("update-atomic", "ROLA"),
        (":PL-2+", "consistent-view"),
        ("1SR", "serializable"),
        ("view-serializable", "serializable"),
        ("session-serializable", "strong-session-serializable"),
    ],
)
def test_another_name_of_a_level_is_judged_as_that_level(name: str, level: str) -> None:
    verdict = list_append(history_of(at_once("x= x+1", "x= x+2")), consistency=name)
    assert (verdict.valid, verdict.evidence["consistency"]) == (False, level)


@pytest.mark.parametrize("name", ["linearizable", "sequential", "PRAM", "read-your-writes"])
def test_a_model_of_single_objects_holds_if_a_level_implies_it_and_is_never_ruled_out(name: str) -> None:
    assert list_append(history_of(in_turn("x+1", "x=1")), consistency=name).valid is True
    assert list_append(history_of(at_once("x+1 y+1", "x=1 y=")), consistency=name).valid == "unknown"


@pytest.mark.parametrize("level", LEVELS)
def test_no_level_lets_a_transaction_miss_its_own_write(level: str) -> None:
    assert list_append(history_of(at_once("x+1 x=")), consistency=level).valid is False


def test_read_committed_lets_a_transaction_read_two_values_of_a_key() -> None:
    assert list_append(history_of(at_once("x+1", "x= x=1")), consistency="read-committed").valid is True
