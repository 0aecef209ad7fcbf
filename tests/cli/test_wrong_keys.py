"""A workload whose key can't be recorded is named as the mistake."""

import pytest
from support.command import refused, splitbrain, write

EXPERIMENT = """name: keys
system: raft
cluster: {nodes: 1}
workload: {use: 'own.py:Own'}
duration: 1s
check: [linearizable]
"""
WORKLOAD = """from splitbrain.nodes import Call, Workload
class Own(Workload, frozen=True):
    functions = ("read", "write")
    def call(self, rng, unique, seen):
        return {call}
"""


@pytest.mark.costly
@pytest.mark.parametrize("command", ["run", "explore"])
@pytest.mark.parametrize("call", ["Call('write', 3, unique)", r"Call('write', '\ud800', unique)", "None"])
def test_a_key_is_a_string_of_valid_unicode(command, call, tmp_path):
    write(tmp_path, WORKLOAD.format(call=call), "own.py")
    error = " ".join(refused(splitbrain(command, write(tmp_path, EXPERIMENT), store=tmp_path / "runs")).split())
    assert "own.py:4" in error
    assert "as the key" in error
