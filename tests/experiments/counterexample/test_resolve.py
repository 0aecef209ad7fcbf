"""A run's faults as explicit steps give the same run again."""

from typing import Any

import pytest
import yaml
from support.plans.swarms import HUNTED, SWARMS

from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.run.trial import Trial, try_document
from splitbrain.experiments.tools.search.counterexample.resolve import explicit_document, resolve_document
from splitbrain.experiments.tools.search.hunt.swarm import draw_document

DRAWN = ("random", "leader", "follower", "not ", "halves", "bridge", "minority")


def outcome(trial: Trial) -> Any:
    return trial.messages, trial.operations, trial.violated


@pytest.mark.costly
@pytest.mark.sampled(every=10)
@pytest.mark.parametrize("name", HUNTED)
@pytest.mark.parametrize("seed", range(6))
def test_the_explicit_document_runs_as_the_drawn_one_does(name: str, seed: int) -> None:
    drawn = draw_document(SWARMS[name], seed)
    explicit = explicit_document(drawn)
    assert outcome(try_document(explicit, with_digest=False)) == outcome(try_document(drawn, with_digest=False))


@pytest.mark.parametrize("seed", range(6))
def test_each_step_says_when_whom_and_for_how_long(seed: int) -> None:
    for step in explicit_document(draw_document(SWARMS["hunt-raft"], seed))["chaos"]:
        assert set(step) <= {"at", "for", "name", "max_affected", *FAULTS}
        text = yaml.safe_dump({key: step[key] for key in step if key in FAULTS})
        assert not any(word in text for word in DRAWN), text


@pytest.mark.costly
def test_steps_that_wait_or_repeat_become_those_that_were_injected() -> None:
    document: dict[str, Any] = {
        "name": "steps",
        "cluster": {"nodes": 5},
        "system": {"raft": {"election_timeout": "150ms..300ms"}},
        "workload": {"register": {"clients": 3, "rate": "20/s", "timeout": "500ms"}},
        "duration": "3s",
        "chaos": [
            {
                "when": "leader changes",
                "count": 3,
                "sequence": [{"wait": "30ms"}, {"pause": {"nodes": "leader"}, "for": "400ms"}],
            },
            {"every": "600ms", "partition": {"halves": "random"}, "for": "200ms"},
            {"at": "1s", "partition": {"bridge": "random", "direction": "in"}, "for": "300ms"},
            {"at": "1s", "restart_loop": {"nodes": "random", "up": "90ms", "down": "30ms"}, "for": "500ms"},
        ],
        "check": ["raft-safety"],
    }
    for seed in range(4):
        explicit = explicit_document({**document, "seed": seed})
        assert all(set(step) <= {"at", "for", "name", "max_affected", *FAULTS} for step in explicit["chaos"])
        assert outcome(try_document(explicit)) == outcome(try_document({**document, "seed": seed}))


def test_where_explicit_steps_lose_the_bug_the_drawn_ones_stay(monkeypatch: pytest.MonkeyPatch) -> None:
    from splitbrain.experiments.tools.search.counterexample import resolve

    drawn = draw_document(SWARMS["hunt-raft"], 1)
    monkeypatch.setattr(resolve, "explicit_document", lambda document: {**document, "chaos": []})
    resolved = resolve_document(drawn, violation="raft-safety")
    assert not resolved.is_explicit
    assert resolved.document == drawn
    assert "raft-safety no longer fails" in resolved.note
