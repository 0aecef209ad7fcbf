"""A checker that must hold a whole history says what that takes, and does not begin where it is too much."""

from contextlib import ExitStack

import pytest
from support.histories.atomic_registers import register_history
from support.histories.long import lengthened
from support.histories.made import recording

from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.needs import verdict_of
from splitbrain.experiments.measure.recording import long_history


def a_run(seed: int, count: int = 60):
    history = register_history(count, keys=3, clients=4, unknown=0.05, seed=seed)
    return recording(history, topology=Topology(("us-east-1",) * 6, 3))


@pytest.fixture(scope="module")
def runs():
    """Some runs, each as it is held, and as it lies on disk."""
    with ExitStack() as stack:
        yield [(whole, stack.enter_context(lengthened(whole))) for whole in map(a_run, range(3))]


@pytest.mark.sampled(every=7)
@pytest.mark.parametrize("name", sorted(CHECKERS))
def test_what_lies_on_disk_gets_the_verdict_of_what_is_held(name, runs, monkeypatch):
    monkeypatch.setattr(long_history, "HELD", 25)
    for whole, run in runs:
        found, known = verdict_of(name, run), verdict_of(name, whole)
        assert (found.valid, found.reason, found.checked) == (known.valid, known.reason, known.checked)


def test_a_history_that_does_not_fit_is_not_begun_with(monkeypatch):
    monkeypatch.setattr("splitbrain.experiments.measure.checkers.available_memory.may_take_mb", lambda: -1)
    with lengthened(a_run(1)) as run:
        verdict = verdict_of("sessions", run)
        assert verdict.valid == "unknown"
        assert "sessions holds all operations at once, and 60 of them take about 0 MB" in verdict.reason
        assert verdict_of("linearizable", run).valid is True
