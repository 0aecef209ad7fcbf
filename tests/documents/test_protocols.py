"""The files that docs/internals/protocols.md names exist, and so do the experiments that the systems' pages name."""

import re

import pytest
from support.command import ROOT

from splitbrain.experiments.define.spec.catalogue import names_of_experiments


@pytest.mark.parametrize("protocol", ["raft", "dynamo"])
def test_the_code_and_the_tests_of_each_feature_exist(protocol):
    page = (ROOT / "docs/internals/protocols.md").read_text()
    section = page.split(f"\n## {protocol.title()}\n")[1].split("\n## ")[0]
    names = re.findall(r"`(\w+\.py)`", section)
    assert len(names) > 20
    for name in names:
        folder = "tests/actors" if name.startswith("test_") else "actors/protocols"
        assert (ROOT / folder / protocol / name).exists()


@pytest.mark.parametrize("page", sorted(ROOT.glob("docs/systems/*.md")), ids=lambda page: page.stem)
def test_the_built_in_experiments_exist(page):
    section = page.read_text().split("\n## Built-in experiments\n")[1]
    names = set(re.findall(r"`(?:splitbrain \w+ )?([a-z-]+)`", section)) - {"mutant"}
    assert names
    assert names <= set(names_of_experiments())
