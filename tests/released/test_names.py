"""A program written against a release keeps working: its import paths, names and parameters are still there."""

import subprocess
import sys
from pathlib import Path

import pytest

from splitbrain.experiments.metrics.standbys import Database

HERE = Path(__file__).parent
NAMES = sorted(HERE.glob("*/names.txt"))
WITHDRAWN = {line.split()[0] for line in (HERE / "withdrawn.txt").read_text().splitlines() if line[0] != "#"}
ADVICE = "keep them, or say in splitbrain/old_names.py where they went, or in withdrawn.txt why nobody used them"


@pytest.mark.parametrize("names", NAMES, ids=lambda path: path.parent.name)
def test_what_a_release_offered_is_there(names, tmp_path):
    """In a process of its own: here the folders of the tests have the old names."""
    done = subprocess.run(
        [sys.executable, HERE / "missing.py", names], cwd=tmp_path, capture_output=True, text=True, check=True
    )
    assert {line.split()[0] for line in done.stdout.splitlines()} - WITHDRAWN == set(), ADVICE


def test_an_old_name_in_a_class_follows_the_current_one():
    class Emptied(Database):
        events = ()

    assert Database((0,), ["promoted"]).told == ["promoted"]
    assert Emptied((0,), ["promoted"]).told == ()
