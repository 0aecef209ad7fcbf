"""One class and one row add a fault that every search understands."""

import json
import subprocess
import sys

import pytest

PROGRAM = """
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.link_fault import LinkFault
from splitbrain.faults import LinkRule


class BlackHole(LinkFault, frozen=True):
    'Drop all messages of `nodes`.'

    effects = ("loss",)

    def rule(self, sources, targets):
        return LinkRule(sources=sources, targets=targets, drop=True)

    def detail(self):
        return "in a black hole"


FAULTS["black_hole"] = BlackHole

from splitbrain import main
from splitbrain.experiments.tools.search.hunt.fault_choices import drawn_faults

assert "black_hole" in drawn_faults()
main()
"""
FILE = {
    "name": "added",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": "register",
    "duration": "1s",
    "chaos": [{"at": "500ms", "black_hole": {"nodes": "random"}, "for": "100ms"}],
    "check": ["election-safety"],
}


@pytest.mark.costly
def test_a_hunt_draws_it_and_tries_orders_for_it(tmp_path):
    (tmp_path / "added.yaml").write_text(json.dumps(FILE))
    (tmp_path / "added.py").write_text(PROGRAM)
    command = [sys.executable, "added.py", "hunt", "added.yaml", "--runs", "4", "--jobs", "1"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr[-300:]
    assert " faults, 4 interleavings: 0 found" in done.stdout
    assert " 0 faults" not in done.stdout
