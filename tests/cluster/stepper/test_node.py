"""A stepped node: its commands, its folders, the order of its threads, and what it refuses."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from support.stepper import WALL_OFFSET_NS, command_for, new_node, run_in_node, run_to_exit

from splitbrain.cluster.failures import CannotStep
from splitbrain.cluster.processes.program import NEVER
from splitbrain.cluster.processes.virtual.stepper import CHANNEL, EXITED, exit_code


def shell(node, script):
    return run_to_exit(node, ["sh", "-ec", script])


def exits(node):
    return [(key, exit_code(data)) for kind, key, data in node.step(0, 0) if kind == EXITED]


def test_a_node_has_its_own_name_folder_and_ids():
    with new_node() as node:
        assert (
            shell(node, "echo $$ $PWD $(uname -n) $(id -u); grep n1 /etc/hosts")
            == "2 /run/node n1 65534\n10.77.0.1 n1\n"
        )


def test_it_sees_a_mounted_folder_and_leaves_nothing_beside_it(tmp_path):
    (tmp_path / "given").write_text("text")
    own = f"/tmp/of-a-node-{os.getpid()}"
    with new_node(visible=[tmp_path]) as node:
        assert shell(node, f"cp {tmp_path}/given {own}; cat {own}") == "text"
        assert not os.path.exists(own)


def test_a_channel_carries_more_than_its_buffer_in_both_directions():
    sent = bytes(range(251)) * 4000
    with new_node() as node:
        node.spawn(7, ["sh", "-c", "cat >&0"], has_channel=True)
        node.send(CHANNEL, 7, sent)
        assert b"".join(data for kind, _, data in node.step(0, 0) if kind == CHANNEL) == sent


def test_a_kill_ends_one_command_with_its_children():
    with new_node() as node:
        node.spawn(1, ["sh", "-c", "sleep 1 & sleep 2; true"])
        node.spawn(2, ["sleep", "9"])
        node.spawn(3, ["missing"])
        assert exits(node) == [(3, 127)]
        node.kill(1)
        assert exits(node) == [(1, -9)]
        assert node.wake_ns // 10**9 == 9


def test_a_crash_ends_daemons_too_and_keeps_only_the_disk():
    with new_node() as node:
        shell(node, "touch a /tmp/a /dev/shm/a; setsid sleep 9 &")
        node.kill_all()
        assert (exits(node), node.wake_ns) == ([], NEVER)
        assert shell(node, "for f in a /tmp/a /dev/shm/a; do [ ! -e $f ] || echo $f; done") == "a\n/tmp/a\n"


def test_the_seed_chooses_the_order_of_threads():
    def order(seed):
        with new_node(seed) as node:
            return shell(node, "for n in 1 2 3 4 5 6 7 8 9 10 11 12; do echo $n & done; wait")

    assert order(1) == order(1) != order(2)


@pytest.mark.parametrize(("jump_s", "wake_s"), [(30, 70), (-30, 130)])
def test_a_deadline_on_the_wall_clock_follows_its_jump(jump_s, wake_s):
    code = "import ctypes as c; c.CDLL(None).sem_timedwait(c.create_string_buffer(32), (c.c_long * 2)(1100))"
    with new_node() as node:
        node.spawn(1, command_for(code))
        node.step(0, 1000 * 10**9)
        node.step(0, (1000 + jump_s) * 10**9)
        assert node.wake_ns == wake_s * 10**9


def test_ntp_tells_virtual_time():
    code = "import ctypes as c; state = (c.c_long * 16)(); c.CDLL(None).ntp_gettime(state); print(state[0])"
    assert int(run_in_node(code)) == WALL_OFFSET_NS // 10**9


def test_a_loop_that_yields_lets_time_pass_quickly():
    code = "import os, time\nend, n = time.time() + 0.2, 0\nwhile time.time() < end: os.sched_yield(); n += 1\nprint(n)"
    assert int(run_in_node(code)) < 1000


def test_a_call_that_is_not_emulated_is_named():
    with pytest.raises(CannotStep, match=r"`python.*` calls msgrcv, which is not emulated"):
        run_in_node("import ctypes; ctypes.CDLL(None).msgrcv(0, 0, 0, 0, 0)")


@pytest.mark.slow
def test_a_spin_loop_is_named_with_its_program():
    with new_node() as node, pytest.raises(CannotStep, match="in `sh`, a thread computes without ever waiting"):
        shell(node, "while :; do :; done")


@pytest.mark.slow
def test_this_folder_passes_under_sanitizers():
    command = [sys.executable, "-m", "pytest", "-q", "-m", "not slow", Path(__file__).parent]
    done = subprocess.run(command, env=os.environ | {"SPLITBRAIN_SANITIZE": "1"}, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout
