"""Of several workloads each checker judges those whose operations it knows."""

import pytest

from splitbrain.experiments.run.trial import try_document

TWO = {
    "name": "two",
    "cluster": {"nodes": 1},
    "system": {"transactions": {"level": "snapshot"}},
    "workload": [{"predicate": {"clients": 6, "keys": 2}}, {"list-append": {"clients": 3}}],
    "duration": "1s",
    "check": ["list-append", "predicate", "snapshot-isolation"],
}


@pytest.mark.costly
def test_each_checker_judges_the_transactions_that_it_knows():
    """Snapshots allow write skew, whichever workload shows it."""
    trial = try_document(TWO)
    assert trial.error is None
    assert "predicate" in trial.violated
    assert "snapshot-isolation" not in trial.violated
