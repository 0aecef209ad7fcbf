"""What an intake has acknowledged is in the store in the end, once."""

from typing import Any

from splitbrain.experiments.run.trial import try_document


def sent(way: str, **more: Any) -> Any:
    """A trial in which 200 rows come to three servers of a store."""
    return try_document(
        {
            "name": "rows",
            "services": {
                "intake": {"nodes": 2, "intake": {"way": way, "every": "300ms", "deadlines": True}},
                "store": {"nodes": 3, "row-store": {"engine": "log-structured"}},
                "queue": {"queue": {"visibility": "200ms", "most_receives": 99}},
                "handler": {"nodes": 2, "handler": {"to": "store"}},
            },
            "workload": {"messages": {"clients": 50, "rate": "50/s", "timeout": "200ms", "settle": "1s"}},
            "duration": "5s",
            "check": ["delivered"],
            **more,
        },
        with_digest=False,
    )


def test_rows_are_written_though_the_deadline_of_their_callers_has_passed() -> None:
    trial = sent("behind")
    assert (trial.violated, trial.error) == (frozenset(), None), trial.reasons
    assert trial.operations > 150


def test_a_row_that_a_queue_brings_to_two_servers_is_there_once() -> None:
    restarts = {"every": "200ms", "count": 15, "restart": {"nodes": "handler", "down": "20ms"}}
    trial = sent("queue", chaos=[restarts])
    assert (trial.violated, trial.error) == (frozenset(), None), trial.reasons
