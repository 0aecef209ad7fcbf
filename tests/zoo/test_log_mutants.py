"""Each wrong log is caught: by a small story of its part (tests/actors/services/log), or in a run that a hunt found."""

import json
from pathlib import Path

import pytest

from splitbrain.chaos.zoo import MUTANTS
from splitbrain.experiments.run.trial import try_document

RUNS = {path.stem: path for path in sorted((Path(__file__).parent / "log_runs").glob("*.json"))}
"""Mutant -> a run that shows it. The mutant stands at the service that `at` names.

A change to the log may let such a run go another way, in which the mutant does no harm: then `splitbrain hunt` finds
another one, by hunt-broker or hunt-worker.
"""


@pytest.mark.costly
@pytest.mark.parametrize("mutant", RUNS)
@pytest.mark.sampled(every=4)
def test_a_run_shows_it_and_the_right_code_passes(mutant) -> None:
    document = json.loads(RUNS[mutant].read_text())
    service = document["services"][document.pop("at")]
    system = next(name for name in service if name in MUTANTS)
    assert try_document(document, with_digest=False).violated == frozenset()
    service[system] = {**service[system], "mutant": mutant}
    assert try_document(document, with_digest=False).violated
