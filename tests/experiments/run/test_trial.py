"""A trial is the run that `splitbrain run` makes of the same document, without its folder."""

from pathlib import Path
from typing import Any

import pytest

from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.run.trial import CRASHED, SeveralRuns, plan_of, try_document

DOCUMENT: dict[str, Any] = {
    "name": "trial",
    "cluster": {"nodes": 3, "latency": "lan"},
    "system": {"raft": {"election_timeout": "150ms..300ms", "pre_vote": True, "check_quorum": True}},
    "workload": {"register": {"clients": 4, "rate": "60/s", "keys": 3, "timeout": "500ms"}},
    "duration": "2s",
    "seed": 3,
    "chaos": [{"random": {"between": "300ms", "heal": "200ms"}, "partition": {"isolate": "leader"}}],
    "check": ["linearizable", "raft-safety"],
}


def test_a_trial_has_the_digest_and_the_verdicts_of_the_recorded_run(tmp_path: Path) -> None:
    trial = try_document(DOCUMENT, 7)
    recorded = execute(plan_of(DOCUMENT, 7), tmp_path, group="g", watch=lambda _: None).summary
    assert (trial.digest, trial.messages) == (recorded.digest, recorded.messages)
    assert trial.violated == {name for name, verdict in recorded.verdicts.items() if verdict.valid is False} == set()


@pytest.mark.costly
def test_a_seed_in_place_of_the_documents_gives_another_run() -> None:
    assert try_document(DOCUMENT).digest == try_document(DOCUMENT, 3).digest != try_document(DOCUMENT, 4).digest


@pytest.mark.costly
def test_a_mutant_is_condemned_by_name_with_the_reason() -> None:
    raft = {**DOCUMENT["system"]["raft"], "mutant": "commit-without-majority"}
    trials = [try_document({**DOCUMENT, "system": {"raft": raft}}, seed) for seed in range(5)]
    assert "linearizable" in set().union(*(trial.violated for trial in trials))
    assert all(trial.reasons.keys() == trial.violated for trial in trials)


def test_an_expectation_that_does_not_hold_is_violated_and_one_without_data_is_not() -> None:
    lines = ["elections <= 0", "siblings_max <= 0", "linearizable is invalid"]
    trial = try_document({**DOCUMENT, "expect": lines})
    assert trial.violated == {"elections <= 0", "linearizable is invalid"}


def test_without_the_digest_the_run_is_the_same() -> None:
    with_it, without = try_document(DOCUMENT), try_document(DOCUMENT, with_digest=False)
    assert without.digest is None
    assert (without.messages, without.operations) == (with_it.messages, with_it.operations)


def test_a_documents_mistakes_are_told_as_those_of_a_file() -> None:
    with pytest.raises(InvalidFile, match="electoin_timeout"):
        try_document({**DOCUMENT, "system": {"raft": {"electoin_timeout": "1s"}}})
    with pytest.raises(SeveralRuns):
        try_document({**DOCUMENT, "seed": [1, 2]})


def test_code_that_fails_is_a_violation_of_its_own(monkeypatch: pytest.MonkeyPatch) -> None:
    from splitbrain.actors.protocols.raft.raft import Raft

    def fails(_: Any) -> None:
        raise IndexError("a hole")

    monkeypatch.setitem(Raft.timers, "election", fails)
    trial = try_document(DOCUMENT)
    assert trial.violated == {CRASHED}
    assert "a hole" in trial.reasons[CRASHED]
    assert "IndexError" in (trial.error or "")
