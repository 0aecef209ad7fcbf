"""What was measured of a claim, as text."""

import msgspec
import pytest

from splitbrain.experiments.claims.statement import own_statement
from splitbrain.experiments.judge.claims import JudgedClaim, Measured
from splitbrain.experiments.report.claim_words import measured_text

HOLDS = {"id": "C1", "says": "so", "metric": "", "figure": "", "measured": None, "runs": 3, "because": ""}
HOLDS |= {"verdict": "holds", "declared": "holds"}


@pytest.mark.parametrize(
    ("fields", "text"),
    [
        ({"metric": "a.latency_p50_ms", "figure": "9ms", "measured": 9, "low": 8, "high": 11}, "9 ms (8 ms to 11 ms)"),
        ({"metric": "elections", "figure": "2", "measured": 2, "low": 2, "high": 2}, "2"),
        ({"metric": "elections", "figure": "2", "verdict": "unjudged"}, "no value"),
        ({"shown_by": "elections >= 1", "values": (Measured("elections", 3, 2, 7),)}, "3 (2 to 7)"),
        ({"shown_by": "a: linearizable is invalid"}, "linearizable is invalid"),
        ({"shown_by": "a: linearizable is invalid", "verdict": "disagrees"}, "linearizable is valid"),
    ],
)
def test_a_measurement_is_worded(fields, text):
    assert measured_text(JudgedClaim(**HOLDS | fields)) == text


def test_an_own_statement_shows_its_finding_and_has_the_json_of_any_other():
    own = own_statement("C1", "so", figure="", found="7 of 8 runs", holds=True, runs=8)
    assert measured_text(own) == "7 of 8 runs"
    assert msgspec.to_builtins(own).keys() == msgspec.to_builtins(JudgedClaim(**HOLDS)).keys()
