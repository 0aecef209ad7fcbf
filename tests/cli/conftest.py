"""What tests of commands share."""

from pathlib import Path

import pytest
from support.command import splitbrain, write


@pytest.fixture(scope="module")
def store(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A store with two runs of one file, by seeds 1 and 2."""
    folder = tmp_path_factory.mktemp("store")
    for seed in (1, 2):
        assert splitbrain("run", write(folder), "--seed", seed, store=folder / "runs").code == 0
    return folder / "runs"
