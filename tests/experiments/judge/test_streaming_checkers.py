"""Who judges a run while its record is read for the first time says what the same checker says of the whole record."""

import pytest

from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.needs import verdict_of
from splitbrain.experiments.results.store.recorded import load_recording
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.run.streaming_checkers import StreamingCheckers
from splitbrain.experiments.run.trial import plan_of

FOLLOWED = [name for name, checker in CHECKERS.items() if checker.follower is not None]


def document(mutant: str | None = None) -> dict:
    return {
        "name": "followed",
        "cluster": {"nodes": 3, "latency": "lan"},
        "system": {"raft": {"snapshot_every": 20} | ({"mutant": mutant} if mutant else {})},
        "workload": {"register": {"clients": 5, "rate": "100/s"}},
        "duration": "4s",
        "chaos": [{"every": "500ms", "crash": {"nodes": "random"}, "for": "300ms"}],
        "check": FOLLOWED,
    }


@pytest.mark.costly
@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("mutant", [None, "no-log-freshness", "commit-without-majority"])
@pytest.mark.parametrize("seed", range(4))
def test_both_say_the_same(tmp_path, mutant, seed):
    run = execute(plan_of(document(mutant), seed), tmp_path, group="g", watch=lambda _: None)
    record = load_recording(run.path)
    assert run.summary.verdicts == {name: verdict_of(name, record) for name in FOLLOWED}


def test_one_that_fails_is_left_to_the_judge_of_the_whole_record(monkeypatch):
    """So a mistake in a checker is not taken for a record that can't be read."""
    onlookers = StreamingCheckers(plan_of(document(), 1))
    for follower in onlookers._followers.values():
        monkeypatch.setattr(follower, "follow", lambda _: 1 / 0)
    onlookers.follow([])
    assert onlookers.verdicts() == {}
