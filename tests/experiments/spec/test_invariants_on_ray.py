"""Only the simulator checks invariants, and a file's warnings say so before a run on Ray."""

import pytest
from support.command import write

from splitbrain.experiments.define.spec import load_spec

CODE = """
from splitbrain.actors.protocols.raft.raft import Raft

class Own(Raft):
    def check(self):
        assert self.term >= 0
"""
FILE = """
name: own
cluster: {nodes: 3}
system: {use: own.py:Own}
workload: register
duration: 3s
"""
UNKNOWN = "only the simulator checks invariants; on Ray this check is unknown, and can't pass"


@pytest.mark.parametrize(
    ("line", "on_simulator", "on_ray"),
    [
        ("check: [linearizable, invariants]", [], [UNKNOWN]),
        ("expect: [invariants is valid]", [], [UNKNOWN]),
        ("check: [linearizable]", [], []),
        ("", [], ["neither check nor expect: the run is ok whatever happens"]),
    ],
)
def test_the_warning_depends_on_the_fabric(line, on_simulator, on_ray, tmp_path):
    write(tmp_path, CODE, "own.py")
    file = write(tmp_path, FILE + line)
    for fabric, expected in (("sim", on_simulator), ("ray", on_ray)):
        assert [warning.message for warning in load_spec(file, fabric=fabric).warnings] == expected
