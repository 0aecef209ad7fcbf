"""A node learns nothing of the real machine's load, time or counters."""

import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from support.stepper import LINUX_CALLS, command_for, new_node, run_in_node, run_to_exit

FACTS = """
import ctypes, mmap, os, resource, _socket as s
for folder in (".", "/tmp", "/var/tmp", "/run", "/dev/shm"):
    os.mkdir(f"{folder}/new")
    print(os.stat(folder), os.stat(f"{folder}/new"), os.stat(f"{folder}/new").st_ctime_ns, os.statvfs(folder))
    os.rmdir(f"{folder}/new")
print([os.stat(file) for file in (os.pipe()[0], memfd_create("a"), "/proc/self/fd", "/dev/null", "/etc/hosts")])
print(os.readlink(f"/proc/self/fd/{os.pipe()[0]}"))
print(resource.getrusage(0), os.times(), os.uname(), os.sysconf("SC_AVPHYS_PAGES"), os.getloadavg())
for name in "meminfo cpuinfo stat uptime self/stat self/statm self/status self/io sys/kernel/random/uuid".split():
    print(open(f"/proc/{name}").read())
for name in "net/dev net/route self/cgroup sys/fs/file-max 1/stat 1/maps".split():
    print(open(f"/proc/{name}").read())
print(os.read(os.open("stat", os.O_RDONLY, dir_fd=os.open("/proc/self", os.O_RDONLY)), 999))
random, drawn = os.open("/dev/urandom", os.O_RDONLY), [bytearray(8) for _ in range(3)]
print(os.pread(random, 8, 0), os.readv(random, drawn[:1]), os.preadv(random, drawn[1:2], 0))
print(preadv2(random, drawn[2:], 0), drawn)
unix, netlink = ([s.socket(family, s.SOCK_DGRAM) for _ in range(3)] for family in (s.AF_UNIX, s.AF_NETLINK))
unix[0].bind(""), unix[1].setsockopt(s.SOL_SOCKET, s.SO_PASSCRED, 1), unix[1].sendto(b"x", unix[0].getsockname())
netlink[0].bind((0, 0)), netlink[1].bind((0, 0)), netlink[2].send(bytes(16))
print([each.getsockname() for each in unix + netlink])
shared = mmap.mmap(-1, 4096)
print(open("/proc/self/maps").read())
getauxval = ctypes.CDLL(None).getauxval
getauxval.restype = ctypes.c_void_p
print(ctypes.string_at(getauxval(25), 16), open("/dev/urandom", "rb").read(8))
"""


def facts_across_a_crash(node):
    before = run_to_exit(node, command_for(LINUX_CALLS + FACTS))
    node.kill_all()
    return (before + run_to_exit(node, command_for(LINUX_CALLS + FACTS))).splitlines()


@pytest.mark.costly
def test_two_nodes_with_one_seed_see_the_same():
    with new_node() as first, new_node() as second:
        assert facts_across_a_crash(first) == facts_across_a_crash(second)


@pytest.mark.costly
@pytest.mark.parametrize(
    ("expression", "printed"),
    [
        ("os.cpu_count(), os.sched_getaffinity(0), os.sysconf('SC_PHYS_PAGES') >> 18", "1 {0} 4"),
        ("os.uname()[1:3], oct(os.umask(0))", "('n1', '5.10.0') 0o22"),
        ("[os.mkdir(name) for name in 'bca'] and os.listdir()", "['a', 'b', 'c']"),
        ("os.write(os.open('a', os.O_WRONLY | os.O_CREAT | os.O_DIRECT), bytes(4096))", "4096"),
        ("open('/proc/1/cmdline', 'rb').read()", "b''"),
        ("os.system('cat /proc/interrupts 2>/dev/null') != 0", "True"),
    ],
)
def test_every_node_is_the_same_machine(expression, printed):
    assert run_in_node(f"import os; print({expression})").strip() == printed


def test_a_trapped_cpuid_hides_the_random_instructions():
    assert run_in_node(Path(__file__).parent / "programs" / "cpuid.c") == "1 0 0\n"


def test_a_node_does_not_inherit_a_priority():
    def start_nicely():
        os.nice(1)  # of this thread only
        return run_in_node("import os; print(os.getpriority(os.PRIO_PROCESS, 0))")

    with ThreadPoolExecutor() as pool:
        assert pool.submit(start_nicely).result() == "0\n"


def test_old_calls_and_signals_tell_no_real_time_or_order():
    printed = run_in_node(Path(__file__).parent / "programs" / "real_facts.c")
    assert printed.splitlines() == ["CPU time 0", "ages 0 0, never used 0", ". .. a b c "]
