"""Each metric is tested against the truth: a file of this folder names it in its constant `COVERS`."""

from pathlib import Path
from runpy import run_path

import pytest

from splitbrain.experiments.measure.metrics import METRICS


def test_each_metric_is_tested_against_the_truth(monkeypatch: pytest.MonkeyPatch) -> None:
    folder = Path(__file__).parent
    monkeypatch.syspath_prepend(folder)
    covered = {name for path in folder.glob("test_*.py") for name in run_path(str(path)).get("COVERS", ())}
    assert covered == METRICS.keys()
