"""When a comparison has a note on its limits, or a gap that keeps a gate from passing."""

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import stored

from splitbrain.experiments.compare.answer.doubts import DUE_TO_LAG
from splitbrain.experiments.compare.answer.gaps import late_machine, missing_checks, partial_runs
from splitbrain.experiments.compare.answer.notes import limits_of, notes_on_small_machines
from splitbrain.experiments.compare.comparison import JudgedRow
from splitbrain.experiments.compare.sides.pairing import ComparableSide, Matched, Side
from splitbrain.experiments.results.judge.judge import CLIENTS
from splitbrain.experiments.results.store.summary import LostClient, Stop


def sides_of(*runs_of_sides):
    sides = []
    for letter, title, runs in zip("abc", ("old", "new", "newer"), runs_of_sides, strict=False):
        ids, seeds = tuple(run.origin.run for run in runs), tuple(run.plan.seed for run in runs)
        sides.append(ComparableSide(Side(letter=letter, name="", label="", runs=ids, seeds=seeds, title=title), runs))
    return sides


def notes(a, *others, is_paired=True, alone=0):
    matched = {letter: Matched(a, b, is_paired, alone) for letter, b in zip("bc", others, strict=False)}
    return list(limits_of(sides_of(a, *others), matched, ()))


@pytest.mark.parametrize(
    ("seeds", "is_paired", "shared"),
    [([1, 2], False, ["too few seeds"]), ([2, 3], False, ["no seed"]), ([2], False, []), ([1, 2], True, [])],
)
def test_unpaired_runs_get_a_note_if_a_side_has_several_seeds(seeds, is_paired, shared):
    found = notes([stored(1)], list(map(stored, seeds)), is_paired=is_paired)
    assert [note.partition(",")[0] for note in found] == [f"old and new share {what}" for what in shared]


@pytest.mark.parametrize(
    ("baseline", "side", "phrase"),
    [
        ({}, {"duration_ns": 10**9}, "differ in duration or warm-up"),
        ({}, {"warm_up_ns": 7}, "differ in duration or warm-up"),
        ({"commit": "abc"}, {"commit": "abc-dirty"}, "uncommitted changes"),
        ({"commit": "abc"}, {"commit": "def"}, None),
        ({"fabric": "ray"}, {"fabric": "ray", "group": "g2"}, "at different times"),
        ({"fabric": "ray"}, {"fabric": "ray"}, None),
        ({"fabric": "ray"}, {"group": "g2"}, None),
        ({}, {"group": "g2"}, None),
    ],
)
def test_other_times_uncommitted_code_and_another_load_of_the_machine_get_a_note(baseline, side, phrase):
    found = notes([stored(**baseline)], [stored(**side)])
    assert [phrase in note for note in found] == ([True] if phrase else [])


def test_runs_without_a_partner_are_counted_only_between_two_sides():
    (note,) = notes([stored()], [stored()], alone=1)
    assert note == "left out of old and new: 1 run with no partner of their seed and variant"
    assert notes([stored()], [stored()], is_paired=False, alone=2)[0].endswith("a shared seed or no partner")
    assert notes([stored()], [stored()], [stored()], alone=1) == []


def test_a_note_counts_the_runs_on_too_small_a_machine():
    old, new = (side.side for side in sides_of([stored()], [stored(), stored(), stored()]))
    found = notes_on_small_machines([old, replace(new, too_small=2)])
    assert list(found) == ["new: the machine was too small for 2 of 3 runs"]


@pytest.mark.parametrize(
    ("too_small", "explains_change", "lines"),
    [
        (True, True, ["the machine was overloaded for new; repeat those runs on an idle machine"]),
        (True, False, ["the machine was overloaded for new; repeat those runs on an idle machine"]),
        (False, True, [DUE_TO_LAG]),
        (False, False, []),
    ],
)
def test_one_late_run_is_a_gap_and_so_is_a_change_that_lag_explains(too_small, explains_change, lines):
    sides = sides_of([stored()], [stored(), stored(too_small=too_small)])
    assert list(late_machine(sides, explains_change=explains_change)) == lines


def test_one_run_that_lost_clients_is_a_gap():
    sides = sides_of([stored()], [stored(), stored(lost_clients=(LostClient(node="c1", region="eu", time_ns=0),))])
    assert list(partial_runs(sides)) == ["new lost clients with a worker process; run it again"]


def test_so_is_one_that_was_stopped():
    sides = sides_of([stored()], [stored(), stored(stopped=Stop(condition="failed > 5", time_ns=0))])
    assert ["stop_when" in line for line in partial_runs(sides)] == [True]


@pytest.mark.parametrize(
    ("name", "kind", "has_it", "lines"),
    [
        ("set", "check", "a", ["new was not checked for set"]),
        ("set", "check", "b", ["old was not checked for set"]),
        (CLIENTS, "check", "b", [f"only new has a problem with {CLIENTS}"]),
        ("set", "expect", "a", []),
    ],
)
def test_a_check_of_only_one_side_is_a_gap(name, kind, has_it, lines):
    counts = {"counts_a": {}, "counts_b": {}, f"counts_{has_it}": {"true": 1}}
    row = JudgedRow(name=name, kind=kind, of="b", a=None, b=None, word="not comparable", **counts)
    found = missing_checks([side.side for side in sides_of([], [])], [row])
    assert [line.partition(";")[0] for line in found] == lines
