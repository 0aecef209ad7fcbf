"""The table of faults: `show` prints what `run` printed."""

import json
from pathlib import Path

import pytest
from support.command import splitbrain, write
from support.stores.damage import without_checksums


@pytest.mark.costly
def test_show_prints_the_faults_that_run_printed(tmp_path: Path) -> None:
    """From the summary; for a run of a release that kept no effects there, from its record."""
    printed = splitbrain("run", write(tmp_path), "--full", store=tmp_path / "runs").out.rstrip()
    assert "crash" in printed
    assert splitbrain("show", "@last", store=tmp_path / "runs").out.startswith(printed)

    (path,) = (tmp_path / "runs").glob("*/summary.json")
    without_checksums(path.parent)
    summary = json.loads(path.read_text())
    assert summary.pop("effects")["injected"] == 1
    path.write_text(json.dumps(summary))
    assert splitbrain("show", "@last", store=tmp_path / "runs").out.startswith(printed)
