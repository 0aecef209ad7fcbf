"""Programs under Docker's default seccomp profile, which refuses pidfd_getfd and fixed addresses."""

import json
import subprocess
import sys

import pytest
from support import moody
from support.requirements import skip_without
from support.seccomp import refusing
from support.toolchains import needs_stepper

from splitbrain.cluster.processes.program import RANDOM_ADDRESSES


def in_docker(*arguments, store):
    command = [*refusing("docker"), sys.executable, "-m", "splitbrain", *arguments, "--store", store]
    return " ".join(subprocess.run(command, capture_output=True, text=True, check=True).stdout.split())


@pytest.mark.costly
@skip_without("fixed-addresses")
def test_the_run_is_the_same_and_notes_that_addresses_vary(tmp_path):
    outside = moody.run(tmp_path / "outside").stored.summary
    assert RANDOM_ADDRESSES in in_docker("run", moody.write(tmp_path), store=tmp_path / "inside")
    assert RANDOM_ADDRESSES not in outside.notes
    (inside,) = tmp_path.glob("inside/*/summary.json")
    assert json.loads(inside.read_text())["digest"] == outside.digest is not None


@pytest.mark.costly
@needs_stepper
def test_a_hunt_has_the_note_too(tmp_path):
    hunt = ["hunt", moody.write(tmp_path, chaos=[]), "--runs", "1", "--jobs", "1"]
    assert RANDOM_ADDRESSES in in_docker(*hunt, store=tmp_path / "runs")
