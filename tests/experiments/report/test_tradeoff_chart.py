"""The views of a sweep show what speed costs, and say when clients ran out."""

import re
from contextlib import chdir

import pytest
from support.command import splitbrain, write

from splitbrain.experiments.compare.sides.pairing import by_point
from splitbrain.experiments.pipeline.side_pages import page_of_sides
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store.source import opened
from splitbrain.experiments.views.overview.tradeoff import points_of
from splitbrain.experiments.views.report import breaks
from splitbrain.experiments.views.report.comparison_page import Drawn, PageOptions
from splitbrain.experiments.views.report.tradeoff.figure import TITLE

QUORUM = """
name: quorum
cluster: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}}
system: {dynamo: {n: 3, r: 1, w: 1, quorum: strict}}
workload: {register: {clients: 60, rate: 60/s, keys: 1}}
duration: 2s
check: [linearizable]
"""


@pytest.fixture(scope="module")
def swept(tmp_path_factory):
    folder = tmp_path_factory.mktemp("quorum")
    asked, store = ("sweep", write(folder, QUORUM), "--over", "system.dynamo.w=1,3"), folder / "runs"
    with chdir(folder):  # long paths would take further lines, and push the chart off the screen
        text, document = splitbrain(*asked).out, splitbrain(*asked, "--json").document
    return text, document, [open_run(path.parent) for path in store.glob("*/summary.json")]


@pytest.mark.costly
def test_a_sweep_over_quorums_shows_latency_against_staleness(swept):
    text, document, runs = swept
    fast, fresh = (point["medians"] for point in document["points"])
    assert fast["stale_reads_share"] > fresh["stale_reads_share"] == 0
    assert fast["latency_mean_ms"] < fresh["latency_mean_ms"]
    assert document["notes"] == []
    assert re.search(r"mean latency +stale reads\nw=1 .*█\nw=3 .* 0 ?%\n", text)
    assert TITLE in page_of_sides(by_point(runs), Drawn(), PageOptions({})).html()


@pytest.mark.slow
def test_marks_of_a_failed_check_go_on_as_long_as_reads_are_stale(swept):
    with opened(max(swept[2], key=lambda run: run.summary.metrics["stale_reads_share"])) as source:
        first, *later = breaks.drawn(source)["breaks"]
    assert first["first"]
    assert not any(mark["first"] for mark in later)
    assert later[-1]["at"] > 1_500_000_000


@pytest.mark.costly
def test_a_sweep_says_where_clients_ran_out(tmp_path):
    file = write(tmp_path, QUORUM.replace("w: 1", "w: 3").replace("2s", "1s"))
    asked = ("sweep", file, "--over", "workload.register.clients=3,60")
    (note,) = splitbrain(*asked, "--json", store=tmp_path / "runs").document["notes"]
    assert "clients=3" in note
    assert "clients=60" not in note
    assert note in splitbrain(*asked, store=tmp_path / "runs").out


def test_settings_that_are_equally_stale_get_no_chart():
    assert points_of({str(ms): [{"stale_reads_share": 0, "latency_mean_ms": ms}, {}] for ms in (1, 2)}) == []
