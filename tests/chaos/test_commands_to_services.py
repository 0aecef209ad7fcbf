"""An operator's commands go to the service whose servers they name, and to no other."""

from typing import Any

import pytest

from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.run.trial import try_document

COMMANDS: list[Any] = [
    {"remove_node": {"nodes": "db2"}},
    {"transfer": {"to": "db3"}},
    {"members": {"voters": ["db1", "db2"]}},
    {"replace_node": {"nodes": "db1", "by": "db3"}, "for": "1s"},
]


@pytest.mark.costly
@pytest.mark.parametrize("command", COMMANDS, ids=lambda command: next(iter(command)))
def test_other_services_hear_nothing_of_a_command(command: dict[str, Any]) -> None:
    document = {
        "name": "operator",
        "services": {
            "ledger": {"ledger": {"store": "db"}},
            "db": {"nodes": 3, "event-store": {}},
            "other": {"nodes": 3, "raft": {}},
        },
        "workload": [{"name": "moves", "ledger": {"clients": 4, "rate": "50/s"}}, {"service": "other", "register": {}}],
        "duration": "3s",
        "chaos": [{"at": "1s", **command}],
        "check": ["ledger", "commands", "linearizable of other"],
    }
    if "replace_node" in command:
        document["chaos"].insert(0, {"at": "500ms", "remove_node": {"nodes": "db3"}})  # it stands outside then
    trial = try_document(document, with_digest=False)
    assert (trial.violated, trial.error) == (frozenset(), None), trial.reasons


@pytest.mark.parametrize("word", ["ledger", "ledger1", "random of ledger"])
def test_a_service_that_knows_no_such_command_is_named_when_the_file_is_read(word: str) -> None:
    document = {
        "name": "operator",
        "services": {"ledger": {"ledger": {"store": "db"}}, "db": {"nodes": 3, "event-store": {}}},
        "workload": "ledger",
        "duration": "1s",
        "chaos": [{"at": "1s", "remove_node": {"nodes": word}}],
    }
    with pytest.raises(InvalidFile, match=f"'{word}' belongs to ledger, which does not handle this fault's messages"):
        try_document(document)
