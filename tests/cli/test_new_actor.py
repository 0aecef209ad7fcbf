"""The files of `splitbrain new --actor`."""

import pytest

import splitbrain
from splitbrain.experiments.cli.new import _filled


@pytest.mark.costly
@pytest.mark.parametrize("is_broken", [False, True])
def test_it_passes_until_the_marked_line_is_deleted(tmp_path, is_broken):
    for file, text in _filled(tmp_path / "chain.yaml", services=False, server=False, actor=True).items():
        lines = text.splitlines(keepends=True)
        pairs = zip(["", *lines], lines, strict=False)
        file.write_text("".join(line for above, line in pairs if not (is_broken and "To see a bug" in above)))
    runs = splitbrain.run(tmp_path / "chain.yaml", store=tmp_path / "runs")
    assert runs.verdicts()[0]["linearizable"].valid is not is_broken
