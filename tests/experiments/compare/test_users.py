"""The laws of the verdict on users, and its error rates."""

from collections import Counter
from dataclasses import replace
from io import StringIO
from random import Random

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from rich.console import Console
from support.stores.changed_cells import changed_cells
from support.stores.made_up_users import Harm, compared, table

from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.compare.answer.verdict import result
from splitbrain.experiments.compare.users.user_changes import Certainty
from splitbrain.experiments.pipeline.comparisons import markdown, print_comparison
from splitbrain.experiments.views.report import changes
from splitbrain.experiments.views.report.markup import join
from splitbrain.experiments.views.report.users_view import users_compared
from splitbrain.experiments.views.terminal.comparison_junit import junit

FUNCTIONS = ("read", "write")
HARMS = st.builds(
    Harm, st.sampled_from(["slow", "down", "stale"]), st.integers(0, 1), st.sampled_from(FUNCTIONS), st.integers(0, 3)
)
SIDES = st.tuples(st.integers(0, 1_000), st.lists(HARMS, max_size=2))
SEEDS = st.sampled_from([1, 3, 6])
NINE = {"regions": [f"r{index}" for index in range(9)], "faults": 40}
few = settings(max_examples=max(8, settings().max_examples // 4))


def tables(first, harms=(), *, seeds=8, **shape):
    return [table(first + seed, harms, **shape) for seed in range(seeds)]


def fails(comparison):
    return gate_of(comparison, "worse").outcome == "failed"


@pytest.mark.costly
@few
@given(SIDES, SIDES, SEEDS, st.sampled_from(["sim", "ray"]))
def test_swapped_sides_give_the_mirrored_verdict(a, b, seeds, fabric):
    a, b = tables(*a, seeds=seeds), tables(*b, seeds=seeds, step="kill")
    there, back = compared(a, b, fabric=fabric), compared(b, a, fabric=fabric)
    mirror = {"better": "worse", "worse": "better"}
    mirrored = {cell._replace(a=cell.b, b=cell.a, word=mirror[cell.word]) for cell in changed_cells(back)}
    assert set(changed_cells(there)) == mirrored
    (forward,), (backward,) = verdicts_of(there), verdicts_of(back)
    assert [loss.values for loss in forward.losses] == [gain.values[::-1] for gain in backward.gains]
    assert [gain.values for gain in forward.gains] == [loss.values[::-1] for loss in backward.losses]
    assert (gate_of(there, "worse").outcome == "failed") == bool(forward.losses)


def test_a_late_answer_is_better_than_none():
    failing = tables(0, hits=1)
    late = [
        replace(one, requests={group: own._replace(answered=own.sizes > 0) for group, own in one.requests.items()})
        for one in failing
    ]
    assert "it responds to 100% of requests" in result(compared(failing, late))
    assert fails(compared(late, failing))


@pytest.mark.costly
@few
@given(SIDES, SIDES, SEEDS)
def test_names_and_order_change_nothing(a, b, seeds):
    def facts(order, **names):
        comparison = compared(*(tables(*side, seeds=seeds, **names)[::order] for side in (a, b)))
        return Counter(cell._replace(window="", users="") for cell in changed_cells(comparison))

    assert facts(1) == facts(-1, regions=("z", "a"), step="drain")


@pytest.mark.costly
@few
@given(HARMS, st.integers(0, 1_000), st.booleans())
def test_a_large_change_for_any_group_in_any_window_is_in_the_verdict(harm, first, times_vary):
    a, b = ([table(first + seed, own, delay_s=seed / 8 * times_vary) for seed in range(8)] for own in ([], [harm]))
    comparison = compared(a, b)
    assert fails(comparison)
    assert f"r{harm.region}" in result(comparison)
    sure = [cell for cell in changed_cells(comparison) if cell.certainty is Certainty.SURE]
    # Only the harmed function has rows of stale reads, so those are titled by their region alone.
    users = f"users in r{harm.region}" if harm.kind == "stale" else f"{harm.function}s from r{harm.region}"
    assert users in {cell.users for cell in sure if cell.word == "worse"}


def test_eight_seeds_find_waits_that_are_three_tenths_longer():
    def slower(own):
        return own._replace(ended_ns=own.due_ns + (own.ended_ns - own.due_ns) * 13 // 10)

    others = [replace(one, requests={group: slower(own) for group, own in one.requests.items()}) for one in tables(50)]
    assert gate_of(compared(tables(0), others, first=50), "worse").reason.startswith("new has a median latency of ")


def test_every_view_says_who_lost_when_and_how_much():
    comparison = compared(tables(0), tables(0, [Harm("slow", 1, "write", 3)]))
    (row,) = (row for row in changed_cells(comparison) if row.window == "after crash (15 to 20 s)")
    assert row.b == pytest.approx(2 * row.a)
    assert f"75 ms for writes from r1, not 38 ms, {row.window}" in result(comparison)  # of the answered ones
    out = Console(file=StringIO(), width=120)
    print_comparison(out, comparison)
    for view in (
        " ".join(out.file.getvalue().split()),
        markdown(comparison),
        junit(comparison).decode(),
        join(changes.verdict(comparison)),
    ):
        assert all(text in view for text in (row.window, "75 ms", "worse"))


@pytest.mark.parametrize(("fabric", "outcome"), [("sim", "failed"), ("ray", "undecided")])
def test_one_seed_states_a_large_change_only_if_equal_sides_would_agree(fabric, outcome):
    comparison = compared([table(0)], [table(0, [Harm("slow", 0, "read", None)])], fabric=fabric)
    assert ("worse than old: it has a median latency of 6 ms for reads from r0" in result(comparison)) == (
        outcome == "failed"
    )
    assert gate_of(comparison, "worse").outcome == outcome


@pytest.mark.parametrize(
    ("metric", "has_requests", "named", "votes"),
    [
        ("elections", True, (), False),
        ("elections", False, (), True),
        ("elections", True, ("elections < 99",), True),
        ("writes_lost", True, (), True),
    ],
)
def test_which_metrics_vote(metric, has_requests, named, votes):
    runs = tables(0) if has_requests else [replace(one, requests={}) for one in tables(0)]
    comparison = compared(runs, runs, metrics=({metric: 1}, {metric: 9}), group_expect=named)
    assert fails(comparison) == (b"<failure" in junit(comparison)) == votes
    assert (comparison.shown[0].name, comparison.shown[0].word) == (metric, "worse")


def test_the_page_of_a_trade_off_marks_both_groups():
    comparison = compared(*(tables(0, [Harm("slow", region, "read", None)]) for region in (0, 1)))
    assert "Trade-off" in join(changes.verdict(comparison))
    rows = str(users_compared(comparison)).split("<tr>")
    for users, word in (("reads from r0", "better"), ("reads from r1", "worse")):
        assert any(users in row and f"<em>{word}</em>" in row for row in rows)


def test_different_faults_at_one_time_share_a_window():
    comparison = compared([table(0, hits=0, step="kill")], [table(0, hits=1)])
    assert "during crash/kill (5 to 10 s)" in {row.window for row in changed_cells(comparison)}


def test_a_side_without_faults_is_cut_like_one_whose_times_vary():
    calm = [replace(one, faults=()) for one in tables(0, seeds=3, hits=0)]
    comparison = compared(calm, [table(seed, hits=1, delay_s=seed) for seed in range(3)])
    assert "during crash" in {row.window for row in changed_cells(comparison)}


@pytest.mark.slow
@pytest.mark.parametrize("first", [0, 50], ids=["paired", "unpaired"])
@pytest.mark.parametrize("seeds", [5, 8])
@pytest.mark.sampled(every=3)
def test_equal_sides_seldom_differ(seeds, first):
    """Paired runs are independent here, which is the worst case."""
    luck, pool = Random(seeds), tables(0, seeds=100, faults=3)
    drawn = (luck.sample(pool, 2 * seeds) for _ in range(100))
    alarms = sum(compared(runs[:seeds], runs[seeds:], first=first).changed for runs in drawn)
    print(f"{seeds} seeds: {alarms} false alarms in 100")
    assert alarms <= 5


@pytest.mark.slow
@pytest.mark.parametrize("first", [0, 50], ids=["paired", "unpaired"])
@pytest.mark.parametrize(("kind", "window"), [("slow", None), ("slow", 31), ("slow", 60), ("down", 31), ("down", 62)])
@pytest.mark.sampled(every=3)
def test_eight_seeds_find_one_group_among_nine_regions_and_forty_faults(kind, window, first):
    comparison = compared(tables(0, **NINE), tables(first, [Harm(kind, 4, "write", window)], **NINE), first=first)
    assert fails(comparison)
    assert "r4" in result(comparison)
