"""A description may state results, so a file does not inherit one."""

import pytest
from support.command import SMALL

from splitbrain.experiments.define.spec.load import load_spec


@pytest.mark.parametrize(("line", "description"), [("", ""), ("description: Mine.", "Mine.")])
def test_a_file_that_extends_another_has_only_its_own_description(tmp_path, line, description):
    (tmp_path / "base.yaml").write_text(SMALL)
    (tmp_path / "mine.yaml").write_text(f"extends: base.yaml\n{line}")
    assert [point.file.description for point in load_spec(tmp_path / "mine.yaml").points] == [description]
