"""The worked examples of the gate in docs/guides/compare.md end as their table states."""

import re
import shlex

import pytest
from support.command import ROOT, splitbrain

from splitbrain.experiments.views.reference.samples import blocks_of

PAGE = (ROOT / "docs/guides/compare.md").read_text()
EXAMPLES = re.findall(r"^\| `(--[^`]+)` \| (passed|undecided|failed) \| (\d) \|", PAGE, re.MULTILINE)


def test_the_table_has_each_outcome_with_each_of_its_exit_codes():
    endings = {(outcome, int(code)) for _, outcome, code in EXAMPLES}
    assert endings == {("passed", 0), ("undecided", 0), ("undecided", 1), ("failed", 1)}


@pytest.mark.slow
def test_each_example_ends_as_stated(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("SPLITBRAIN_STORE", raising=False)
    (experiment,) = (block for block in blocks_of(PAGE) if block.file_name == "disks.yaml")
    (tmp_path / "disks.yaml").write_text(experiment.text)
    splitbrain("run", "disks.yaml")
    splitbrain("tag", "@last-group", "main")

    endings = []
    for options, _, _ in EXAMPLES:
        assert splitbrain("run", "disks.yaml", *shlex.split(options)).code == 0, options
        result = splitbrain("compare", "main", "disks", "--fail-on", "worse")
        (outcome,) = re.findall(r"^gate (\w+)", result.out, re.MULTILINE)
        endings.append((options, outcome, str(result.code)))
    assert endings == EXAMPLES
