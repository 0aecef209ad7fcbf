"""Virtual and real time on both fabrics: the faults under each, and the fallback from one to the other."""

import platform
import re
import shlex
import time
from itertools import pairwise

import pytest
from support import moody
from support.command import splitbrain
from support.seccomp import PTRACE, refusing
from support.toolchains import needs_stepper

from splitbrain.cluster.processes import program

pytestmark = pytest.mark.costly

JUMP = {"at": "200ms", "clock_jump": {"nodes": "n0", "by": "1h"}, "for": "200ms"}
RAY_START_MS = 5000  # on Ray the run's time passes while a program starts, which takes seconds on a busy machine
on_both_fabrics = pytest.mark.parametrize(
    "fabric", ["sim", pytest.param("ray", marks=[pytest.mark.ray, pytest.mark.slow])], indirect=True
)


def ticks(done, node):
    """The monotonic and the wall clock in seconds, as a node has read them every 50 ms."""
    return [(float(a), float(b)) for a, b in re.findall(r"^tick (\S+) (\S+)$", moody.log_of(done, node), re.M)]


def longest_gap_s(times_s):
    return max(later - earlier for earlier, later in pairwise(times_s))


def clock_of(done):
    return done.stored.plan.system.settings["clock"]


@on_both_fabrics
@pytest.mark.parametrize("clock", moody.CLOCKS)
@pytest.mark.smoke
def test_a_crash_starts_a_new_process_and_a_pause_stops_one(fabric, clock, tmp_path):
    start_ms = RAY_START_MS if fabric == "ray" else 0
    chaos = [
        {"at": f"{start_ms + 950}ms", "crash": {"nodes": "n0"}, "for": "50ms"},
        {"at": f"{start_ms + 400}ms", "pause": {"nodes": "n1"}, "for": "500ms"},
    ]
    duration = f"{3 * start_ms + 1200}ms"  # on Ray a restart begins with a new host process
    done = moody.run(tmp_path, "ticks", fabric=fabric, clock=clock, chaos=chaos, duration=duration)
    summary = done.stored.summary
    assert (summary.digest is not None) == (fabric == "sim" and clock == "virtual")
    assert done.verdicts["servers-up"].valid is not False
    if not (summary.too_small or "busy" in " ".join(summary.notes)):  # else the faults' times are arbitrary
        assert re.findall("I am n0|restarted", moody.log_of(done, "n0")) == ["I am n0", "restarted", "I am n0"]
        assert moody.log_of(done, "n1").count("I am n1") == 1
        assert longest_gap_s([monotonic for monotonic, _ in ticks(done, "n1")]) > 0.4


@needs_stepper
@on_both_fabrics
def test_a_clock_fault_gets_virtual_time_on_each_fabric(fabric, tmp_path):
    chaos = [{"at": "200ms", "clock_jump": JUMP["clock_jump"]}]
    duration_ms = RAY_START_MS if fabric == "ray" else 500
    done = moody.run(tmp_path, "ticks", fabric=fabric, chaos=chaos, duration=f"{duration_ms}ms")
    offsets_s = {node: [wall - monotonic for monotonic, wall in ticks(done, node)] for node in ("n0", "n1")}
    assert clock_of(done) == "virtual"
    assert max(offsets_s["n0"]) - min(offsets_s["n1"]) == pytest.approx(3600, abs=1)
    assert max(offsets_s["n1"]) - min(offsets_s["n1"]) < 1


@needs_stepper
def test_a_drifting_clock_changes_timers_and_a_frozen_one_does_not(tmp_path):
    chaos = [
        {"at": "0s", "clock_drift": {"nodes": "n0", "ppm": 500_000}},
        {"at": "0s", "clock_freeze": {"nodes": "n1"}},
    ]
    done = moody.run(tmp_path, "ticks", chaos=chaos, duration="2s", cluster={"nodes": 3})
    drifting, frozen, healthy = (ticks(done, node) for node in ("n0", "n1", "n2"))
    assert len(drifting) - len(healthy) == pytest.approx(1 / 0.05, abs=2)
    assert len(frozen) == len(healthy)
    assert frozen[35][1] - frozen[1][1] < 0.01


def assert_fell_back(store, reason, *moods):
    done = moody.run(store, *moods, duration="4s" if moods else "200ms")
    note, lag = done.stored.summary.notes[:2]
    assert note == f"the run was done in real time, because the program can't run in virtual time: {reason}"
    assert "lag" in lag
    assert (clock_of(done), done.stored.summary.digest) == ("real", None)
    assert done.verdicts["servers-up"].valid is True
    assert [plan.parent for plan in store.glob("*/plan.json")] == [done.stored.path]


@pytest.fixture
def no_stepper(monkeypatch, tmp_path):
    monkeypatch.setattr(program, "LOCKSTEP", tmp_path / "missing")
    monkeypatch.setattr(program, "_try_to_build", lambda: "there is no compiler")


@needs_stepper
@pytest.mark.usefixtures("no_stepper")
def test_without_a_stepper_the_run_is_in_real_time(tmp_path):
    assert_fell_back(tmp_path, "there is no compiler")


def test_on_another_platform_the_run_is_in_real_time(monkeypatch, tmp_path):
    monkeypatch.setattr(platform, "machine", lambda: "arm64")
    assert_fell_back(tmp_path, "that needs Linux on x86-64; use such a machine or VM")


@needs_stepper
def test_without_ptrace_the_run_is_in_real_time(monkeypatch, tmp_path):
    wrapper = tmp_path / "lockstep"
    wrapper.write_text(f'#!/bin/sh\nexec {shlex.join(refusing(PTRACE))} "{program.LOCKSTEP}" "$@"\n')
    wrapper.chmod(0o755)
    monkeypatch.setattr(program, "LOCKSTEP", wrapper)
    remedy = "in Docker, add `--security-opt seccomp=unconfined`"
    assert_fell_back(tmp_path / "runs", f"ptrace is not allowed here (Operation not permitted); {remedy}")


@needs_stepper
@pytest.mark.slow
def test_a_program_that_begins_to_spin_is_run_again_in_real_time(tmp_path):
    assert_fell_back(tmp_path, "a thread computes without ever waiting", "spin")


@pytest.mark.usefixtures("no_stepper")
@pytest.mark.parametrize(
    ("settings", "remedy"),
    [({"clock": "virtual"}, "set `clock: real`"), ({"chaos": [JUMP]}, "clock_jump needs virtual time")],
)
def test_what_needs_virtual_time_does_not_fall_back(settings, remedy, tmp_path):
    said = splitbrain("run", moody.write(tmp_path, **settings), store=tmp_path / "runs")
    assert said.code == 3
    assert "the program can't run in virtual time" in said.err
    assert remedy in " ".join(said.err.split())


@needs_stepper
@on_both_fabrics
def test_clients_wait_while_their_server_starts(fabric, tmp_path):
    done = moody.run(tmp_path, "slow-init", fabric=fabric, duration="6s" if fabric == "ray" else "1s")
    assert min(operation.intended_ns for operation in done.recording().history) >= 600_000_000


def test_in_real_time_the_run_waits_for_a_slow_start(tmp_path):
    done = moody.run(tmp_path, "slow-start", clock="real", duration="200ms")
    assert done.verdicts["servers-up"].valid is True
    assert "request from c1" in moody.log_of(done, "n0")
    assert done.stored.origin.created_ns < done.stored.start_wall_ns < time.time_ns() - done.recording().end_ns
