"""The first screen of several runs names the better side for each group of users, and claims no more than they show."""

import re
from html import unescape

from support.stores.made_store import make_run

from splitbrain.experiments.compare.sides.pairing import Runs, by_point
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.pipeline.bundle import by_interest
from splitbrain.experiments.pipeline.side_pages import page_of_sides
from splitbrain.experiments.results.opening import find_group
from splitbrain.experiments.views.report.comparison_page import Drawn, PageOptions

PASSED = Verdict(valid=True, checked=1)
FAILED = Verdict(valid=False, checked=1, reason="order7 was charged twice")


def variants(store, **verdicts):
    """A run for each verdict of each variant; None is a run that was cut off."""
    cases = [(name, seed, verdict) for name, each in verdicts.items() for seed, verdict in enumerate(each)]
    for number, (name, seed, verdict) in enumerate(cases):
        ending = {"verdicts": {"invariants": verdict}, "ok": verdict.valid} if verdict else {"ended": False}
        make_run(store, number, group="g", variant=name, seed=seed, **ending)
    return by_point(find_group(store, "g"))


def text_of(markup):
    return " ".join(unescape(re.sub("<[^>]*>", " ", markup)).split())


def first_screen(sides, **options):
    return text_of(page_of_sides(sides, Drawn(), PageOptions({}, **options)).head)


def periods_of(sides):
    (section,) = (
        section for section in page_of_sides(sides, Drawn(), PageOptions({})).sections if section.title == "Periods"
    )
    return text_of(section.body)


def test_a_failed_check_is_counted_for_its_side_and_has_an_example(tmp_path):
    sides = variants(tmp_path, keys=[PASSED] * 3, lock=[FAILED, PASSED, FAILED])
    text = first_screen(sides)
    assert "4 of 6 runs ok" in text
    assert "Not ok: 2 of 6 runs did not pass." in text
    assert "check invariants passes check invariants fails in 2 of 3 runs" in periods_of(sides)
    assert re.search("lock: .*order7 was charged twice", text)


def test_a_side_without_a_complete_run_is_named_and_nothing_is_called_ok(tmp_path):
    text = first_screen(variants(tmp_path, a=[PASSED], b=[None]))
    assert "Not complete: 1 of 2 runs ok" in text
    assert "b has no complete run" in text


def test_lost_runs_are_named_although_the_others_are_ok(tmp_path):
    text = first_screen(variants(tmp_path, a=[PASSED]), lost=["group g lacks 1 of its 2 runs"])
    assert "Not complete" in text
    assert "Lost: group g lacks 1 of its 2 runs." in text


def test_a_side_with_several_variants_gets_a_table_for_each(tmp_path):
    for number, (group, variant) in enumerate((group, variant) for group in ("old", "new") for variant in "xy"):
        make_run(tmp_path, number, group=group, variant=variant, seed=1, verdicts={"invariants": PASSED})
    text = periods_of([Runs(name, find_group(tmp_path, name)) for name in ("old", "new")])
    assert re.search("x old new .* y old new ", text)


def test_failed_seeds_get_a_page_first_with_all_their_variants(tmp_path):
    sides = variants(tmp_path, a=[PASSED] * 4, b=[PASSED, PASSED, FAILED, FAILED])
    order = [(run.plan.seed, run.plan.variant) for run in by_interest(sides)]
    assert order == [(seed, variant) for seed in (2, 3, 0, 1) for variant in "ab"]
