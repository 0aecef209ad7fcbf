"""A workload `calls` may ask for any function, with a number: stores answer that, or refuse it, and go on."""

import pytest

from splitbrain.experiments.run.trial import try_document

ASKED = {
    "event-store": {"read": "30%", "load": "30%", "follow": "10%", "append": "30%"},
    "row-store": {"read": "30%", "write": "30%", "take": "40%"},
    "registers": {"read": "30%", "write": "30%", "get": "20%", "put": "20%"},
}


@pytest.mark.parametrize("system", ASKED)
def test_a_store_goes_on_whatever_it_is_asked_for(system: str) -> None:
    calls = {"clients": 4, "rate": "100/s", "keys": 2, "mix": ASKED[system]}
    document = {"name": "calls", "services": {"store": {system: {}}}, "workload": {"calls": calls}, "duration": "1s"}
    trial = try_document(document, with_digest=False)
    assert trial.error is None
    assert trial.operations > 30
