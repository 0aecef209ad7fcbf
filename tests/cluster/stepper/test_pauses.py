"""When a wait ends if its process is paused. `tests/servers/test_paused_waits.py` compares the results with Linux."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.stepper import command_for, new_node

from splitbrain.actors.settings import SECOND
from splitbrain.cluster.processes.program import NEVER
from splitbrain.cluster.processes.virtual.stepper import OUTPUT

PRELUDE = """import ctypes, os, time, _signal as s
c, space, longs = ctypes.CDLL(None), ctypes.create_string_buffer(128), ctypes.c_long * 4
"""
INTERRUPTED = ["c.epoll_wait(c.epoll_create(1), space, 1, {} * 1000)", "c.sigtimedwait(space, None, longs({}))"]
KEEP_DEADLINE = ["c.poll(None, 0, {} * 1000)", "c.nanosleep(longs({}), None)", "c.syscall(202, space, 0, 0, longs({}))"]
KEEP_TIME_LEFT = ["c.select(0, None, None, None, longs({}))", "c.ppoll(None, 0, longs({}), None)"]


def first_output(code, paused_seconds):
    """The second in which it first prints, and the text. Each of `paused_seconds` begins half a second earlier."""
    with new_node() as node:
        node.spawn(1, command_for(PRELUDE + code))
        now_ns = 0
        while now_ns != NEVER:
            while (now_ns + SECOND // 2) // SECOND in paused_seconds:
                node.pause(now_ns)
                now_ns += SECOND
            if printed := b"".join(data for kind, _, data in node.step(now_ns, now_ns) if kind == OUTPUT):
                return round(now_ns / SECOND, 1), printed.decode().strip()
            starts_ns = (second * SECOND - SECOND // 2 for second in paused_seconds)
            now_ns = min([node.wake_ns, *(start_ns for start_ns in starts_ns if start_ns > now_ns)])
    return None


@pytest.mark.costly
@settings(max_examples=25)
@given(st.sampled_from(INTERRUPTED + KEEP_DEADLINE + KEEP_TIME_LEFT), st.integers(1, 6), st.sets(st.integers(1, 8)))
def test_a_wait_ends_at_the_resume_at_its_deadline_or_after_its_time_without_pauses(call, timeout_s, paused):
    running = [second for second in range(20) if second not in paused]
    due_s = min([timeout_s, *paused]) if call in INTERRUPTED else timeout_s
    if call in KEEP_TIME_LEFT:
        due_s = running[timeout_s]
    elif due_s in paused:
        due_s = next(second for second in running if second > due_s) - 0.5
    assert first_output(f"print({call.format(timeout_s)})", paused)[0] == due_s


@pytest.mark.parametrize(
    "code",
    [
        "s.pthread_sigmask(s.SIG_BLOCK, [s.SIGALRM]); s.alarm(1); "
        "c.sigwaitinfo(space, None); print(len(s.sigpending()))",
        "s.signal(s.SIGCONT, lambda *_: print(1)); s.raise_signal(s.SIGSTOP)",
        "print(+os.WIFCONTINUED(os.waitpid(os.fork() or time.sleep(9), os.WCONTINUED)[1]))",
    ],
    ids=["an alarm has rung", "a stopped process continues", "a parent hears of its child"],
)
def test_at_the_resume(code):
    assert first_output(code, {1}) == (1.5, "1")
