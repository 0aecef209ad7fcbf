"""What a terminal shows of a run that goes on."""

import io
import os
import pty
import re
import select
import signal
import subprocess
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path
from types import SimpleNamespace

import msgspec
import pytest
from rich.console import Console
from support.command import LONG, ROOT, splitbrain, write
from support.fabrics.scenario import RAFT, raft_setup
from support.waiting import PATIENCE_S, until

from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.chaos.controller import Controller
from splitbrain.cluster.fabric import Progress
from splitbrain.experiments.cli.live_view import BARS, PLAIN_BARS, LiveView, sparkline
from splitbrain.experiments.cli.progress import ProgressDisplay, TimeLeft, has_screen, line_of
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.run.request import Changes, plans_of_mapping
from splitbrain.experiments.run.watched_director import ClusterSnapshot, FaultView, NodeView, WatchedDirector

S = 1_000_000_000


def node(number: int, **looks: object) -> NodeView:
    plain = NodeView(f"n{number}", "us-east-1", "up", "follower", 3, ())
    return msgspec.structs.replace(plain, **looks)


def scene(servers: int = 5) -> ClusterSnapshot:
    nodes = (
        node(1, role="leader", faults=("partition",)),
        node(2, state="down", role="", faults=("crash",)),
        *(node(number) for number in range(3, servers + 1)),
    )
    cut = {("n1", f"n{number}"): "cut" for number in range(2, min(servers, 16) + 1)}
    return ClusterSnapshot(nodes[:64], {"up": servers - 1, "down": 1}, cut, (FaultView("partition n1 | n2,n3", 2 * S),))


def progress(second: int, told: ClusterSnapshot | None = None) -> Progress:
    return Progress(
        second * S, 60 * S, 100 * second, second, "n1", (), 5_000_000, 9_000_000, 4_000_000, 8_000_000, told
    )


def screen_of(view: LiveView, width: int, height: int, encoding: str = "utf-8") -> list[str]:
    stream = io.TextIOWrapper(io.BytesIO(), encoding=encoding)
    out = Console(file=stream, width=width, height=height, force_terminal=True, color_system=None, markup=False)
    out.print(view)
    stream.flush()
    return stream.buffer.getvalue().decode(encoding).rstrip("\n").split("\n")  # type: ignore[attr-defined]


def watched(servers: int = 5) -> LiveView:
    view = LiveView("raft on sim, seed 1:", plan())
    for second in range(1, 9):
        view.update(progress(second, scene(servers)))
    return view


def plan() -> Plan:
    experiment = {
        "name": "seen",
        "cluster": {"nodes": 5},
        "system": "raft",
        "workload": {"register": {"clients": 2}},
        "duration": "60s",
        "chaos": [{"at": "20s", "crash": {"nodes": "leader"}, "for": "3s"}],
    }
    return plans_of_mapping(experiment, Changes()).plans[0]


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize(("width", "height"), [(80, 24), (140, 40), (40, 12), (200, 60), (20, 8)])
@pytest.mark.parametrize("servers", [3, 5, 40, 64])
def test_the_screen_is_never_larger_than_the_terminal(width: int, height: int, servers: int) -> None:
    lines = screen_of(watched(servers), width, height)
    assert len(lines) <= height
    assert max(map(len, lines)) <= width


def test_it_shows_roles_faults_links_curves_and_what_is_next() -> None:
    lines = screen_of(watched(), 80, 24)
    text = "\n".join(lines)
    assert lines[0].split() == ["raft", "on", "sim,", "seed", "1:", "8.0", "of", "60", "s"]
    assert "ops/s          100" in text
    assert "n1    up     leader    3     us-east-1  partition" in text
    assert "n2    down" in text
    assert "n1           x  x  x  x" in text, "the links of the node that is cut off"
    assert "active:  partition n1 | n2,n3, for 6.0 s so far" in text
    assert "next:    crash {nodes: leader} at 20 s, in 12.0 s" in text


def test_of_many_servers_it_shows_those_that_tell_something_and_counts_the_rest() -> None:
    text = "\n".join(screen_of(watched(64), 80, 24))
    assert "n1 " in text
    assert "n2    down" in text
    assert "of 64 servers shown; 63 up, 1 down" in text


def test_a_wide_terminal_has_the_links_beside_the_nodes() -> None:
    lines = screen_of(watched(), 140, 40)
    assert any("node" in line and "from \\ to" in line for line in lines)
    assert any("x cut" in line for line in lines)


def test_a_terminal_without_block_characters_gets_plain_ones() -> None:
    text = "\n".join(screen_of(watched(), 80, 24, encoding="ascii"))
    assert PLAIN_BARS[-1] in text


@pytest.mark.parametrize(
    ("values", "drawn"), [([], ""), ([0, 0], BARS[0] * 2), ([7], BARS[-1]), ([0, 3.5, 7], BARS[0] + BARS[4] + BARS[-1])]
)
def test_a_curve_goes_from_nothing_to_the_greatest_value(values: list[float], drawn: str) -> None:
    assert sparkline(values) == drawn


def test_a_run_without_an_onlooker_shows_its_progress_all_the_same() -> None:
    view = LiveView("raft:")
    view.update(progress(1))
    assert "leader n1" in "\n".join(screen_of(view, 80, 24))


@pytest.mark.parametrize(
    ("terminal", "kind", "no_color", "screen"),
    [(True, "xterm", "", True), (False, "xterm", "", False), (True, "dumb", "", False), (True, "xterm", "1", False)],
)
def test_a_screen_is_drawn_on_terminals_whose_user_wants_one(
    terminal: bool, kind: str, no_color: str, screen: bool
) -> None:
    console = Console(file=io.StringIO(), force_terminal=terminal, _environ={"TERM": kind})
    assert has_screen(console, {"NO_COLOR": no_color}) is screen


def test_lines_are_printed_where_no_screen_is_and_none_when_quiet() -> None:
    said, unsaid = io.StringIO(), io.StringIO()
    for stream, quiet in ((said, False), (unsaid, True)):
        with ProgressDisplay(Console(file=stream, width=200), ["raft:"], quiet=quiet) as watch:
            watch._next_s = 0.0  # in place of a wait
            watch(0, progress(3, scene()))
            watch.say(0, "ok")
    assert said.getvalue().split("\n")[0].startswith("raft:  3.0 s of 60 s  100 ops/s  leader n1")
    assert unsaid.getvalue() == ""


def test_a_screen_names_the_run_that_is_about_to_start() -> None:
    screen = io.StringIO()
    console = Console(file=screen, force_terminal=True, width=80, height=24, _environ={"TERM": "xterm"})
    with ProgressDisplay(console, ["one:", "two:"], screen=True) as watch:
        assert "one:  starting" in screen.getvalue()
        watch.say(0, "ok")
        assert "two:  starting" in screen.getvalue()


def test_the_seconds_are_counted_while_ray_and_the_nodes_start(monkeypatch) -> None:
    monkeypatch.setattr("splitbrain.experiments.cli.progress.COUNT_EVERY_S", 0.01)
    screen = io.StringIO()
    console = Console(file=screen, force_terminal=True, width=80, height=24, _environ={"TERM": "xterm"})
    plans = plans_of_mapping(
        {"name": "a", "cluster": {"nodes": 3}, "system": "raft", "workload": "register", "duration": "1s"},
        Changes(fabric="ray"),
    ).plans
    threads = threading.active_count()
    with ProgressDisplay(console, ["one:"], plans=plans, screen=True) as watch:
        until(lambda: re.search(r"one:  starting Ray, \d+ s", screen.getvalue()))
        watch(0, Progress(0, S, 0, 0, None, (), boot="starting the nodes"))
        until(lambda: re.search(r"one:  starting the nodes, \d+ s", screen.getvalue()))
        watch(0, progress(3, scene()))
        assert threading.active_count() <= threads


def test_the_time_left_follows_the_pace_and_leaves_out_reused_runs():
    left = TimeLeft([10 * S, 10 * S, 30 * S], 0.0)
    left.skip(0)
    left.advance(1, 50.0, 0)
    assert left.suffix == ""
    left.advance(1, 60.0, 5 * S)
    assert left.suffix == "  about 70 s left"
    left.advance(1, 70.0)
    left.advance(2, 130.0)
    assert left.suffix == ""


def test_no_time_is_promised_while_a_run_is_past_its_duration():
    left = TimeLeft([10 * S] * 2, 0.0)
    left.advance(0, 0.0, 0)
    left.advance(0, 10.0, 10 * S)
    assert left.suffix == "  finishing"
    left.advance(0, 50.0)
    assert left.suffix == "  about 50 s left"


def test_the_time_left_of_runs_that_overlap_includes_their_final_wait(monkeypatch):
    clock = SimpleNamespace(now_s=0.0)
    monkeypatch.setattr("splitbrain.experiments.cli.progress.time", SimpleNamespace(monotonic=lambda: clock.now_s))
    plan = SimpleNamespace(duration_ns=10 * S, final=SimpleNamespace(wait_ns=10 * S), fabric="ray")
    monkeypatch.setattr("splitbrain.experiments.cli.progress.scenario_of", lambda _: True)
    pipe = io.StringIO()
    watch = ProgressDisplay(Console(file=pipe), [f"run {number}:" for number in range(6)], plans=[plan] * 6)
    for index in (0, 1):
        watch(index, Progress(0, 10 * S, 0, 0, None, ()))
    clock.now_s = 15.0
    for index in (1, 0):
        watch(index, Progress(10 * S, 10 * S, 0, 0, None, (), overtime_ns=5 * S))
    assert pipe.getvalue() == "run 0:  10.0 s of 10 s  0 ops/s  leader none  about 45 s left\n"


def test_runs_in_a_pool_give_the_time_left_by_their_ends():
    left = TimeLeft([10 * S] * 20, 0.0)
    left.advance(1, 20.0)
    left.advance(0, 20.0)
    assert left.suffix == "  about 3 min left"


def test_the_seconds_of_the_analysis_are_counted_in_a_pipe(monkeypatch):
    monkeypatch.setattr("splitbrain.experiments.cli.progress.COUNT_EVERY_S", 0.01)
    monkeypatch.setattr("splitbrain.experiments.cli.progress.LINE_EVERY_S", 0)
    pipe = io.StringIO()
    with ProgressDisplay(Console(file=pipe), ["one:"]) as watch:
        watch(0, Progress(S, S, 0, 0, None, (), is_over=True))
        until(lambda: "one:  analysing, " in pipe.getvalue())
    with ProgressDisplay(Console(file=pipe), ["9 runs:"]).counting("summarising"):
        until(lambda: "9 runs:  summarising, " in pipe.getvalue())


def test_a_line_stays_short_with_many_servers_and_faults():
    faults = ("kill " + ",".join(f"n{node}" for node in range(1, 101)), *(f"pause n{node}" for node in range(1, 50)))
    assert line_of(Progress(S, S, 0, 0, None, faults), 0).endswith("kill n1..n100; pause n1; pause n2  and 47 more")


def test_quiet_says_nothing_on_standard_error(tmp_path: Path) -> None:
    told = splitbrain("run", write(tmp_path), "--quiet", store=tmp_path / "runs")
    assert (told.code, told.err) == (0, "")


def test_the_onlooker_tells_what_the_control_says_and_the_controller_sees_what_it_would() -> None:
    """A director that watches nothing hears nothing, though the onlooker does."""
    setup = raft_setup(Raft, RAFT)
    controller = Controller((), seed=1, duration_ns=S)
    onlooker = WatchedDirector(controller, setup.topology)
    assert set(controller.watches or ()) < set(onlooker.watches or ())
    assert onlooker.tell(0).states == {"down": 5}


@pytest.mark.costly
def test_an_interrupt_ends_the_screen_in_order(tmp_path: Path) -> None:
    """On a terminal of its own: the cursor is back, nothing of the drawing stays, and the exit code is 130."""
    ours, theirs = pty.openpty()
    environment = {key: value for key, value in os.environ.items() if key != "NO_COLOR"}
    process = subprocess.Popen(
        [sys.executable, "-m", "splitbrain", "run", str(write(tmp_path, LONG)), "--store", str(tmp_path)],
        stdin=theirs,
        stdout=subprocess.PIPE,
        stderr=theirs,
        env=environment | {"TERM": "xterm", "COLUMNS": "100", "LINES": "30", "PYTHONPATH": str(ROOT)},
        start_new_session=True,
    )
    os.close(theirs)
    seen = _read_until(ours, b"role", process)
    process.send_signal(signal.SIGINT)
    seen += _read_until(ours, b"\x1b[?25h", process)
    assert process.wait(PATIENCE_S) == 130
    with suppress(OSError):  # the other end is closed
        while select.select([ours], [], [], 0)[0] and (rest := os.read(ours, 65536)):
            seen += rest
    process.stdout.close()  # type: ignore[union-attr]
    os.close(ours)
    assert b"\x1b[?25l" in seen, "the cursor was hidden"
    assert seen.rindex(b"\x1b[?25h") > seen.rindex(b"\x1b[?25l"), "and shown again"
    assert b"Traceback" not in seen


def _read_until(terminal: int, text: bytes, process: subprocess.Popen[bytes], timeout_s: float = PATIENCE_S) -> bytes:
    seen, deadline_s = b"", time.monotonic() + timeout_s
    while text not in seen:
        assert time.monotonic() < deadline_s, seen[-2000:]
        if select.select([terminal], [], [], 0.2)[0]:
            try:
                seen += os.read(terminal, 65536)
            except OSError:  # the other end is closed
                break
        elif process.poll() is not None:
            break
    assert text in seen, seen[-2000:]
    return seen
