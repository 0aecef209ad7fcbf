"""The code and tests that the protocols' docstrings name exist, and so do the experiments on the systems' pages."""

import re
from importlib import import_module

import pytest
from support.command import ROOT

from splitbrain.experiments.define.spec.catalogue import names_of_experiments


@pytest.mark.parametrize("protocol", ["raft", "dynamo"])
def test_the_code_and_the_tests_of_each_feature_exist(protocol):
    text = import_module(f"splitbrain.actors.protocols.{protocol}").__doc__
    files = re.findall(r"^(\w+/?)  .*  test_\w+$", text, flags=re.M)
    assert len(files) > 10
    for code in files:
        assert (ROOT / "actors/protocols" / protocol / (code if code.endswith("/") else f"{code}.py")).exists()
    for test in re.findall(r"(?<!/)\btest_\w+", text):
        assert (ROOT / "tests/actors" / protocol / f"{test}.py").exists()


@pytest.mark.parametrize("page", sorted(ROOT.glob("docs/systems/*.md")), ids=lambda page: page.stem)
def test_the_built_in_experiments_exist(page):
    section = page.read_text().split("\n## Built-in experiments\n")[1]
    names = set(re.findall(r"`(?:splitbrain \w+ )?([a-z-]+)`", section)) - {"mutant"}
    assert names
    assert names <= set(names_of_experiments())
