"""The stepper, driven through its own protocol. The slow tests repeat all of it under ASan and UBSan."""

import os
import struct
import subprocess
import sys
from pathlib import Path

import pytest
from support.requirements import require
from support.seccomp import PIDFD_GETFD, PRCTL, PROCESS_VM_READV, PTRACE, refusing
from support.stepper import sanitized_stepper
from support.toolchains import needs_stepper
from support.waiting import until

from splitbrain.cluster.processes.program import LOCKSTEP

pytestmark = needs_stepper

HEADER = struct.Struct("qqq")
WAITS, ENDED, CANNOT_STEP = range(3)
NEVER, SECOND = 2**63 - 1, 10**9
START_NS, WALL_OFFSET_NS = 1000 * SECOND, 1_700_000_000 * SECOND
REMEDY = "in Docker, add `--security-opt seccomp=unconfined`"


class Stepper:
    def __init__(self, command):
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def step(self, now_ns=START_NS, data=b""):
        self.process.stdin.write(HEADER.pack(now_ns, now_ns + WALL_OFFSET_NS, len(data)) + data)
        self.process.stdin.flush()
        wake_ns, outcome, length = HEADER.unpack(self.process.stdout.read(HEADER.size))
        return wake_ns, outcome, self.process.stdout.read(length).decode()

    def to_end(self):
        """Step it at each wake-up. Returns its lines with their seconds since the start, and the last response."""
        now_ns, lines = START_NS, []
        while True:
            wake_ns, outcome, text = self.step(now_ns)
            if outcome != WAITS:
                return lines, (outcome, text)
            lines += [(round((now_ns - START_NS) / SECOND, 1), line) for line in text.splitlines()]
            assert wake_ns != NEVER, lines
            now_ns = wake_ns


@pytest.fixture(scope="module", params=["built", pytest.param("sanitized", marks=pytest.mark.slow)])
def binary(request):
    return LOCKSTEP if request.param == "built" else sanitized_stepper()


@pytest.fixture(params=[(), refusing(PIDFD_GETFD)], ids=["plain", "without-pidfd_getfd"])
def start(binary, request):
    """Starts a command or Python code. In the end each stepper must exit cleanly, so a sanitizer's report fails."""
    started = []

    def start(program, *, seed=1, wrapper=()):
        prelude = "import os, select, sys, time\n"
        command = [sys.executable, "-ISuc", prelude + program] if isinstance(program, str) else program
        started.append(Stepper([*request.param, *wrapper, binary, str(seed), *command]))
        return started[-1]

    yield start
    for stepper in started:
        stepper.process.communicate()
        assert stepper.process.returncode in (0, -9)


def is_gone(pid):
    try:
        return ") Z" in Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return True


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    "wait",
    [
        "time.sleep(3600)",
        "assert select.select([0], [], [], 3600) == ([], [], [])",
        "p = select.poll(); p.register(0, select.POLLIN); assert not p.poll(3_600_000)",
        "p = select.epoll(); p.register(0, select.EPOLLIN); assert not p.poll(3600)",
        "import _thread; lock = _thread.allocate_lock(); lock.acquire(); assert not lock.acquire(timeout=3600)",
        "os.system('sleep 3600; true')",
        "import _signal as s; s.signal(s.SIGALRM, lambda *_: None); s.alarm(3600); s.pause()",
        "import _socket as s; a, b = s.socketpair(); os.fork() or time.sleep(3600) or os._exit(0); del a; b.recv(1)",
        (
            "import ctypes as c; libc = c.CDLL(None); fd = libc.timerfd_create(1, 0)\n"
            "libc.timerfd_settime(fd, 0, (c.c_long * 4)(0, 0, 3600, 0), None); os.read(fd, 8)"
        ),
        "os.waitid(os.P_PID, os.posix_spawnp('sleep', ['sleep', '3600'], os.environ), os.WEXITED)",
    ],
)
def test_a_wait_of_an_hour_ends_at_its_virtual_time(start, wait):
    assert start(f"{wait}\nprint('done')").to_end() == ([(3600, "done")], (ENDED, "exited with status 0"))


def test_the_clocks_are_those_of_the_request(start):
    stepper = start("while input(): print(time.monotonic_ns(), time.time_ns())")
    for now_ns in (START_NS, START_NS + 77 * SECOND):
        monotonic_ns, wall_ns = map(int, stepper.step(now_ns, b"x\n")[2].split())
        assert now_ns < monotonic_ns < wall_ns - WALL_OFFSET_NS < now_ns + 100_000


def test_gettimeofday_reads_the_wall_clock(start):
    code = "import ctypes as c; t = (c.c_long * 2)(); input(); c.CDLL(None).gettimeofday(t, None); print(*t)"
    stepper = start(code)
    stepper.step()
    assert stepper.step(START_NS + 1_250_000_000, b"\n")[2] == "1700001001 250000\n"


def test_threads_run_in_the_order_of_their_timers_and_can_be_joined(start):
    code = """import threading
event = threading.Event()
threads = [threading.Timer(s, print, [s]) for s in (3, 1)] + [threading.Timer(2, event.set)]
for thread in threads: thread.start()
event.wait(); print('set')
for thread in threads: thread.join()
print('joined')"""
    assert start(code).to_end()[0] == [(1, "1"), (2, "set"), (3, "3"), (3, "joined")]


def test_of_two_readers_one_gets_the_input_and_the_other_keeps_waiting(start):
    stepper = start("import _thread\ndef copy(): os.write(1, os.read(0, 9)); time.sleep(9)\n"
                    "_thread.start_new_thread(copy, ()); copy()")  # fmt: skip
    assert [stepper.step(data=data)[1:] for data in (b"a", b"b")] == [(WAITS, "a"), (WAITS, "b")]


def test_random_bytes_depend_only_on_the_seed(start):
    code = "print(os.urandom(9).hex(), os.read(os.open('/dev/urandom', 0), 9000)[8990:].hex(), hash('a'), sep='\\n')"
    first, again, other = (start(code, seed=seed).to_end()[0] for seed in (1, 1, 2))
    assert first == again
    assert len({*first, *other}) == 6


@pytest.mark.costly
@pytest.mark.parametrize(("name", "seeds"), [("ruby3.1", 1), ("other", 2)])
def test_only_rubys_random_seed_is_made_without_the_real_process_id(start, tmp_path, name, seeds):
    require("cc")
    code = """#include <signal.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>
int main(void) {
    int seed;
    getentropy(&seed, sizeof seed);
    clock_gettime(CLOCK_REALTIME, &(struct timespec){0});
    printf("%d\\n", seed ^ getpid());
    return kill(getpid(), 0);
}"""
    subprocess.run(["cc", "-xc", "-o", tmp_path / name, "-"], input=code, text=True, check=True)
    runs = [start([tmp_path / name]).to_end() for _ in range(2)]
    assert {end for _, end in runs} == {(ENDED, "exited with status 0")}
    assert len({lines[0] for lines, _ in runs}) == seeds


@pytest.mark.costly
@pytest.mark.sampled(every=2)
def test_the_cycle_counter_reads_virtual_time_and_other_faults_still_kill(start, tmp_path):
    require("cc")
    code = """#include <stdio.h>
#include <x86intrin.h>
int main(void) {
    unsigned core;
    long long first = __rdtsc();
    while (__rdtscp(&core) < first + 60000000);
    printf("%lld\\n", first / 1000000), fflush(stdout);
    return *(volatile int *)8;
}"""
    subprocess.run(["cc", "-xc", "-o", tmp_path / "cycles", "-"], input=code, text=True, check=True)
    assert start([tmp_path / "cycles"]).to_end() == ([(0.1, "1000000")], (ENDED, "was killed by signal 11"))


@pytest.mark.costly
def test_input_and_output_may_be_larger_than_a_pipe(start):
    data = "".join(f"{number}\n" for number in range(300_000))
    assert start(["cat"]).step(data=data.encode()) == (NEVER, WAITS, data)
    assert start("print('x' * 2_000_000); input()").step() == (NEVER, WAITS, "x" * 2_000_000 + "\n")


@pytest.mark.parametrize(
    ("end", "text"),
    [("exit 3", "exited with status 3"), ("kill -9 $$", "was killed by signal 9")],
)
def test_the_last_output_comes_before_the_exit_which_every_later_step_repeats(start, end, text):
    stepper = start(["sh", "-c", f"echo last; {end}"])
    assert [stepper.step() for _ in range(3)] == [(START_NS, WAITS, "last\n"), *[(NEVER, ENDED, text)] * 2]


def test_a_missing_program_exits_as_in_a_shell(start, tmp_path):
    assert start([tmp_path / "missing"]).step()[1:] == (ENDED, "exited with status 127")


@pytest.mark.costly
@pytest.mark.parametrize("poll", ["pass", "select.select([0], [], [], 0)"])
def test_a_busy_wait_lets_time_pass(start, poll):
    code = f"end = time.monotonic() + 0.5\nwhile time.monotonic() < end: {poll}\nprint('done')"
    assert start(code).to_end()[0] == [(0.5, "done")]


@pytest.mark.parametrize(
    ("code", "reason"),
    [
        ("import ctypes; ctypes.CDLL(None).syscall(202, 0, 12)", "calls futex with a requeue"),
        pytest.param("while True: pass", "computes without ever waiting", marks=pytest.mark.slow),
        pytest.param("while True: os.urandom(1)", "without ever waiting", marks=pytest.mark.slow),
        pytest.param("os.write(os.pipe()[1], bytes(99_999))", "waits in write,", marks=pytest.mark.slow),
    ],
)
def test_what_cannot_be_stepped_is_named(start, code, reason):
    _, outcome, text = start(code).step()
    assert outcome == CANNOT_STEP
    assert reason in text


@pytest.mark.slow
def test_endless_output_is_handed_over_before_it_is_named(start):
    program = start("while True: print('x' * 100_000)")
    assert len(program.step()[2]) > 64 << 20
    assert program.step()[1:] == (CANNOT_STEP, "it prints more than 64 MiB without waiting")


@pytest.mark.costly
def test_a_refused_facility_is_named_and_is_no_exit_of_the_program(start):
    no_leak_check = ["env", "ASAN_OPTIONS=detect_leaks=0"]  # it needs ptrace
    for call, name in {PTRACE: "ptrace", PRCTL: "seccomp", PROCESS_VM_READV: "access to a child's memory"}.items():
        response = start(["cat"], wrapper=[*no_leak_check, *refusing(call)]).step()
        assert response[1:] == (CANNOT_STEP, f"{name} is not allowed here (Operation not permitted); {REMEDY}")


def test_a_program_that_closes_inherited_files_needs_pidfd_getfd(start):
    _, outcome, text = start("os.closerange(3, 999); input()", wrapper=refusing(PIDFD_GETFD)).step()
    assert outcome == CANNOT_STEP
    assert text.startswith("pidfd_getfd is not allowed here")
    assert text.endswith(REMEDY)


@pytest.mark.parametrize("start", [()], indirect=True)
def test_a_child_without_inherited_files_has_virtual_time(start):
    require("pidfd_getfd")
    assert start("import subprocess; subprocess.run(['sleep', '60']); print('done')").to_end()[0] == [(60, "done")]


def test_a_read_of_a_closed_file_fails_as_usual(start):
    assert start("try: os.read(77, 1)\nexcept OSError as error: print(error.errno)").to_end()[0] == [(0, "9")]


def test_a_wait_keeps_the_signal_mask_and_a_pending_signal(start):
    code = """import _signal as s
s.signal(10, lambda *_: print('caught')); s.pthread_sigmask(s.SIG_BLOCK, [10]); os.kill(os.getpid(), 10)
select.select([0], [], [], 1)
print(s.pthread_sigmask(s.SIG_SETMASK, []))"""
    assert start(code).to_end()[0] == [(1, "caught"), (1, "{10}")]


def test_the_program_and_its_children_die_with_a_killed_stepper(start):
    stepper = start(["sh", "-c", "sleep 99 & echo $$ $!; read line"])
    pids = stepper.step()[2].split()
    assert [is_gone(pid) for pid in pids] == [False, False]
    stepper.process.kill()
    until(lambda: all(map(is_gone, pids)))


def test_the_stepper_dies_with_its_parent_though_its_input_stays_open(start):
    parent = ["sh", "-c", 'exec 3<&0; "$@" <&3 & wait', "sh"]
    stepper = start("print(os.getpid(), os.getppid()); input()", wrapper=parent)
    pids = stepper.step()[2].split()
    assert len(pids) == 2
    stepper.process.kill()
    until(lambda: all(map(is_gone, pids)))


def test_a_request_may_come_in_pieces_and_a_negative_length_ends_the_stepper(start):
    process = start(["cat"]).process
    for byte in HEADER.pack(START_NS, 0, 2) + b"hi" + HEADER.pack(0, 0, -1):
        os.write(process.stdin.fileno(), bytes([byte]))
    assert process.stdout.read() == HEADER.pack(NEVER, WAITS, 2) + b"hi"
