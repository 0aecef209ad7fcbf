"""Each process fault has its effect on a real program, as the program itself observes it. One run has all.

`test_container_faults.py` has the faults that hit a server during its start.
"""

from itertools import pairwise

import pytest
from support.observed_run import ObservedRun
from support.real_servers import needs

pytestmark = [pytest.mark.ray, pytest.mark.slow, needs()]

N2, SETTLE = {"nodes": "n2"}, {"wait": "2s"}
STEPS = [
    *({"crash": N2, "for": "1s"}, SETTLE),
    *({"pause": N2, "for": "1s"}, SETTLE),
    *({"restart": {**N2, "down": "1s"}}, SETTLE),
    *({"region_outage": {"region": "b"}, "for": "1s"}, SETTLE),
    *({"restart_loop": {**N2, "up": "200ms", "down": "200ms"}, "for": "9s"}, SETTLE),
    *({"rolling_restart": {"nodes": "all", "down": "500ms", "pause": "200ms"}}, SETTLE),
    {
        "together": [
            {"name": "pause-before-crash", "pause": N2, "for": "1500ms"},
            {"sequence": [{"wait": "700ms"}, {"name": "crash-in-pause", "crash": N2, "for": "1500ms"}]},
        ]
    },
    SETTLE,
    {"wipe": N2, "for": "1s"},
]


@pytest.fixture(scope="module")
def run(ray_session, tmp_path_factory):
    return ObservedRun(tmp_path_factory.mktemp("processes"), STEPS, duration_s=60)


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
    assert run.during(step)[1] < start.time
    assert start.earlier > 0
    assert run.datagrams("n2", "n1", (start.time, start.time + 2))


def test_a_crash_closes_no_connection(run):
    assert not run.seen("accepted connection ended", "n1", run.span("crash"))


def test_a_paused_server_continues_and_gets_the_waiting_packets(run):
    assert is_silent(run, "pause")
    assert run.seen("tick", "n2", run.after("pause", 1))
    assert not run.seen("start", "n2", (run.span("pause")[0], run.after("pause", 1.9)[1]))
    waited = run.datagrams("n1", "n2", run.during("pause"))
    assert min(datagram.time for datagram in waited) > run.during("pause")[1]


def test_restart_loop(run):
    starts = run.seen("start", "n2", run.span("restart_loop"))
    assert len(starts) >= 2
    assert all(later.earlier == earlier.earlier + 1 for earlier, later in pairwise(starts))


def test_rolling_restart(run):
    assert [start.node for start in run.seen("start", span=run.span("rolling_restart"))] == ["n1", "n2", "n3"]


def test_a_wipe_empties_the_folder(run):
    assert is_silent(run, "wipe")
    start = next_start(run, "wipe")
    (setup,) = run.seen("setup", "n2", (run.span("wipe")[0], start.time))
    assert (setup.found, start.earlier) == ([], 0)
