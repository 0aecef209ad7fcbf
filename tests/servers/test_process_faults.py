"""Each process fault has its effect on a real program, as the program itself observes it. One run has all."""

from itertools import pairwise

import pytest
from support.observed_run import ObservedRun
from support.real_servers import needs

pytestmark = [pytest.mark.ray, pytest.mark.long, needs()]

SETUP_S = 2
N2, SETTLE = {"nodes": "n2"}, {"wait": "2s"}
STEPS = [
    *({"crash": N2, "for": "1s"}, SETTLE),
    *({"pause": N2, "for": "1s"}, SETTLE),
    *({"restart": {**N2, "down": "1s"}}, SETTLE),
    *({"region_outage": {"region": "b"}, "for": "1s"}, SETTLE),
    *({"restart_loop": {**N2, "up": "1500ms", "down": "500ms"}, "for": "5800ms"}, SETTLE),
    *({"rolling_restart": {"nodes": "all", "down": "500ms", "pause": "1500ms"}}, SETTLE),
    {
        "together": [
            {"name": "pause-before-crash", "pause": N2, "for": "1500ms"},
            {"sequence": [{"wait": "700ms"}, {"name": "crash-in-pause", "crash": N2, "for": "1500ms"}]},
        ]
    },
    SETTLE,
    {"name": "crash-before-pause", "crash": N2, "for": "500ms"},
    *({"name": "pause-at-start", "pause": N2, "for": "2s"}, SETTLE),
    *({"wipe": N2, "for": "500ms"}, {"wait": "1500ms"}),
    *({"name": "crash-in-setup", "crash": N2, "for": "500ms"}, {"wait": "4s"}),
    {"name": "wipe-before-crash", "wipe": N2, "for": "500ms"},
    {"name": "crash-at-start", "crash": N2, "for": "500ms"},
]


@pytest.fixture(scope="module")
def run(ray_session, tmp_path_factory):
    return ObservedRun(tmp_path_factory.mktemp("processes"), STEPS, duration_s=56, setup_s=SETUP_S)


def is_silent(run, step):
    return not run.seen("tick", "n2", run.during(step)) and not run.datagrams("n2", "n1", run.during(step))


def next_start(run, step):
    return run.seen("start", "n2", (run.span(step)[0], float("inf")))[0]


def test_the_run_is_ok(run):
    assert run.run.ok
    assert not run.recording.skipped


@pytest.mark.parametrize("step", ["crash", "restart", "region_outage", "crash-in-pause"])
def test_a_crashed_server_is_silent_and_restarts_in_its_folder(run, step):
    assert is_silent(run, step)
    assert run.seen("tick", "n3", run.during(step))
    start = next_start(run, step)
    assert run.during(step)[1] < start.time < run.span(step)[1] + 2
    assert start.earlier > 0
    assert run.datagrams("n2", "n1", run.after(step, 2))


def test_a_crash_closes_no_connection(run):
    assert not run.seen("accepted connection ended", "n1", run.span("crash"))


def test_a_paused_server_continues_and_gets_the_waiting_packets(run):
    assert is_silent(run, "pause")
    assert run.seen("tick", "n2", run.after("pause", 1))
    assert not run.seen("start", "n2", (run.span("pause")[0], run.after("pause", 1.9)[1]))
    waited = run.datagrams("n1", "n2", run.during("pause"))
    assert min(datagram.time for datagram in waited) > run.during("pause")[1]


def test_a_pause_holds_a_server_that_has_yet_to_start(run):
    assert is_silent(run, "pause-at-start")
    assert run.seen("tick", "n2", run.after("pause-at-start", 2))


def test_restart_loop(run):
    starts = run.seen("start", "n2", run.span("restart_loop"))
    assert len(starts) >= 2
    assert all(later.earlier == earlier.earlier + 1 for earlier, later in pairwise(starts))


def test_rolling_restart(run):
    assert [start.node for start in run.seen("start", span=run.span("rolling_restart"))] == ["n1", "n2", "n3"]


def test_a_wipe_empties_the_folder_and_an_interrupted_setup_begins_again(run):
    assert is_silent(run, "wipe")
    start = next_start(run, "wipe")
    first, second = run.seen("setup", "n2", (run.span("wipe")[0], start.time))
    assert first.time < run.span("crash-in-setup")[0] < second.time
    assert (first.found, second.found, start.earlier, start.is_set_up) == ([], [], 0, True)


def test_a_crash_at_the_next_start_does_not_undo_a_wipe(run):
    assert next_start(run, "wipe-before-crash").earlier == 0
