"""docs/guides/python.md does what it shows."""

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]


def test_its_blocks_run_one_after_another(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    blocks = re.findall(r"```python\n(.*?)```", (ROOT / "docs/guides/python.md").read_text(), flags=re.S)
    for function in ("run", "load_run", "check", "hunt"):
        assert any(f"splitbrain.{function}(" in block for block in blocks), function
    monkeypatch.chdir(tmp_path)
    names: dict[str, object] = {}
    for block in blocks:
        exec(compile(block, "docs/guides/python.md", "exec"), names)
