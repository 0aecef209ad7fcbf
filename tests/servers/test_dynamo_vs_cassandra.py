"""Holds `dynamo: {like: cassandra}` to the measured outcomes of Cassandra, and measures those again."""

import pytest
from support.cassandra import LEVELS, differences, outcomes_of, read_measured, write_measured
from support.requirements import skip_without

KNOWN = {  # the manual explains each
    "quorum/cut": {"failed"},
    "quorum/power-off": {"failed"},
    "one/power-off": {"failed"},
    "one/pause": {"stale"},
}


@pytest.mark.slow
@pytest.mark.parametrize("level", LEVELS)
def test_the_model_differs_from_cassandra_only_where_the_manual_says(tmp_path, level):
    model, measured = outcomes_of("model", level, tmp_path), read_measured()
    assert model.keys() == {case for case in measured if case.startswith(level)}
    assert {case: differences(model[case], measured[case]) for case in model} == {
        case: KNOWN.get(case, set()) for case in model
    }


@pytest.mark.slow
@pytest.mark.sampled(every=8)  # one case at each level
@skip_without("virtual-servers", "java", "cassandra")
@pytest.mark.parametrize("case", read_measured())
def test_cassandra_has_the_measured_outcomes(tmp_path, case):
    """A case takes two minutes. It rewrites its line of the file, so `git diff` shows what has changed."""
    level, scenario = case.split("/")
    before, now = read_measured(), outcomes_of("cassandra", level, tmp_path, scenario)
    write_measured(now)
    assert differences(now[case], before[case]) == set()
