"""One file and one row add a checker, a workload, a system or a metric: it runs, is explained, and is looked at."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from added.answered import ALL_ANSWERED
from added.counting import Counting
from added.reads import READS_SHARE
from added.tally import Tally
from support.command import splitbrain as called

import splitbrain
from splitbrain.actors.systems import SYSTEMS
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.workloads import WORKLOADS

FILE: dict[str, Any] = {
    "name": "added",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"clients": 4, "rate": "50/s"}},
    "duration": "2s",
}


@pytest.fixture(autouse=True)
def _rows(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """What stands in a table's file for good."""
    monkeypatch.setitem(CHECKERS, ALL_ANSWERED.name, ALL_ANSWERED)
    monkeypatch.setitem(WORKLOADS, "counting", Counting)
    monkeypatch.setitem(SYSTEMS, "tally", Tally)
    monkeypatch.setitem(METRICS, READS_SHARE.name, READS_SHARE)
    file_model.cache_clear()
    yield
    file_model.cache_clear()


def run_of(store: Path, **changes: Any) -> Any:
    return splitbrain.run({**FILE, **changes}, store=store).runs[0]


@pytest.mark.parametrize(
    ("name", "what"),
    [
        ("all-answered", "Every operation has an answer"),
        ("counting", "Counters that go up"),
        ("most", "the greatest number to add"),
        ("tally", "A tally: the first server counts"),
        ("reads_share", "reads / operations"),
    ],
)
def test_what_was_added_is_explained(name: str, what: str) -> None:
    assert what in called("explain", name).out


def test_a_checker_judges_a_run_and_the_history_in_a_file(tmp_path: Path) -> None:
    run = run_of(tmp_path, check=["all-answered"], expect=["all-answered is valid"])
    assert run.ok
    assert run.verdicts["all-answered"].checked == len(run.recording().history)


def test_a_metric_is_measured_and_may_be_expected(tmp_path: Path) -> None:
    run = run_of(tmp_path, expect=["reads_share >= 10%", "reads_share[region=lan] <= 90%"])
    assert run.ok
    assert 0.1 < run.metrics["reads_share"] < 0.9


def test_a_system_and_a_workload_run_and_the_checkers_that_fit_are_known(tmp_path: Path) -> None:
    """The workload's model says that `counter` and `linearizable` understand it."""
    crash = {"at": "1s", "crash": {"nodes": "leader"}, "for": "100ms"}
    added = {"system": {"tally": {"step": 1}}, "workload": {"counting": {"rate": "50/s", "most": 5}}}
    calm = run_of(tmp_path, **added, check=["counter", "linearizable", "election-safety"])
    assert calm.ok, calm.verdicts
    assert run_of(tmp_path, **added, chaos=[crash], expect=["counter is invalid"]).ok


@pytest.mark.parametrize(
    ("changes", "told"),
    [
        ({"system": {"tally": {"stepp": 2}}}, "step"),
        ({"workload": {"counting": {"most": "many"}}}, "is not a whole number"),
        ({"system": "tally", "workload": "counting", "check": ["sessions"]}, "counter, linearizable, monotonic do"),
        ({"check": ["all-answerd"]}, "all-answered"),
        ({"expect": ["read_share >= 10%"]}, "reads_share"),
    ],
)
def test_a_mistake_in_its_use_is_told(changes: dict[str, Any], told: str, tmp_path: Path) -> None:
    with pytest.raises(InvalidFile, match=told):
        run_of(tmp_path, **changes)


@pytest.mark.parametrize("line", ["check: [membership]", "expect: [membership is valid]"])
def test_a_checker_that_can_say_nothing_of_a_system_is_told_of(line: str, tmp_path: Path) -> None:
    file = tmp_path / "silent.yaml"
    file.write_text(f"{{name: silent, cluster: {{nodes: 3}}, system: tally, workload: counting, duration: 1s, {line}}}")
    said = called("validate", file)
    assert "membership can't check tally, which reports no HealthChanged" in said.out + said.err
