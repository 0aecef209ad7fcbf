"""The metric `unanswered` is gone. What splitbrain stored reads as if it had named `failed`."""

import json
import random

import pytest
import yaml
from support.command import splitbrain

from splitbrain.experiments.define.spec import InvalidFile, load_spec
from splitbrain.experiments.define.spec.finding_header import Header, comments_of
from splitbrain.experiments.define.spec.renamed_metric import LAST_REVISION_WITH_NAME, renamed_line
from splitbrain.experiments.results.opening import open_run

FILE = {
    "name": "outage",
    "cluster": {"nodes": 1},
    "system": "raft",
    "workload": {"register": {"rate": "20/s", "timeout": "100ms"}},
    "duration": "2s",
    "chaos": [{"at": "1s", "for": "500ms", "crash": {"nodes": "n1"}}],
}
SCOPES = ("", "unanswered: ", "a, unanswered: ", "a under unanswered: ")
TERMS = ("{}", "{}[op=write]", "a.{}", "unanswered.{}", "unanswered-kept.ok", "ok[during=unanswered]", "unanswered_ms")


def test_only_the_metric_is_renamed():
    draw = random.Random(1)
    for _ in range(300):
        left, middle, right = draw.choices(TERMS, k=3)
        line = f"{draw.choice(SCOPES)}({left} {draw.choice('+-*/')} {middle}) <= 2*{right}"
        assert renamed_line(line.replace("{}", "unanswered")) == line.replace("{}", "failed")


@pytest.mark.parametrize("line", ["unanswered is valid", "unanswered of db is valid", "queue of unanswered is valid"])
def test_a_check_or_a_service_keeps_its_name(line):
    assert renamed_line(line) == line


def test_a_users_file_gets_the_ordinary_error(tmp_path):
    (file := tmp_path / "file.yaml").write_text(yaml.safe_dump(FILE | {"expect": ["unanswered == 0"]}))
    with pytest.raises(InvalidFile, match="there is no metric 'unanswered'"):
        load_spec(file)


@pytest.mark.costly
def test_a_finding_that_missed_a_limit_on_it_still_fails(tmp_path):
    header = comments_of(Header(violation="unanswered == 0", revision=LAST_REVISION_WITH_NAME))
    (file := tmp_path / "finding.yaml").write_text(header + yaml.safe_dump(FILE | {"expect": ["unanswered == 0"]}))
    replayed = splitbrain("replay", file, "--json", store=tmp_path).document
    assert (replayed["fails"], replayed["violation"]) == (True, "failed == 0")


@pytest.mark.costly
def test_a_stored_run_with_limits_on_it_is_shown_checked_and_repeated(tmp_path):
    lines = ["failed[op=write] >= 1", "failed >= 1 in some run"]
    (file := tmp_path / "file.yaml").write_text(yaml.safe_dump(FILE | {"expect": lines}))
    store = tmp_path / "runs"
    assert splitbrain("run", file, store=store).code == 0
    (run,) = store.glob("2*")
    (run / "checksums.sha256").unlink()
    for name in ("plan.json", "summary.json", "experiment.yaml"):
        text = (run / name).read_text()
        for line in lines:
            text = text.replace(line, line.replace("failed", "unanswered"))
        (run / name).write_text(text)
    plan = json.loads((run / "plan.json").read_text()) | {"defaults": LAST_REVISION_WITH_NAME}
    plan["origin"]["checksums"] = False
    (run / "plan.json").write_text(json.dumps(plan))

    stored = open_run(run)
    assert [*stored.plan.expect, *stored.plan.group_expect] == lines
    assert [line.text for line in stored.summary.expect] == lines[:1]
    for words in (("show", run), ("check", run), ("run", run), ("run", run / "experiment.yaml")):
        assert splitbrain(*words, store=store).code == 0, words
