"""The README shows the experiment that `make demo` runs, and what it says of the picture holds in that experiment."""

import re

import pytest
import yaml
from support.command import ROOT, splitbrain

from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.views.reference.samples import blocks_of

README = (ROOT / "README.md").read_text()


def test_its_only_file_is_the_built_in_experiment():
    (shown,) = (yaml.safe_load(block.text) for block in blocks_of(README) if block.language == "yaml")
    built_in = yaml.safe_load((CATALOG / "raft-vs-dynamo.yaml").read_text())
    del built_in["description"]
    assert shown == built_in


def test_the_demo_decides_on_its_objective():
    (objective,) = re.findall(r"^OBJECTIVE = (.*)", (ROOT / "Makefile").read_text(), re.M)
    assert f"splitbrain run raft-vs-dynamo --set '{objective}'" in README


@pytest.mark.costly
def test_while_europe_is_cut_off_raft_fails_its_requests_and_dynamo_returns_stale_reads(tmp_path):
    claims = [
        "raft.longest_outage_ms[region=eu-west-1] >= 5s",
        "dynamo.availability[during=partition] == 100%",
        "dynamo.stale_reads_share[during=partition] > 50%",
    ]
    said = splitbrain("run", "raft-vs-dynamo", "--set", "check=[]", "--set", f"expect={claims}", store=tmp_path)
    assert said.code == 0, said.out + said.err
