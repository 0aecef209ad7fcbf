"""docs/guides/simulation.md does what it shows."""

import re
from pathlib import Path

import pytest
from support.command import ROOT


def test_its_blocks_run_one_after_another(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    blocks = re.findall(r"```python\n(.*?)```", (ROOT / "docs/guides/simulation.md").read_text(), flags=re.S)
    assert len(blocks) == 3
    monkeypatch.chdir(tmp_path)
    names: dict[str, object] = {}
    for block in blocks:
        exec(compile(block, "docs/guides/simulation.md", "exec"), names)
