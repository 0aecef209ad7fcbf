"""Signals, timers and locks are the same in a stepped node as on Linux, and take exact virtual times."""

from pathlib import Path

import pytest
from support.stepper import assert_conforms, run_in_node

PROGRAMS = Path(__file__).with_name("programs")


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    "name",
    [
        "interrupted_waits.c",
        "signal_masks.c",
        "signals_between_processes.py",
        "timers.c",
        "locks.py",
        "fault_handler.c",
    ],
)
def test_a_program_sees_what_it_sees_on_linux(name):
    assert_conforms(PROGRAMS / name)


@pytest.mark.costly
@pytest.mark.parametrize("seed", [1, 2, 3])
@pytest.mark.parametrize(("stopped_s", "woken_s"), [(3, 10), (30, 31)])
def test_a_stopped_sleep_keeps_its_deadline(seed, stopped_s, woken_s):
    code = f"""import os, time, _signal as s
began_s, child = time.monotonic(), os.posix_spawnp("sleep", ["sleep", "10"], os.environ)
time.sleep(1); os.kill(child, s.SIGSTOP); time.sleep({stopped_s}); os.kill(child, s.SIGCONT)
print(os.wait()[1], round(time.monotonic() - began_s, 2))"""
    assert run_in_node(code, seed=seed) == f"0 {woken_s}.0\n"


@pytest.mark.parametrize("seed", range(4))
def test_a_child_can_be_stopped_before_it_has_run_and_can_stop_itself(seed):
    code = """import os, time, _signal as s
child = os.fork() or time.sleep(1) or s.raise_signal(s.SIGSTOP) or os._exit(0)
os.kill(child, s.SIGSTOP)
while os.WIFSTOPPED(os.waitpid(child, os.WUNTRACED)[1]): print("stopped"); os.kill(child, s.SIGCONT)"""
    assert run_in_node(code, seed=seed) == "stopped\nstopped\n"


def test_an_ignored_signal_does_not_end_a_sleep():
    code = """import ctypes, os, _signal as s
s.signal(s.SIGALRM, s.SIG_IGN); s.setitimer(s.ITIMER_REAL, 0.002)
os.fork() or os._exit(0)
print(ctypes.CDLL(None).usleep(10_000))"""
    assert assert_conforms(code) == "0\n"


@pytest.mark.parametrize("name", ["SIGKILL", "SIGTERM"])
def test_a_child_can_ask_to_die_with_its_parent(name):
    code = f"""import ctypes, os, time, _signal as s
PR_SET_PDEATHSIG, (reader, writer), began_s = 1, os.pipe(), time.monotonic()
if not os.fork():
    os.fork() or ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, s.{name}) or time.sleep(60)
    time.sleep(1); os._exit(0)
os.close(writer); os.read(reader, 1); print(round(time.monotonic() - began_s, 2))"""
    assert run_in_node(code) == "1.0\n"


def test_a_tree_of_processes_can_die_with_its_root():
    code = """import ctypes, os, time, _signal as s
PR_SET_PDEATHSIG, (reader, writer) = 1, os.pipe()
if not os.fork():
    root = os.getpid()
    for _ in range(4): os.fork() or ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, s.SIGKILL)
    time.sleep(1) if os.getpid() == root else s.pause(); os._exit(0)
os.close(writer); print(os.read(reader, 1))"""
    assert run_in_node(code) == "b''\n"


def test_the_shell_can_trap_signals_and_limit_a_command():
    script = "timeout 0.01 sleep 60; echo $?; trap 'echo trapped' USR1; (kill -USR1 $$); echo done"
    assert assert_conforms(f"import os; os.system({script!r})") == "124\ntrapped\ndone\n"
