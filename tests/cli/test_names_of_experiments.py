"""An experiment goes by a short name, which a shell completes."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from splitbrain.experiments.define.spec.catalogue import CATALOG, experiment_file


def test_a_name_means_a_file_here_before_one_that_comes_along(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    assert experiment_file(Path("leader-election")) == CATALOG / "leader-election.yaml"
    for name in ("first", "leader-election"):
        Path(f"{name}.yaml").touch()
        assert experiment_file(Path(name)) == Path(f"{name}.yaml")
    assert experiment_file(Path("nowhere")) == Path("nowhere")


@pytest.mark.costly
def test_a_shell_completes_the_names_of_experiments(tmp_path: Path) -> None:
    asked = {"COMP_WORDS": "splitbrain validate leader", "COMP_CWORD": "2", "_SPLITBRAIN_COMPLETE": "bash_complete"}
    script = "import sys, splitbrain; sys.argv[0] = 'splitbrain'; splitbrain.main()"
    said = subprocess.run(
        [sys.executable, "-c", script],
        cwd=tmp_path,
        env=os.environ | asked,
        capture_output=True,
        text=True,
        check=False,
    )
    assert "plain,leader-election" in said.stdout.split()
