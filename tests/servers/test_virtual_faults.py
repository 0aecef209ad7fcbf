"""Each fault bites a server in virtual time, as that server's own log shows. Faults share runs, one after the other."""

from itertools import pairwise

import pytest
from support.requirements import skip_without
from support.witnessed_run import SERVE, server, witness

from splitbrain.actors.real.events import ProcessExited, ShellEnded

pytestmark = [pytest.mark.costly, skip_without("virtual-servers")]

N1 = {"nodes": "n1"}
FAULTS = {
    "delay": N1 | {"time": "40ms"},
    "bandwidth": N1 | {"rate": "20kB/s"},
    "loss": N1 | {"share": "50%"},
    "corrupt": N1 | {"share": "50%"},
    "duplicate": N1 | {"share": "100%"},
    "partition": {"isolate": "n1"},
    "half_open": N1,
    "reset": N1,
    "pause": N1,
    "crash": N1,
    "kill": N1,
    "wipe": N1,
    "clock_jump": N1 | {"by": "1h"},
    "clock_freeze": N1,
    "clock_drift": N1 | {"ppm": 250_000},
    "clock_strobe": N1 | {"by": "5s"},
    "clock_sync": N1 | {"by": "300ms"},
    "leap_second": N1 | {"by": "smear", "over": "2s"},
}
BEGINS_S = {fault: 1 + 3 * index for index, fault in enumerate(FAULTS)}


@pytest.fixture(scope="module")
def run():
    chaos = [{"at": f"{BEGINS_S[fault]}s", fault: settings, "for": "1s"} for fault, settings in FAULTS.items()]
    system = server(setup="touch set-up", run=[SERVE, "sleep 0.5; touch written; exec sleep 1000"])
    return witness(system=system, chaos=chaos, duration=f"{3 * len(FAULTS) + 1}s")


def during(fault):
    return BEGINS_S[fault] + 0.01, BEGINS_S[fault] + 1


def after(fault):
    return BEGINS_S[fault] + 1, BEGINS_S[fault] + 3


def around(fault):
    return BEGINS_S[fault], BEGINS_S[fault] + 3


def round_trips_s(run, span):
    return [float(line.words[1]) for line in run.logged("n2", "pong", *span)]


def clock_errors_s(run, fault, node="n1"):
    """How far the wall clock is ahead at each tick during a fault."""
    first = run.logged(node, "clocks")[0]
    offset_s = float(first.words[2]) - first.time_s
    return [float(line.words[2]) - line.time_s - offset_s for line in run.logged(node, "clocks", *during(fault))]


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(("fault", "least_s"), [("delay", 0.08), ("bandwidth", 0.1), ("loss", 0.2), ("corrupt", 0.2)])
def test_a_bad_link_slows_round_trips(run, fault, least_s):
    assert max(round_trips_s(run, (0, 1))) < 0.02
    assert max(round_trips_s(run, around(fault))) >= least_s


def test_tcp_hides_corrupted_and_duplicated_packets(run):
    assert len(round_trips_s(run, during("duplicate"))) > 15
    assert not run.logged("n2", "garbage")


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("fault", ["partition", "half_open", "pause"])
def test_a_connection_stalls_and_continues(run, fault):
    assert not round_trips_s(run, during(fault))
    assert round_trips_s(run, after(fault))[0] > 0.9
    assert not run.logged("n2", "connection", *around(fault))


def test_a_paused_server_does_nothing(run):
    assert not run.logged("n1", "clocks", *during("pause"))
    assert run.logged("n1", "clocks", *during("partition"))


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("fault", ["reset", "kill"])
def test_connections_end_and_are_refused_until_the_heal(run, fault):
    assert len(run.logged("n2", "ConnectionRefusedError", *during(fault))) > 10
    assert run.logged("n2", "connection", *during(fault))[-1].words == ["connection", "refused", "n1"]
    assert round_trips_s(run, after(fault))


def test_a_crashed_server_is_silent_until_its_restart(run):
    assert not run.logged("n2", "connection", *during("crash"))
    assert run.logged("n2", "ConnectionResetError", *after("crash"))


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("fault", "files"), [("crash", "set-up written"), ("kill", "set-up written"), ("wipe", "set-up")]
)
def test_only_a_wipe_removes_files(run, fault, files):
    (started,) = run.logged("n1", "started", *after(fault))
    assert started.words[1:] == files.split()


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize(
    ("fault", "lowest_s", "highest_s"),
    [
        ("clock_jump", 3600, 3600),
        ("clock_freeze", -1, 0),
        ("clock_drift", 0, 0.25),
        ("clock_strobe", 0, 5),
        ("clock_sync", 0, 0.3),
        ("leap_second", -0.5, 0),
    ],
)
def test_a_clock_fault_moves_the_wall_clock_of_its_node(run, fault, lowest_s, highest_s):
    errors_s = clock_errors_s(run, fault)
    assert (min(errors_s), max(errors_s)) == pytest.approx((lowest_s, highest_s), abs=0.07)
    assert max(map(abs, clock_errors_s(run, fault, "n2"))) < 0.005


def test_only_drift_changes_timers(run):
    ticks = [len(run.logged("n1", "clocks", *during(fault))) for fault in ("clock_jump", "clock_freeze", "clock_drift")]
    assert ticks == pytest.approx([20, 20, 25], abs=1)


def test_the_monotonic_clock_never_goes_back(run):
    assert all(float(one.words[1]) < float(later.words[1]) for one, later in pairwise(run.logged("n1", "clocks")))


def test_no_fault_looks_like_an_exit(run):
    assert not run.events(ProcessExited)


@pytest.fixture(scope="module")
def commanded():
    def command(at_s, text, **settings):
        return {"at": f"{at_s}s", "command": N1 | {"run": text} | settings, "for": "500ms", "allow_empty": True}

    chaos = [
        command(1, "echo on $NAME; exit 3"),
        command(2, "sleep 9", timeout="200ms"),
        command(3, "kill -TERM $PIDS"),
        {"at": "4s", "crash": N1, "for": "200ms"},
        command(4.1, "sleep 0.5; touch repaired"),
        command(6, "sleep 9"),
        {"at": "6.1s", "crash": N1, "for": "200ms"},
        command(7, "sleep 0.2; sleep 0.2", timeout="600ms"),
        {"at": "7.1s", "pause": N1, "for": "1s"},
        {"at": "9s", "pause": {"nodes": "clients"}, "for": "1s"},
    ]
    return witness(nodes=1, chaos=chaos, duration="11s")


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("end_s", "ended"),
    [
        pytest.param(1, ShellEnded(1, 3, "on n1"), id="fails"),
        pytest.param(2.2, ShellEnded(2, None, ""), id="times out"),
        pytest.param(4.6, ShellEnded(4, 0, ""), id="while down"),
        pytest.param(6.1, ShellEnded(5, None, "", is_interrupted=True), id="crashes"),
        pytest.param(8.3, ShellEnded(6, 0, ""), id="paused"),
    ],
)
def test_a_command_ends(commanded, end_s, ended):
    observed = commanded.events(ShellEnded)[ended.number - 1]
    assert (observed.time_ns / 1e9, observed.event) == (pytest.approx(end_s, abs=0.02), ended)


def test_a_server_that_a_command_has_stopped_restarts_at_the_heal(commanded):
    assert [observed.event.status for observed in commanded.events(ProcessExited)] == [-15]
    assert commanded.logged("n1", "started", 3.5, 3.6)


def test_a_restart_waits_for_a_command(commanded):
    assert [line.words for line in commanded.logged("n1", "started", 4, 5)] == [["started", "repaired"]]


def test_paused_clients_invoke_nothing(commanded):
    seconds = {operation.invoke_ns // 10**9 for operation in commanded.recording.history}
    assert seconds & {8, 9, 10} == {8, 10}


@pytest.mark.slow
@pytest.mark.parametrize(("max_affected", "waits"), [(1, True), ("all", False)])
def test_a_crash_interrupts_a_start_only_if_all_servers_may_be_down(max_affected, waits):
    crash = {"crash": {"nodes": "n1"}, "for": "100ms", "max_affected": max_affected}
    chaos = [{"at": "0s", **crash}, {"at": "200ms", **crash}]
    run = witness(system=server(run=f"sleep 0.4; {SERVE}"), chaos=chaos)
    second = run.recording.faults[1]
    assert (second.injected_ns > second.planned_ns) == waits
    assert not run.events(ProcessExited)
