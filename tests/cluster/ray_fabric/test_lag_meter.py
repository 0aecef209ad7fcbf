"""A host's lag is the time in which it waited for a core or was stopped, and never that of its own work."""

import subprocess
import sys
import threading

import pytest
from support.command import ROOT
from support.requirements import skip_without
from support.waiting import PATIENCE_S

from splitbrain.actors.settings import MS
from splitbrain.cluster.ray_fabric.hosts import lag_meter
from splitbrain.cluster.ray_fabric.hosts.lag_meter import LagMeter

ZEROMQ, DISK, OTHER = 1, 2, 3


@pytest.fixture
def waits(tmp_path, monkeypatch):
    """Sets how long a made-up thread has waited for a core, in ms."""

    def set_wait(thread, waited_ms):
        (tmp_path / str(thread) / "schedstat").write_text(f"123456789 {waited_ms * MS} 42\n")

    names = {threading.get_native_id(): "host", ZEROMQ: "ZMQbg/IO/0", DISK: "disk", OTHER: "grpc"}
    for thread, name in names.items():
        (tmp_path / str(thread)).mkdir()
        (tmp_path / str(thread) / "comm").write_text(f"{name}\n")
        set_wait(thread, 100)
    monkeypatch.setattr(lag_meter, "THREADS", tmp_path)
    return set_wait


@pytest.fixture
def meter(waits):
    meter = LagMeter()
    meter.start(0, DISK)
    yield meter
    meter.close()


def test_a_long_handler_is_no_lag(meter):
    meter.sample(900 * MS)
    assert meter.report("n1", 900 * MS) is None


def test_the_waits_of_the_threads_that_a_message_needs_add_up(meter, waits):
    for thread, waited_ms in ((threading.get_native_id(), 102), (ZEROMQ, 103), (DISK, 104), (OTHER, 150)):
        waits(thread, waited_ms)
    meter.sample(20 * MS)
    assert meter.report("n1", 50 * MS).samples == ((-50 * MS, -30 * MS, 9 * MS),)
    assert meter.report("n1", 60 * MS) is None


def test_a_wait_for_a_core_that_ends_a_sleep_late_counts_once(meter, waits):
    waits(threading.get_native_id(), 107)
    meter.woke(12 * MS, due_ns=5 * MS)
    meter.sample(12 * MS)
    assert meter.total_ns == 7 * MS


def test_without_the_kernels_counts_a_late_wake_up_still_shows(tmp_path, monkeypatch):
    monkeypatch.setattr(lag_meter, "THREADS", tmp_path / "absent")
    meter = LagMeter()
    meter.start(0, None)
    meter.woke(30 * MS, due_ns=5 * MS)
    meter.sample(30 * MS)
    assert meter.total_ns == 25 * MS


CROWDED = """
import os, time
from splitbrain.cluster.ray_fabric.hosts.lag_meter import LagMeter

def compute():
    end_s = time.process_time() + 0.1
    while time.process_time() < end_s:
        pass

os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
meter = LagMeter()
began_ns, cpu_ns = time.monotonic_ns(), time.thread_time_ns()
meter.start(began_ns, None)
if not os.fork():
    compute()
    os._exit(0)
compute()
meter.sample(time.monotonic_ns())
# The wall time must enclose both the sample and the time on the core, or a wait at either end would be missing from it.
on_core_ns = time.thread_time_ns() - cpu_ns
print(meter.total_ns, time.monotonic_ns() - began_ns - on_core_ns)
os.wait()
"""


@pytest.mark.costly
@skip_without("linux")
def test_the_kernel_counts_the_wait_of_a_thread_that_shares_its_core():
    printed = subprocess.check_output([sys.executable, "-c", CROWDED], cwd=ROOT, timeout=PATIENCE_S)
    lag_ns, off_core_ns = map(int, printed.split())
    assert 0 < lag_ns <= off_core_ns + MS
