"""An interrupted run is called interrupted wherever it is shown, and never not ok."""

from pathlib import Path
from typing import Any
from unittest.mock import Mock

import msgspec
import pytest
from support.command import SMALL, splitbrain, write
from support.stores.listing import runs

from splitbrain.chaos.controller import Controller
from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.run import runner

NEVER_OK = SMALL.replace("availability >= 1%", "availability < 1%").replace("50/s", "5/s")


@pytest.fixture
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """An experiment whose runs are interrupted, in this process."""
    run_plan = runner.run_plan

    def interrupted(*args: Any, **more: Any) -> Any:
        return msgspec.structs.replace(run_plan(*args, **more), interrupted=True)

    monkeypatch.setattr(runner, "run_plan", interrupted)
    monkeypatch.setattr("splitbrain.experiments.run.batch.cores", lambda: 1)
    return write(tmp_path, NEVER_OK)


@pytest.mark.costly
@pytest.mark.parametrize("command", ["run --repeat 2", "sweep --seeds 2"])
def test_no_command_calls_an_interrupted_run_not_ok(command: str, file: Path, tmp_path: Path) -> None:
    said = splitbrain(*command.split(), file, store=tmp_path)
    assert said.code == 130
    assert "seed 1: interrupted" in " ".join(said.err.split())
    assert "not ok" not in (said.out + said.err).lower()
    for looking in ("show @last", "show @last-group", "list", "list groups", "check @last"):
        out = splitbrain(*looking.split(), store=tmp_path).out
        assert ("interrupted" in out, "not ok" in out.lower()) == (True, False), looking
    assert "0 of 1 runs ok, 1 interrupted" in splitbrain("show", "@last-group", store=tmp_path).out


@pytest.mark.parametrize(("final", "advice"), [("", "add `final: {}`"), ("final: {}", "ended before its final reads")])
def test_a_table_asks_for_final_reads_only_if_the_file_lacks_them(
    final: str, advice: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As after a second Ctrl-C, the run gets no orderly end."""
    monkeypatch.setattr(Controller, "finish", Mock(side_effect=KeyboardInterrupt))
    file = write(tmp_path, SMALL.replace("check: [linearizable]", final))
    assert splitbrain("run", file, store=tmp_path).code == 130
    (run,) = runs(tmp_path)
    assert advice in shown_periods({"raft": [Run(run.plan, run.summary)]}).summary


def test_ctrl_c_in_the_final_wait_is_not_blamed_on_its_timeout(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("splitbrain.chaos.final_phase.until_up", Mock(side_effect=KeyboardInterrupt))
    file = write(tmp_path, SMALL.replace("availability >= 1%", "writes_lost == 0") + "final: {}")
    said = splitbrain("run", file, store=tmp_path)
    assert "writes_lost has no value: the run was interrupted before its final reads" in " ".join(said.out.split())


def test_ctrl_c_inside_a_query_is_an_interrupt(monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupted(*_: object) -> None:
        raise RuntimeError("Query interrupted")  # DuckDB raises this in place of KeyboardInterrupt

    monkeypatch.setattr("splitbrain.experiments.cli.report.find_runs", interrupted)
    said = splitbrain("report", "@last", "--json")
    assert (said.code, said.document["error"]) == (130, "interrupted")
