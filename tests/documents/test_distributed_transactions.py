"""The two-phase commit in docs/systems/transactional-store.md does what the page says."""

import re
from pathlib import Path

import pytest

import splitbrain

PAGE = Path(splitbrain.__file__).parents[1] / "docs/systems/transactional-store.md"
TEXT = PAGE.read_text()
FILES = dict(re.findall(r"```yaml\n# (\S+)\n(.*?)```", TEXT, flags=re.S))


@pytest.mark.costly
def test_what_it_shows_is_whole_though_the_coordinator_crashes(tmp_path: Path) -> None:
    (tmp_path / "transfers.yaml").write_text(FILES["transfers.yaml"])
    runs = splitbrain.run(tmp_path / "transfers.yaml", store=tmp_path)
    assert runs.ok
    assert runs.runs[0].metrics["operations[op=transfer]"] > 100
