"""What was measured of a claim, as text."""

import msgspec
import pytest

from splitbrain.experiments.results.judge.claims import JudgedClaim, Measured
from splitbrain.experiments.tools.learn.claims.statement import custom_statement
from splitbrain.experiments.views.overview.claim_words import condition_text, measured_text, subject_text

HOLDS = {"id": "C1", "says": "so", "metric": "", "figure": "", "measured": None, "runs": 3, "because": ""}
HOLDS |= {"verdict": "holds", "declared": "holds"}


@pytest.mark.parametrize(
    ("fields", "text"),
    [
        ({"metric": "a.latency_p50_ms", "figure": "9ms", "measured": 9, "low": 8, "high": 11}, "9 ms (8 to 11)"),
        ({"metric": "elections", "figure": "2", "measured": 2, "low": 2, "high": 2}, "2"),
        ({"metric": "elections", "figure": "2", "verdict": "unjudged"}, "no value"),
        ({"shown_by": "elections >= 1", "values": (Measured("elections", 3, 2, 7),)}, "3 (2 to 7)"),
        ({"shown_by": "a: linearizable is invalid"}, "linearizable failed"),
        ({"shown_by": "a: linearizable is invalid", "verdict": "disagrees"}, "linearizable passed"),
    ],
)
def test_a_measurement_is_worded(fields, text):
    assert measured_text(JudgedClaim(**HOLDS | fields)) == text


def test_an_own_statement_shows_its_finding_and_has_the_json_of_any_other():
    own = custom_statement("C1", "so", figure="", found="7 of 8 runs", holds=True, runs=8)
    assert measured_text(own) == "7 of 8 runs"
    assert msgspec.to_builtins(own).keys() == msgspec.to_builtins(JudgedClaim(**HOLDS)).keys()


@pytest.mark.parametrize(
    ("fields", "subject", "condition"),
    [
        ({"metric": "a.latency_p50_ms", "figure": "9ms", "within": 0.1}, "latency p50 of a", "within 10% of 9ms"),
        ({"metric": "elections", "figure": "0", "within": 0.1, "measures": "votes"}, "votes", "0"),
        ({"metric": "elections", "figure": "2", "at_most": "2"}, "elections", "2 or less"),
        ({"metric": "elections", "figure": "1..2", "at_least": "1", "at_most": "2"}, "elections", "1 to 2"),
        ({"shown_by": "a: availability[op=read] <= 10%"}, "availability, read of a", "10% or less"),
        ({"shown_by": "elections > 1 in 90% of runs"}, "elections", "above 1 in 90% of runs"),
        ({"shown_by": "a: linearizable is invalid"}, "the history of a", ""),
        (
            {"shown_by": "a.latency_p99_ms <= 2 * (b.latency_p99_ms + 0.3s)"},
            "latency p99 of a against latency p99 of b",
            "first <= 2 * (second + 0.3s)",
        ),
    ],
)
def test_a_value_says_what_it_is_a_value_of_and_what_it_must_be(fields, subject, condition):
    claim = JudgedClaim(**HOLDS | fields)
    assert (subject_text(claim), condition_text(claim)) == (subject, condition)
