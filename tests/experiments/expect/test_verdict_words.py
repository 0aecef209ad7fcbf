"""What the screen says that an expectation about a check has measured."""

import pytest

from splitbrain.experiments.results.overview.check_results import verdict_words


@pytest.mark.parametrize(
    ("value", "words"),
    [
        ("invalid", "failed"),
        (["invalid"], "failed in 1 of 1 run"),
        (["valid", "valid"], "passed in 2 of 2 runs"),
        (["valid", "invalid", "valid"], "failed in 1 of 3 runs"),
        (["unknown", "invalid", "valid", "unknown"], "failed in 1 of 4 runs, unknown in 2 of 4 runs"),
    ],
)
def test_the_runs_of_each_verdict_are_counted_among_all_runs(value, words):
    assert verdict_words(value) == words
