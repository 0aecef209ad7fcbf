"""However a run is stopped, what it recorded can be read."""

import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from pkgutil import resolve_name
from typing import Any
from unittest.mock import Mock

import pytest
from support.command import LONG, ROOT, SMALL, splitbrain, write
from support.requirements import skip_without
from support.stores.listing import runs
from support.waiting import PATIENCE_S, until

from splitbrain import load_run
from splitbrain.cluster.fabric import FabricError, Progress
from splitbrain.cluster.sim.simulation import Simulator
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.run.side_by_side import side_by_side
from splitbrain.experiments.text.terminal_streams import outliving_terminal
from splitbrain.experiments.views.terminal.output import interrupt_on_signals

SHORT = SMALL.replace("50/s", "10/s")
OWN = """\
from pathlib import Path

Path({trace!r}).touch()


def answers(run):
    return len(run.history)
"""


class Killed(BaseException):
    """Nothing catches it, so it leaves a run's folder as SIGKILL does."""


def test_only_the_first_hang_up_interrupts() -> None:
    interrupt_on_signals()
    with pytest.raises(KeyboardInterrupt):
        signal.raise_signal(signal.SIGHUP)
    assert signal.getsignal(signal.SIGHUP) == signal.SIG_IGN


def test_under_nohup_a_hang_up_stays_ignored() -> None:
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    interrupt_on_signals()
    assert signal.getsignal(signal.SIGHUP) == signal.SIG_IGN


@skip_without("linux")
def test_a_closed_terminal_discards_what_is_written() -> None:
    screen, terminal = os.openpty()
    with open(terminal, "w") as plain, outliving_terminal(plain) as stream:
        print("seen", file=stream)
        assert os.read(screen, 4) == b"seen"
        os.close(screen)
        print("lost", file=stream, flush=True)
        with pytest.raises(OSError, match="Input/output error"):
            os.write(terminal, b"lost")


@pytest.mark.costly
@skip_without("linux", "setsid")
def test_closing_its_terminal_ends_a_run_as_ctrl_c_does(tmp_path: Path) -> None:
    screen, terminal = os.openpty()
    process = subprocess.Popen(
        ["setsid", "--ctty", sys.executable, "-m", "splitbrain", "run", write(tmp_path, LONG), "--store", tmp_path],
        stdin=terminal,
        stdout=terminal,
        stderr=terminal,
        env={**os.environ, "PYTHONPATH": str(ROOT), "TERM": "xterm"},
    )
    os.close(terminal)
    try:
        until(lambda: os.read(screen, 1 << 16) and sum(path.stat().st_size for path in tmp_path.glob("*/journal/*")))
    finally:
        os.close(screen)
    assert process.wait(PATIENCE_S) == 130
    (run,) = runs(tmp_path)
    assert (run.state, list(run.summary.verdicts)) == ("interrupted", ["linearizable"])


def contents(folder: Path) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def stopped_in(step: str, stop: type[BaseException], file: Path, store: Path) -> None:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(f"splitbrain.experiments.run.{step}", Mock(side_effect=stop))
        try:
            assert splitbrain("run", file, store=store).code == 130
        except Killed:
            return


@pytest.mark.costly
@pytest.mark.parametrize("step", ["recorder.RunRecorder.finish", "analysis.judge_run"])
@pytest.mark.parametrize(
    ("stop", "state", "ok"), [(Killed, "cut off", None), (KeyboardInterrupt, "interrupted", False)]
)
def test_a_run_that_was_stopped_while_it_was_summed_up_shows_the_metrics_of_a_whole_one(
    step: str, stop: type[BaseException], state: str, ok: bool | None, tmp_path: Path
) -> None:
    file, store = write(tmp_path, SHORT), tmp_path / "stopped"
    (whole,) = splitbrain("run", file, "--json", store=tmp_path / "whole").document["runs"]
    stopped_in(step, stop, file, store)
    (run,) = runs(store)
    before = contents(run.path)
    shown = splitbrain("show", "--json", store=store).document
    assert (shown["state"], shown["ok"], shown["metrics"]) == (state, ok, whole["metrics"])
    assert "latency_p50_ms" in splitbrain("show", store=store).out
    assert (load_run(run.path).ok, load_run(run.path).metrics) == (False, whole["metrics"])
    assert contents(run.path) == before


def signalled_in(step: str, number: int, patch: pytest.MonkeyPatch) -> None:
    """Let a signal arrive just before the first call of a function."""
    original, signals = resolve_name(f"splitbrain.experiments.{step}"), [number]

    def signalled(*arguments: Any, **options: Any) -> Any:
        if signals:
            signal.raise_signal(signals.pop())
        return original(*arguments, **options)

    patch.setattr(f"splitbrain.experiments.{step}", signalled)


@pytest.mark.costly
@pytest.mark.sampled(every=5)
@pytest.mark.parametrize(
    ("step", "state"),
    [
        ("run.execute._hosts_share_classes", "interrupted"),
        ("run.analysis.anomalies_of", "interrupted"),
        ("run.analysis.effects_of", "interrupted"),
        ("results.harms.evidence.file.write_evidence", "interrupted"),
        ("results.impact.run_impact.impact_of", "interrupted"),
        ("run.execute._close", "interrupted"),
        ("run.analysis.with_checks_and_doubles", "complete"),
        ("run.execute._finish", "complete"),
        ("run.execute.drop_journals", "complete"),
        ("cli.run.judged_together", "complete"),
        ("cli.run.ending_of", "complete"),
    ],
)
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_in_any_step_of_the_analysis_leaves_a_whole_run_and_names_it(
    step: str, state: str, number: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    signalled_in(step, number, monkeypatch)
    said = splitbrain("run", write(tmp_path, SHORT), store=tmp_path)
    (run,) = runs(tmp_path)
    assert (said.code, run.state, run.summary.ok) == (130, state, state == "complete")
    assert run.origin.run in said.err
    assert "no finished run" not in said.out
    assert "latency_p50_ms" in splitbrain("show", "--json", store=tmp_path).document["metrics"]
    assert splitbrain("report", store=tmp_path).code == 0


def test_a_second_signal_ends_the_measuring_of_harms_and_the_run_is_still_whole(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for step in ("judge_run", "impact_of_new_run", "summarise"):
        signalled_in(f"run.analysis.{step}", signal.SIGINT, monkeypatch)
    said = splitbrain("run", write(tmp_path, SHORT), store=tmp_path)
    (run,) = runs(tmp_path)
    assert (said.code, run.state, run.origin.run in said.err) == (130, "interrupted", True)


@pytest.mark.costly
@pytest.mark.parametrize("step", ["cli.sweep.write_parquet", "cli.sweep._show"])
def test_a_sweep_that_is_interrupted_after_its_runs_names_them(
    step: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    signalled_in(step, signal.SIGINT, monkeypatch)
    said = splitbrain("sweep", write(tmp_path, SHORT), "--over", "cluster.fsync=1ms,2ms", "--jobs", 1, store=tmp_path)
    assert f"2 runs stored: `splitbrain show {runs(tmp_path)[0].origin.group}`" in said.err


@pytest.mark.costly
def test_measuring_a_stopped_run_executes_none_of_its_code(tmp_path: Path) -> None:
    trace, store = tmp_path / "executed", tmp_path / "s"
    write(tmp_path, OWN.format(trace=str(trace)), "own.py")
    stopped_in("analysis.judge_run", Killed, write(tmp_path, SHORT + "metrics: [own.py:answers]\n"), store)
    trace.unlink()
    command = [sys.executable, "-m", "splitbrain", "show", "--store", store]  # this process has loaded the file
    shown = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    assert "latency_p50_ms" in shown
    assert not trace.exists()


def test_an_interrupt_before_anything_is_recorded_stores_no_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(runner, "run_plan", Mock(side_effect=KeyboardInterrupt))
    said = splitbrain("run", write(tmp_path), store=tmp_path)
    assert (said.code, runs(tmp_path)) == (130, [])
    assert "duration" not in said.out + said.err


def test_an_interrupted_run_needs_no_longer_duration(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    run_until = Simulator.run_until

    def before_the_crash(simulator: Simulator, *_: object, **__: object) -> None:
        run_until(simulator, 500_000_000)
        raise KeyboardInterrupt

    monkeypatch.setattr(Simulator, "run_until", before_the_crash)
    said = splitbrain("run", write(tmp_path), store=tmp_path)
    assert "the run ended before its turn" in said.out
    assert "longer" not in said.out


def test_the_log_of_a_server_that_was_starting_is_kept(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def starting(_plan: object, folder: Path, **_: object) -> None:
        (folder / "logs").mkdir()
        (folder / "logs" / "n1.log").write_text("waiting for a peer\n")
        raise KeyboardInterrupt

    monkeypatch.setattr(runner, "run_plan", starting)
    assert splitbrain("run", write(tmp_path), store=tmp_path).code == 130
    assert [run.state for run in runs(tmp_path)] == ["interrupted"]


def test_a_fabric_that_the_same_signal_has_ended_has_not_failed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A run in a thread learns of an interrupt only from its `watch`."""
    splitbrain("run", write(tmp_path, SHORT), store=tmp_path)
    run_plan = runner.run_plan

    def ended_by_signal(plan: Any, folder: Path, **options: Any) -> None:
        run_plan(plan, folder, **options)
        options["watch"](Progress.before_start(1, "starting"))
        watch.side_effect = KeyboardInterrupt
        raise FabricError("Ray's raylet was killed by signal 15")

    monkeypatch.setattr(runner, "run_plan", ended_by_signal)
    watch = Mock()
    assert execute(runs(tmp_path)[0].plan, tmp_path, group="g", watch=watch).summary.state == "interrupted"


def test_runs_side_by_side_are_reported_although_another_had_not_begun() -> None:
    def starting(_plan: Any, watch: Any, _machines: object) -> None:
        until(lambda: watch(Progress.before_start(1, "starting")))

    def running(*arguments: Any) -> str:
        with pytest.raises(KeyboardInterrupt):
            starting(*arguments)
        return "interrupted"

    def plans() -> Iterator[tuple[Any, Any]]:
        yield from ((Mock(), starting), (Mock(), running))
        raise KeyboardInterrupt

    ends: list[object] = []
    with pytest.raises(KeyboardInterrupt):
        ends.extend(side_by_side(plans(), address="local", most=3))
    assert ends == [(1, "interrupted")]
