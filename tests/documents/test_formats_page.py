"""The lists that the page of formats writes out agree with the code."""

import re
from pathlib import Path
from typing import get_args

import pytest
from support.command import TWO, splitbrain, write

from splitbrain.experiments.cli import formats_page
from splitbrain.experiments.tools.debug.diagnosis.causes import Cause
from splitbrain.experiments.tools.learn.claims.judged import document_of, judge_row
from splitbrain.experiments.tools.learn.claims.table import CLAIMS
from splitbrain.experiments.views.reference.samples import blocks_of


def section(title):
    return formats_page.formats_md().split(f"\n## {title}\n")[1].split("\n## ")[0]


def names_in(title):
    """The names that a section lists after its first paragraph, except those in explanatory brackets."""
    listed = section(title).strip().split("\n\n", 1)[1]
    return set(re.findall(r"`([\w-]+)`", re.sub(r"\([^)]*\)", "", listed)))


def test_every_cause_is_listed():
    assert names_in("Causes of a latency spike") == set(get_args(Cause))


def test_every_omitted_count_is_listed():
    sources = "".join(path.read_text() for path in Path(formats_page.__file__).parent.rglob("*.py"))
    assert set(re.findall(r'omissions\.count\(\s*"(\w+)"', sources)) == names_in("Omitted counts")


def test_every_key_of_a_claim_is_listed():
    document = document_of(judge_row(CLAIMS[0], {}))
    assert names_in("Claims as JSON") == set(document)


def test_the_kafka_history_passes(tmp_path):
    (history,) = blocks_of(section("Kafka histories"))
    said = splitbrain("check", write(tmp_path, history.text, "h.edn"), "--model", "kafka", "--json")
    assert (said.code, said.document["ops"]) == (0, 3)


@pytest.mark.costly
def test_exported_metrics_have_the_listed_labels(tmp_path):
    splitbrain("run", write(tmp_path, TWO), store=tmp_path / "runs")
    splitbrain("prometheus", "@last", "--out", tmp_path / "run.om", store=tmp_path / "runs")
    samples = re.findall(
        r"^splitbrain_(\w+?)(?:_total|_bucket|_sum|_count)?{(.*)}", (tmp_path / "run.om").read_text(), re.M
    )
    assert samples
    for name, labels in samples:
        others = set(re.findall(r'(\w+)="', labels)) - {"run", "node", "region", "op", "le"}
        assert others == set(formats_page.MORE_LABELS.get(name, "").split()), name
