"""The sentences with which a group's page begins claim no more than its runs show."""

import re
from html import unescape

import pytest
from support.stores.made_store import make_run

from splitbrain.experiments.checkers.verdict import Verdict
from splitbrain.experiments.checkers.violation import Violation
from splitbrain.experiments.report.answer import answer, checks_table
from splitbrain.experiments.report.bundle import by_interest
from splitbrain.experiments.store import find_group

PASSED = Verdict(valid=True, checked=1)
UNKNOWN = Verdict(valid="unknown", checked=0, reason="nothing to check")


def failed(*messages):
    violations = tuple(Violation(property=message, text=f"on n1: {message}") for message in messages)
    return Verdict(valid=False, checked=1, reason=violations[0].text, violations=violations)


def group(store, **variants):
    """A run for each verdict of each variant; None is a run that was cut off."""
    cases = [(name, seed, verdict) for name, verdicts in variants.items() for seed, verdict in enumerate(verdicts)]
    for number, (name, seed, verdict) in enumerate(cases):
        ending = {"verdicts": {"invariants": verdict}} if verdict else {"ended": False}
        make_run(store, number, group="g", variant=name, seed=seed, **ending)
    return find_group(store, "g")


def text_of(markup):
    return unescape(re.sub("<[^>]*>", "", markup))


def sentences(runs):
    return [text_of(found) for found in re.findall('<p class="sentence">(.*?)</p>', answer(runs, {}))]


def test_the_answer_is_what_the_reasons_have_in_common(tmp_path):
    twice = [failed("order7 was charged twice"), PASSED, failed("order31 was charged twice")]
    assert sentences(group(tmp_path, lock=twice, keys=[PASSED] * 3)) == [
        "lock: “… was charged twice” in 2 of 3 runs (invariants failed).",
        "keys: “… was charged twice” in none of 3 runs (invariants passed).",
    ]


@pytest.mark.parametrize(
    ("verdicts", "said"),
    [
        ([failed("2 leaders"), failed("2 leaders")], "“2 leaders” in 2 of 2 runs (invariants failed)"),
        ([failed("charged twice"), failed("never charged")], "invariants failed in 2 of 2 runs"),
        ([failed("election safety"), PASSED], "“on n1: election safety” in 1 of 2 runs (invariants failed)"),
        ([failed("lost"), UNKNOWN, PASSED], "“lost” in 1 of 3 runs (invariants failed, unknown in 1)"),
        ([PASSED, UNKNOWN], "invariants is unknown in 1 of 2 runs and passed in 1"),
        ([PASSED, None], "invariants passed in 1 of 1 run; 1 of 2 started runs did not finish"),
        ([None, None], "2 of 2 started runs did not finish"),
    ],
)
def test_other_reasons_unknown_verdicts_and_unfinished_runs_are_told_apart(tmp_path, verdicts, said):
    runs = group(tmp_path, a=verdicts)
    assert sentences(runs) == [f"a: {said}."]
    assert '<li class="ok">' not in answer(runs, {})


def test_a_variant_with_an_unknown_verdict_is_not_said_to_have_failed_in_none(tmp_path):
    runs = group(tmp_path, a=[failed("lost"), PASSED], b=[PASSED, UNKNOWN])
    assert "none" not in sentences(runs)[1]


def test_one_seed_under_two_settings_is_not_two_seeds(tmp_path):
    for number, (rate, seed) in enumerate([(60, 1), (60, 2), (120, 1), (120, 2)]):
        verdicts = {"invariants": failed("lost") if seed == 1 else PASSED}
        make_run(tmp_path, number, group="g", seed=seed, matrix={"rate": rate}, verdicts=verdicts)
    runs = find_group(tmp_path, "g")
    said = text_of(answer(runs, {}))
    assert "in 2 of 4 runs" in said
    assert "share 2 seeds over 2 settings" in said
    assert "failed with 1 of 2 seeds: 1 of 2 runs at rate=60, 1 of 2 runs at rate=120" in said
    assert text_of(checks_table(runs, {})).count("failed in 1 of 2") == 2


def test_failed_seeds_get_a_page_first_with_all_their_variants(tmp_path):
    runs = group(tmp_path, a=[PASSED] * 4, b=[PASSED, PASSED, failed("lost"), failed("lost")])
    order = [(run.plan.seed, run.plan.variant) for run in by_interest(runs)]
    assert order == [(seed, variant) for seed in (2, 3, 0, 1) for variant in "ab"]
