"""An interrupted run is called interrupted wherever it is shown, and never not ok."""

from pathlib import Path
from typing import Any

import msgspec
import pytest
from support.command import SMALL, splitbrain, write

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


def test_ctrl_c_inside_a_query_is_an_interrupt(monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupted(*_: object) -> None:
        raise RuntimeError("Query interrupted")  # DuckDB raises this in place of KeyboardInterrupt

    monkeypatch.setattr("splitbrain.experiments.cli.report.find_runs", interrupted)
    said = splitbrain("report", "@last", "--json")
    assert (said.code, said.document["error"]) == (130, "interrupted")
