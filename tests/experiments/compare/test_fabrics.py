"""Two sides that differ only in their fabric agree or differ, and keep their outcome and their gate."""

import sys
import sysconfig

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import PLAN, stored

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.verdict import outcome_records, verdict_sentences
from splitbrain.experiments.results.store.harms import Impact
from splitbrain.experiments.results.store.origin import versions
from splitbrain.experiments.views.designs.texts import facts

USUAL = {"availability": 0.8, "latency_p50_ms": 100, "stale_reads_share": 0.5, "writes_lost": 0}


def compared(metrics, *, variants=(None,), **more):
    def runs(metrics, **more):
        options = {"verdicts": {"set": True}, **more}
        return [stored(1, USUAL | metrics, variant=variant, **options) for variant in variants]

    return compare_sides([Runs("sim", runs({})), Runs("ray", runs(metrics, fabric="ray", **more))])


def test_the_sentence_has_what_agrees_and_what_differs():
    comparison = compared({"availability": 0.81, "latency_p50_ms": 120, "stale_reads_share": 0.502})
    assert verdict_sentences(comparison) == [
        "The simulator and Ray agree in their checks, availability (80% and 81%) and stale reads (50%); "
        "they differ in latency p50 (100 ms and 120 ms)."
    ]


@pytest.mark.parametrize(
    ("name", "agreeing", "differing"),
    [("availability", 0.785, 0.775), ("latency_p50_ms", 104, 106), ("stale_reads_share", 0.54, 0.56)],
)
def test_numbers_agree_within_what_matters_or_a_tenth_of_their_harm(name, agreeing, differing):
    assert "differ" not in verdict_sentences(compared({name: agreeing}))[0]
    assert "differ" in verdict_sentences(compared({name: differing}))[0]


def test_a_failed_check_differs_and_keeps_its_outcome():
    comparison = compared({"writes_lost": 3}, verdicts={"set": False})
    (record,) = outcome_records(comparison)
    assert "differ in check set (passed and failed) and lost writes (0 and 3)" in record["text"]
    assert (record["outcome"], gate_of(comparison, "worse").outcome) == ("undecided", "undecided")


def test_a_number_that_lag_leaves_open_neither_agrees_nor_differs():
    impact = Impact(lag_factors={"latency_p50_ms": 2}, lag_margin_ms=0)
    (text,) = verdict_sentences(compared({"latency_p50_ms": 200}, impact=impact))
    assert text.endswith("stale reads (50%); scheduling delay makes latency p50 uncertain.")


def test_each_design_gets_a_sentence_unless_they_are_many():
    assert [text[:6] for text in verdict_sentences(compared({}, variants="xy"))] == ["x: the", "y: the"]
    assert verdict_sentences(compared({}, variants="vwxyz")) == [
        "In 5 of 5 cases, the simulator and Ray agree in everything."
    ]
    count, *differing, rest = verdict_sentences(compared({"latency_p50_ms": 200}, variants="uvwxyz"))
    assert (count[:15], len(differing), rest) == ("In 0 of 6 cases", 4, "`--full` also shows y and z.")


def test_a_difference_in_a_few_seeds_is_no_agreement():
    def run(seed, fabric, *, is_harmed, fails):
        metrics = USUAL | ({"availability": 0.4, "writes_lost": 2} if is_harmed else {})
        return stored(seed, metrics, fabric=fabric, verdicts={"set": not fails})

    sim = [run(seed, "sim", is_harmed=False, fails=seed < 1) for seed in range(8)]
    ray = [run(seed, "ray", is_harmed=seed < 3, fails=True) for seed in range(8)]
    (text,) = verdict_sentences(compare_sides([Runs("sim", sim), Runs("ray", ray)]))
    assert text.endswith(
        "they differ in check set (failed in 1 of 8 and failed in 8 of 8), "
        "availability (80% and 40%) in the run that changed most (3 of 8 changed) "
        "and lost writes (0 and 2) in the run that changed most (3 of 8 changed)."
    )


def test_a_variant_that_ran_on_one_fabric_only_is_left_out():
    sim = [stored(1, USUAL, variant="x"), stored(1, USUAL, variant="y", duration_ns=10**9)]
    comparison = compare_sides([Runs("sim", sim), Runs("ray", [stored(1, USUAL, variant="x", fabric="ray")])])
    assert "agree in availability" in verdict_sentences(comparison)[0]


def test_another_setting_makes_it_a_comparison_of_designs():
    other = replace(PLAN.system, settings=PLAN.system.settings | {"pre_vote": True})
    assert "agree" not in " ".join(verdict_sentences(compared({}, system=other)))


def test_the_demos_first_run_is_of_the_same_release_although_nothing_was_installed(monkeypatch):
    installed = versions()
    with monkeypatch.context() as patch:
        patch.setattr(sys, "path", [sysconfig.get_path("stdlib")])
        from_source = versions.__wrapped__()
    assert from_source["splitbrain"] == installed["splitbrain"]
    sides = [Runs("sim", [stored(1, USUAL, versions=from_source)])]
    sides.append(Runs("ray", [stored(1, USUAL, versions=installed, fabric="ray")]))
    assert facts(compare_sides(sides))[0].endswith("the runs differ in fabric")
