"""docs/guides/planning.md does what it shows."""

import re
from pathlib import Path

import pytest
from support.command import splitbrain

PAGE = Path(__file__).parents[2] / "docs/guides/planning.md"


@pytest.mark.costly
def test_its_run_confirms_its_sum(tmp_path):
    (name, text) = re.search(r"```yaml\n# (\S+)\n(.*?)```", PAGE.read_text(), flags=re.S).groups()
    file = tmp_path / name
    file.write_text(text)
    assert splitbrain("run", file, store=tmp_path / "runs").code == 0
    said = splitbrain("size", file, "--set", "writes=5000/s", "--set", "record=1kB", "--json", store=tmp_path / "runs")
    assert said.document["sums"]["log"]["text"] == "5 MB/s"
    assert said.document["run"]["sums"]["done"]["confirmed"]


def test_its_price_list_takes_the_place_of_the_one_that_comes_along(tmp_path):
    text = re.search(r"```yaml\n# prices.yaml\n(.*?)```", PAGE.read_text(), flags=re.S)[1]
    (tmp_path / "prices.yaml").write_text(text)
    said = splitbrain(
        "size", "cross-region-replication", "--prices", tmp_path / "prices.yaml", "--json", store=tmp_path
    )
    assert said.document["sums"]["seeding_once"]["figure"] == 800
    assert said.document["prices"]["source"] == "the contract"
