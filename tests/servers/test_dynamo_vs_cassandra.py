"""Holds `dynamo: {like: cassandra}` to the measured outcomes of Cassandra, and measures those again."""

import pytest
from support.cassandra import LEVELS, differences, outcomes_of, read_measured, write_measured
from support.requirements import skip_without

KNOWN = {  # the manual explains each
    "quorum/power-off": {"slow"},
    "one/power-off": {"slow"},
    "one/kill": {"stale"},
    "one/pause": {"stale"},
    "one/stalled-disk": {"stale"},
    "one/cut": {"failed"},
}


@pytest.mark.parametrize("level", LEVELS)
def test_the_model_differs_from_cassandra_only_where_the_manual_says(tmp_path, level):
    model, measured = outcomes_of("model", level, tmp_path), read_measured()
    assert model.keys() == {case for case in measured if case.startswith(level)}
    assert {case: differences(model[case], measured[case]) for case in model} == {
        case: KNOWN.get(case, set()) for case in model
    }


@pytest.mark.long
@pytest.mark.timeout(0)
@skip_without("virtual-servers", "java", "cassandra")
def test_cassandra_has_the_measured_outcomes(tmp_path):
    """Half an hour on two cores. It rewrites the file, so `git diff` shows what has changed."""
    before = read_measured()
    now = {case: outcome for level in LEVELS for case, outcome in outcomes_of("cassandra", level, tmp_path).items()}
    write_measured(now)
    assert {case: differences(now[case], before[case]) for case in now} == {case: set() for case in before}
