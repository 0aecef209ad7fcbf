"""Accounts and their read model with a crash at each disk write, in every way."""

from pathlib import Path
from typing import Any

import pytest

import splitbrain

QUICK = {"timeout": "50ms", "retry_pause": "10ms"}
ASK = {"clients": 2, "rate": "40/s", "accounts": 1, "timeout": "150ms"}


def crashed(store: Path, servers: int = 1, **balances: Any) -> Any:
    """The verdict on a run for each disk write, with a crash there; without one all must be well."""
    moves = ASK | {"mix": {"move": "100%"}, "deposits": "80%", "retry": {"attempts": 3, "after": "40ms", "backoff": 1}}
    document = {
        "name": "crash-points",
        "services": {
            "ledger": {"ledger": {"snapshot_every": 3, **QUICK}},
            "events": {"nodes": servers, "event-store": QUICK},
            "balances": {"balances": QUICK | balances},
        },
        "workload": [
            {"name": "tellers", "service": "ledger", "ledger": moves},
            {"name": "screens", "service": "balances", "ledger": ASK | {"mix": {"look": "100%"}}},
        ],
        "duration": "500ms",
        "crash_points": "all",
        "check": ["ledger", "streams of events"],
    }
    verdicts = dict(splitbrain.run(document, store=store).runs[0].verdicts)
    points = verdicts.pop("crash-points")
    assert {verdict.valid for verdict in verdicts.values()} == {True}
    return points


@pytest.mark.costly
@pytest.mark.parametrize("servers", [1, 3])
@pytest.mark.sampled(every=2)
def test_all_answers_fit_after_a_crash_at_any_write(servers: int, tmp_path: Path) -> None:
    verdict = crashed(tmp_path, servers)
    assert verdict.valid is True, verdict.reason
    assert verdict.checked > 30


@pytest.mark.costly
@pytest.mark.parametrize("mutant", ["position-first", "position-late"])
@pytest.mark.sampled(every=2)
def test_the_same_crashes_show_a_read_model_that_skips_or_repeats(mutant: str, tmp_path: Path) -> None:
    assert crashed(tmp_path, mutant=mutant).valid is False
