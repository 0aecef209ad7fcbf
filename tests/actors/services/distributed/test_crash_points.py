"""Transfers and events with a crash at each disk write, in every way."""

from pathlib import Path
from typing import Any

import pytest

import splitbrain

QUICK = {"timeout": "50ms", "retry_pause": "10ms"}
PLACES = ("east", "west", "north")
PHASES = [{"for": "80ms", "rate": "80/s"}, {"for": "2s", "rate": "8/s"}]  # what is begun, and time to end it
LOAD = {"clients": 2, "timeout": "150ms", "settle": "1500ms", "phases": PHASES}
AGAIN = {"attempts": 3, "after": "40ms", "backoff": 1}


def of_transfers(coordinator: str, places: int, mutant: str | None = None) -> dict[str, Any]:
    """Transfers between some places."""
    there = {place: {"accounts": {"ask_after": "60ms", **QUICK}} for place in PLACES[:places]}
    settings = QUICK | ({"mutant": mutant} if mutant else {})
    return {
        "services": {"bank": {coordinator: settings}, **there},
        "workload": {"transfers": {"customers": 2, "places": [*there], "reads": "10%", "retry": AGAIN, **LOAD}},
        "check": ["transfers-kept", *(["transfers-whole"] if coordinator == "two-phase-commit" else [])],
    }


def of_events(publish: str, mutant: str | None = None, inbox: Any = None) -> dict[str, Any]:
    """Orders, and the events that tell of them."""
    settings = {"publish": publish, "poll": "20ms", **QUICK} | ({"mutant": mutant} if mutant else {})
    return {
        "services": {"outbox": {"outbox": settings}, "inbox": {"inbox": inbox or {}}},
        "workload": {"orders": LOAD},
        "check": ["events-told"],
    }


def crashed(document: dict[str, Any], store: Path) -> Any:
    """The verdict on a run for each disk write, with a crash there; without one all must be well."""
    whole = {"name": "crash-points", "duration": "1600ms", "crash_points": "all", **document}
    verdicts = dict(splitbrain.run(whole, store=store).runs[0].verdicts)
    points = verdicts.pop("crash-points")
    assert {verdict.valid for verdict in verdicts.values()} == {True}
    return points


RIGHT = {
    "two-phase-commit": of_transfers("two-phase-commit", 2),
    "two-phase-commit, 3 places": of_transfers("two-phase-commit", 3),
    "saga": of_transfers("saga", 2),
    "saga, 3 places": of_transfers("saga", 3),
    "polling relay": of_events("polling"),
    "relay of the log": of_events("log"),
}


@pytest.mark.costly
@pytest.mark.parametrize("document", RIGHT.values(), ids=RIGHT)
@pytest.mark.sampled(every=4)
def test_all_is_whole_after_a_crash_at_any_write(document: dict[str, Any], tmp_path: Path) -> None:
    verdict = crashed(document, tmp_path)
    assert verdict.valid is True, verdict.reason
    assert verdict.checked > 20


WRONG = {
    "no record of the decision": of_transfers("two-phase-commit", 2, "decision-forgotten"),
    "published after the order, without an outbox": of_events("after"),
    "published before the order, without an outbox": of_events("before"),
    "marked before it is published": of_events("log", "marked-first"),
    "an inbox that does not look for copies": of_events("log", inbox={"knows_copies": False}),
    "an inbox that has the keys in memory": of_events("polling", inbox={"mutant": "key-in-memory"}),
}


@pytest.mark.slow
@pytest.mark.parametrize("document", WRONG.values(), ids=WRONG)
def test_the_same_crashes_show_who_is_wrong(document: dict[str, Any], tmp_path: Path) -> None:
    assert crashed(document, tmp_path).valid is False
