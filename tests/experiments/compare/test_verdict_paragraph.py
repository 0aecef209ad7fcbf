"""Which doubts follow the sentences of a verdict, and what the JSON has of both."""

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import compared, side

from splitbrain.experiments.compare import compare_sides
from splitbrain.experiments.compare.answer.doubts import ONE_SEED
from splitbrain.experiments.compare.answer.finding import Finding
from splitbrain.experiments.compare.answer.outcome import SideVerdict
from splitbrain.experiments.compare.answer.verdict import outcome_records, result, verdict_sentences
from splitbrain.experiments.compare.comparison import UnknownChange
from splitbrain.experiments.compare.users.user_changes import Certainty

P50 = "latency_p50_ms"
LOSS = Finding("worse", Certainty.SURE, "check", "set", "check set", {}, (0, 3))
GAIN = Finding("better", Certainty.SURE, "check", "bank", "check bank", {}, (3, 0))
ONE_SEED_SENTENCE = "One seed is too few to estimate the noise; run with --repeat 8."
LAG = (UnknownChange("b", "worse", "p99"),)


def medians(**values_ms):
    return compare_sides([side(name, P50, values) for name, values in values_ms.items()], metrics=[P50])


def doubts_after(*verdicts, seeds=3, **fields):
    """The doubts on a comparison whose sides have these verdicts. With one seed, its latency is undecided."""
    comparison = replace(medians(**dict.fromkeys("xyz"[: len(verdicts) + 1], [100] * seeds)), **fields)
    for letter, verdict in zip("bc", verdicts, strict=False):
        comparison.verdict_cache[letter] = verdict._replace(of=letter)
    return verdict_sentences(comparison)[len(verdicts) :]


def verdict(*findings, **fields):
    return SideVerdict("b", "new", "old", findings, (), (), (), seeds=3, is_identical=False)._replace(**fields)


@pytest.mark.parametrize(
    ("findings", "has_doubt"),
    [
        ([[LOSS]], False),
        ([[LOSS, GAIN]], False),
        ([[LOSS], [LOSS, GAIN]], False),
        ([[GAIN]], True),
        ([[LOSS], [GAIN]], True),
        ([[GAIN], [LOSS]], True),
    ],
)
def test_the_first_gap_is_named_unless_every_side_has_a_loss(findings, has_doubt):
    verdicts = [verdict(*own, not_compared=(f"gap {index}", "another")) for index, own in enumerate(findings)]
    assert doubts_after(*verdicts) == (["Not all was compared: gap 0."] if has_doubt else [])


@pytest.mark.parametrize("finding", [LOSS, GAIN])
def test_a_grave_doubt_replaces_a_gap_and_stands_even_beside_a_loss(finding):
    doubts = doubts_after(verdict(finding, not_compared=("a gap",)), due_to_lag=LAG)
    assert doubts == ["Only an idle machine can show whether p99 changed."]


@pytest.mark.parametrize(
    ("judged", "doubts"),
    [
        (verdict(GAIN), [ONE_SEED_SENTENCE]),
        (verdict(GAIN, not_compared=("a gap",)), ["Not all was compared: a gap."]),
        (verdict(LOSS), []),
    ],
)
def test_undecided_metrics_are_the_last_doubt_and_none_beside_a_loss(judged, doubts):
    assert doubts_after(judged, seeds=1) == doubts


def test_only_the_first_spared_step_that_hides_a_finding_is_named():
    first, second = (verdict(LOSS, unearned=(GAIN,), not_tested=(step, "another")) for step in ("kill", "pause"))
    assert doubts_after(first, second) == ["Not all was compared: kill."]
    assert doubts_after(first._replace(unearned=()), second) == ["Not all was compared: pause."]
    assert doubts_after(first._replace(not_tested=())) == []


def test_a_single_seed_is_a_doubt_if_its_own_side_has_a_finding():
    assert doubts_after(verdict(LOSS), verdict(LOSS, seeds=1)) == [ONE_SEED_SENTENCE]
    assert doubts_after(verdict(LOSS), verdict(seeds=1)) == []
    assert doubts_after(verdict(LOSS, seeds=2)) == []


def test_doubts_keep_their_order_and_none_is_said_twice():
    spared = verdict(GAIN, seeds=1, unearned=(GAIN,), not_tested=("kill",), not_compared=("kill",))
    assert doubts_after(spared) == ["Not all was compared: kill.", ONE_SEED_SENTENCE]
    assert [doubt.split()[0] for doubt in doubts_after(spared, due_to_lag=LAG)] == ["Not", "Only", "One"]


def test_the_result_is_one_paragraph():
    assert result(compared(P50, [100], [101])).endswith(f"differ. O{ONE_SEED[1:]}.")


def test_the_json_has_each_outcome_with_its_sentence():
    comparison = medians(old=[100, 101, 102], slow=[300, 302, 307], fast=[10, 10.1, 10.2])
    worse, better = outcome_records(comparison)
    assert (worse["side"], worse["outcome"], better["side"], better["outcome"]) == ("slow", "worse", "fast", "better")
    assert worse["text"].startswith("slow is worse than old: ")
    assert result(comparison).startswith(f"{worse['text']} {better['text']}")
