"""History variables: `Actor.check_with_history`."""

from pathlib import Path

import pytest

from splitbrain.experiments.run.trial import Trial, try_document

VOTERS = """
from splitbrain.nodes import MS, Actor, Request


class Voter(Actor):
    def start(self):
        self.votes = list(self.node.load().facts.get("votes", ()))
        self.node.set_timer("vote", 10 * MS)

    def vote(self):
        if not self.votes:
            self.votes.append((self.node.id, self.node.incarnation))
            self.node.save(votes=tuple(self.votes))

    def check_with_history(self, history):
        history.setdefault("votes", set()).update(self.votes)
        assert len(history["votes"]) <= 1, "there is only one vote"

    handlers = {Request: lambda *_: None}
    timers = {"vote": vote}


class Forgetful(Voter):
    def start(self):
        super().start()
        self.votes = []


class Brief(Voter):
    def vote(self):
        super().vote()
        self.node.set_timer("clear", MS)

    timers = {"vote": vote, "clear": lambda self: self.votes.clear()}
"""


def trial(folder: Path, name: str, *, nodes: int = 1, fsync: str = "20ms", crash: str = "", seed: int = 0) -> Trial:
    (folder / "voters.py").write_text(VOTERS)
    file = {
        "name": "votes",
        "cluster": {"nodes": nodes, "fsync": fsync},
        "system": {"use": f"{folder / 'voters.py'}:{name}"},
        "workload": {"register": {"clients": 1, "rate": "1/s"}},
        "duration": "200ms",
        "chaos": [{"at": crash, "crash": {"nodes": "n1"}, "for": "10ms"}] if crash else [],
        "check": ["invariants"],
    }
    return try_document(file, seed)


@pytest.mark.parametrize("fsync", ["0ms", "20ms"])
def test_the_history_outlives_a_crash_but_not_its_run(fsync: str, tmp_path: Path) -> None:
    assert "only one vote" in trial(tmp_path, "Forgetful", fsync=fsync, crash="50ms").reasons["invariants"]
    right = trial(tmp_path, "Voter", fsync=fsync, crash="50ms")
    assert (right.reasons, right.decided) == ({}, ("invariants",))


@pytest.mark.costly
def test_a_vote_counts_only_if_it_has_survived_a_crash_during_its_sync(tmp_path: Path) -> None:
    def outcomes(name: str) -> set[bool]:
        return {bool(trial(tmp_path, name, crash="15ms", seed=seed).violated) for seed in range(10)}

    assert outcomes("Voter") == {False}
    assert outcomes("Forgetful") == {False, True}


def test_all_nodes_share_it_and_it_gets_states_that_end_before_their_sync(tmp_path: Path) -> None:
    assert "only one vote" in trial(tmp_path, "Brief", nodes=2).reasons["invariants"]
