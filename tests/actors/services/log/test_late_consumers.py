"""Consumers that come late: what they get depends on where a group begins, and on what the log still has."""

from typing import Any, Literal

import pytest
from support.fabrics.fake_node import FakeNode

from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.log.consumer import NO_OFFSET, Consumer, GroupSettings, HeldPartition, Record
from splitbrain.experiments.run.trial import try_document


@pytest.mark.costly
@pytest.mark.parametrize(
    ("reset", "broker", "is_lost"),
    [
        ("earliest", {}, False),
        ("latest", {}, True),
        ("earliest", {"retention": "500ms"}, True),
    ],
)
def test_a_group_begins_where_its_settings_say(reset: str, broker: dict[str, str], is_lost: bool) -> None:
    """Nobody reads for 2 s. Whatever the consumers miss, the log keeps its promise."""
    document = {
        "name": "late",
        "services": {
            "shop": {"sender": {}},
            "log": {"nodes": 3, "broker": {"partitions": 2, **broker}},
            "keeper": {"keeper": {}},
            "consumer": {"worker": {"group": {"faster": 100, "reset": reset}}},
            "inbox": {"inbox": {}},
        },
        "workload": {
            "messages": {
                "clients": 10,
                "phases": [{"for": "4s", "rate": "50/s"}, {"for": "2s", "rate": "5/s"}],
                "settle": "1s",
            }
        },
        "duration": "6s",
        "chaos": [{"at": "0s", "crash": {"nodes": "consumer"}, "for": "2s", "max_affected": "all"}],
        "check": ["delivered", "messages of log"],
    }
    trial = try_document(document)
    assert trial.violated == ({"delivered"} if is_lost else set()), trial.reasons
    assert ("lost" in str(trial.reasons)) is is_lost


@pytest.mark.parametrize(
    ("reset", "committed", "begins", "commits"),
    [
        ("earliest", NO_OFFSET, 0, ((0, 1, 0),)),
        ("latest", NO_OFFSET, NO_OFFSET, ()),  # the end is yet to be found
        ("latest", 0, 0, ((0, 1, 0),)),  # the log was empty then, and need not be so now
        ("latest", 7, 7, ((0, 1, 7),)),
    ],
)
def test_only_a_group_that_has_committed_nothing_begins_at_the_end(
    reset: Literal["earliest", "latest"], committed: int, begins: int, commits: tuple[Any, ...]
) -> None:
    service = Service(FakeNode(), ServiceSettings())
    consumer = Consumer(service, "log", "group", GroupSettings(reset=reset))
    consumer.given = {0: (1, committed)}
    consumer.settle()
    assert consumer.holds[0].next == begins
    assert consumer.commits() == commits


def test_what_was_read_ends_behind_marks_and_removed_records() -> None:
    """Who came back there later would find it removed, and take it for records that he has missed."""
    held = HeldPartition(since=1, offset=5)
    held.next = 9
    assert held.done == 9
    held.records.append(Record(0, 7, "k", 1))
    assert held.done == 7
