"""The reason why a metric has no value reaches the user on every way."""

from pathlib import Path

import pytest
from support.command import splitbrain, write

from splitbrain.experiments.measure.metrics import METRICS, Sample
from splitbrain.experiments.measure.metrics.sample import NoValue

REASON = "the crash hit a client"
FILE = """
name: small
cluster: {nodes: 3}
system: raft
workload: {register: {clients: 2, rate: 20/s}}
duration: 1s
variants: {usual: {}, other: {system.raft.pre_vote: true}}
expect:
  - 2 * rejected <= ok
  - usual.ok >= other.rejected
  - usual.ok >= other.failed
"""


@pytest.fixture(autouse=True)
def rejected_has_no_value(monkeypatch: pytest.MonkeyPatch) -> None:
    def measure(_: Sample) -> float:
        raise NoValue(REASON)

    monkeypatch.setitem(METRICS, "rejected", METRICS["rejected"]._replace(measure=measure))


@pytest.mark.costly
def test_the_json_has_the_reason_for_the_metric_and_for_each_expectation_that_needs_it(tmp_path: Path) -> None:
    document = splitbrain("run", write(tmp_path, FILE), "--json", store=tmp_path).document
    run = document["runs"][0]
    assert "rejected" not in run["metrics"]
    assert run["no_value"]["rejected"] == run["no_value"]["rejected[op=read]"] == REASON
    assert [(line["holds"], line.get("reason")) for line in (*run["expect"], *document["expect"])] == [
        ("unknown", f"rejected has no value: {REASON}"),
        ("unknown", f"other.rejected has no value: {REASON}"),
        (True, None),
    ]


@pytest.mark.costly
def test_the_screen_and_the_page_give_the_reason(tmp_path: Path) -> None:
    page = tmp_path / "page.html"
    ran = splitbrain("run", write(tmp_path, FILE), "--variant", "usual", store=tmp_path)
    shown = splitbrain("show", "@last", "--labels", store=tmp_path)
    splitbrain("report", "@last", "-o", page, store=tmp_path)
    assert f"rejected has no value: {REASON}" in ran.out
    for text in (shown.out, page.read_text()):
        assert text.count(f"no value for rejected: {REASON}") == 1
        assert f"rejected has no value: {REASON}" in text


def test_an_ordinary_run_of_appends_has_no_note_on_write_skews(tmp_path: Path) -> None:
    text = "name: lists\nservices: {db: {transactions: {}}}\nworkload: {list-append: {rate: 30/s}}\nduration: 1s\n"
    assert "write_skews" not in splitbrain("run", write(tmp_path, text), store=tmp_path).out
    assert "no value for write_skews" in splitbrain("show", "@last", store=tmp_path).out
