"""What stopped those who began from the README."""

import pytest
from support.command import TWO, splitbrain, write

from splitbrain.experiments.measure.workloads import register

REGIONS = """\
name: regions
cluster: {regions: {us-east-1: 2, ap-southeast-1: 1}, latency: aws-2025}
system: {raft: {election_timeout: 1s..2s, preferred: us-east-1}}
workload: {register: {clients: 8, rate: 100/s}}
duration: 12s
warm_up: 4s
chaos: [{at: 5s, partition: {isolate: ap-southeast-1, clients: true}, for: 6s}]
variants: {a: {}, b: {cluster.fsync: 2ms}}
"""


@pytest.mark.costly
def test_a_value_is_set_over_the_variant_that_is_chosen(tmp_path):
    def digest(variant, *more):
        asked = ("run", write(tmp_path, TWO), "--variant", variant, "--repeat", 1, *more, "--json")
        return splitbrain(*asked, store=tmp_path / "runs").document["runs"][0]["digest"]

    faster = ("--set", "cluster.fsync=7ms")
    assert digest("a", *faster) == digest("b", *faster) != digest("b")


def test_a_copy_of_a_workload_that_comes_along_is_one_of_the_users_own(tmp_path):
    with open(register.__file__) as source:
        (tmp_path / "mine.py").write_text(source.read())
    text = "name: own\ncluster: {nodes: 3}\nsystem: raft\nworkload: {use: mine.py:Register, rate: 20/s}\nduration: 2s\n"
    said = splitbrain("run", write(tmp_path, text), store=tmp_path / "runs")
    assert said.code == 0, said.err


@pytest.mark.costly
def test_the_outage_of_one_region_stands_beside_the_variants(tmp_path):
    file = write(tmp_path, REGIONS + "expect: [downtime_ms < 1h]")
    out = splitbrain("run", file, "--full", store=tmp_path / "runs").out
    (line,) = (line for line in out.splitlines() if line.startswith("downtime (late_margin 1s)"))
    assert line.count("for ap-southeast-1") == 2


@pytest.mark.costly
@pytest.mark.parametrize("width", [60, 80])
def test_a_table_of_many_figures_fits(tmp_path, monkeypatch, width):
    monkeypatch.setenv("COLUMNS", str(width))
    out = splitbrain("run", write(tmp_path, REGIONS), "--variant", "a", "--full", store=tmp_path / "runs").out
    table = [line for line in out.splitlines() if line.startswith(("clients", "us-east-1", "ap-southeast-1", "all"))]
    assert max(map(len, table)) <= width
    assert all(head in " ".join(table) for head in ("ops", "unsent", "availability"))


def test_a_setting_is_explained_by_its_path_too():
    assert splitbrain("explain", "system.raft.reads").out.startswith("reads (")
    assert splitbrain("explain", "p99.9").out.startswith("latency_p99_9_ms ("), "a name with a dot is no path"


def test_the_head_of_a_column_leads_to_its_metric(tmp_path):
    said = splitbrain("validate", write(tmp_path, REGIONS + "expect: [avail > 99%]"))
    assert "availability" in said.out + said.err


@pytest.mark.costly
def test_the_options_of_scenarios_are_explained():
    for key in ("max_places", "longest_wait"):
        assert splitbrain("explain", f"scenarios.{key}").out.startswith(f"{key} (key)")
