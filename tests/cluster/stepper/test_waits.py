"""Futexes, polling, pipes, local sockets and processes behave in a node as on Linux."""

from pathlib import Path

import pytest
from support.stepper import LINUX_CALLS, assert_conforms, run_in_node

PRELUDE = """
import os, select, time, _socket as s, _struct as struct
from _thread import get_native_id, start_new_thread
def attempt(call, *arguments):
    try: print(call(*arguments))
    except OSError as error: print(error.strerror)
def child(call):
    if pid := os.fork(): return pid
    time.sleep(0.005); call(); os._exit(3)
def read_all(fd): return b''.join(iter(lambda: os.read(fd, 50_000), b''))
def connected():
    listener, client = s.socket(), s.socket()
    listener.bind(('127.0.0.1', 0)); listener.listen(); client.connect(listener.getsockname())
    return client, s.socket(fileno=listener._accept()[0])
def blocked(number, call):
    "Wait until a new thread is in a system call. A node lacks the file, but there one sleep is enough."
    (reader, writer), ids = os.pipe(), []
    start_new_thread(lambda: (ids.append(get_native_id()), os.write(writer, repr(call()).encode())), ())
    try:
        while not ids or open(f'/proc/self/task/{ids[0]}/syscall').read().split()[0] != str(number): time.sleep(0.001)
    except FileNotFoundError: time.sleep(0.001)
    return lambda: print(os.read(reader, 99))
r, w = os.pipe()
a, b = s.socketpair()
data = bytes(range(251)) * 3000
"""
CASES = {
    "a long write": """
child(lambda: print(os.write(w, data), os.writev(w, [data[:9], b'', data[9:]]))); os.close(w)
print(read_all(r) == data * 2)""",
    "a long message with a descriptor": """
child(lambda: print(a.sendmsg([data, data], [(s.SOL_SOCKET, s.SCM_RIGHTS, struct.pack('i', r))]))); a.close()
first, rights, *_ = b.recvmsg(9, 99)
print(len(rights), first + read_all(b.fileno()) == data * 2)""",
    "the reader leaves": """
child(lambda: os.read(r, 1)); os.close(r)
print(0 < os.write(w, data) < len(data)); attempt(os.write, w, b'x')""",
    "wait for all": "child(lambda: a.sendall(data)); print(b.recv(len(data), s.MSG_WAITALL) == data)",
    "timeouts of a socket": """
for option in (s.SO_RCVTIMEO, s.SO_SNDTIMEO): a.setsockopt(s.SOL_SOCKET, option, struct.pack('qq', 0, 5000))
attempt(a.recv, 1); print(a.send(data * 20) < len(data) * 20); attempt(a.send, data)""",
    "reads that don't block": """
attempt(os.read, r, 0); attempt(os.read, w, 1); attempt(os.read, 99, 1); attempt(a.recv, 1, s.MSG_DONTWAIT)
os.set_blocking(r, False); attempt(os.read, r, 1)""",
    "accept": """
listener = s.socket(s.AF_UNIX); listener.bind('socket'); listener.listen()
child(lambda: s.socket(s.AF_UNIX).connect('socket')); print(os.read(listener._accept()[0], 1))""",
    "eventfd": "e = os.eventfd(0); child(lambda: os.eventfd_write(e, 7)); print(os.eventfd_read(e))",
    "splice": "child(lambda: os.write(w, b'abc')); print(os.splice(r, a.fileno(), 9), b.recv(9))",
    "a named pipe, reader first": """
os.mkfifo('f'); child(lambda: os.write(os.open('f', os.O_WRONLY), b'x'))
print(read_all(fd := os.open('f', os.O_RDONLY)), os.get_blocking(fd))""",
    "a named pipe, writer first": """
os.mkfifo('f'); child(lambda: print(len(read_all(os.open('f', os.O_RDONLY)))))
os.write(fd := os.open('f', os.O_WRONLY), data); os.close(fd); os.wait()""",
    "a named pipe without a writer": """
os.mkfifo('f'); os.set_blocking(fd := os.open('f', os.O_RDONLY | os.O_NONBLOCK), True)
print(os.read(fd, 1), os.splice(fd, w, 1), select.select([fd], [], [], 0))""",
    "a named pipe whose writer waits": """
os.mkfifo('f'); blocked(257, lambda: os.open('f', os.O_WRONLY))
attempt(os.read, os.open('f', os.O_RDONLY | os.O_NONBLOCK), 1)""",
    "a read outlasts a close": """
join = blocked(0, lambda: os.read(r, 9)); os.close(r); os.write(w, b'x'); join()
join = blocked(45, lambda: a.recv(9)); a.shutdown(s.SHUT_RD); a.close(); join()""",
    "a read keeps its file": """
join = blocked(0, lambda: os.read(r, 9)); os.dup2(a.fileno(), r); b.send(b'new'); os.write(w, b'old'); join()""",
    "a poll follows its descriptor": """
p = select.poll(); p.register(r, select.POLLIN); join = blocked(7, p.poll)
os.dup2(a.fileno(), r); os.write(w, b'old'); time.sleep(0.005); b.send(b'new'); os.close(w); join()""",
    "transfers with flags": f"""{LINUX_CALLS}
child(lambda: print(pwritev2(w, [data[:9], data[9:]], -1, RWF_HIPRI))); os.close(w)
print(preadv2(r, [bytearray(2)], -1, RWF_HIPRI), read_all(r) == data[2:])""",
    "a full backlog": """
listener = s.socket(s.AF_UNIX); listener.bind('socket'); listener.listen(1)
child(lambda: [listener._accept() for _ in range(5)])
for _ in range(5): attempt(s.socket(s.AF_UNIX).connect, 'socket')""",
    "a full queue of datagrams": """
a, b = (s.socket(s.AF_UNIX, s.SOCK_DGRAM) for _ in 'ab'); b.bind('socket')
child(lambda: [b.recv(1) for _ in range(40)]); print(sum(a.sendto(b'x', 'socket') for _ in range(40)))""",
    "an edge for each unread segment": """
a, b = connected(); a.setsockopt(s.IPPROTO_TCP, s.TCP_NODELAY, 1)
p = select.epoll(); p.register(b, select.EPOLLIN | select.EPOLLET)
print(all(a.send(b'x') and p.poll(50) for _ in range(600)), len(b.recv(600, s.MSG_WAITALL)), p.poll(0))""",
    "select with the limit as its count": """
import ctypes as c; bits = c.create_string_buffer(bytes(128) + data[:8192])
print(c.CDLL(None).select(65536, bits, None, None, (c.c_long * 2)(0, 1000)), bits.raw[128:-1] == data[:8192])""",
    "a netlink socket keeps its groups": """
n = s.socket(s.AF_NETLINK, s.SOCK_DGRAM); n.bind((0, 1)); n.send(bytes(16))
print(n.getsockname()[1]); attempt(n.bind, (0, 0))""",
    "a subreaper": """
import ctypes; ctypes.CDLL(None).prctl(36, 1, 0, 0, 0); child(lambda: child(int)); print(os.wait()[1], os.wait()[1])""",
    "select": """
idle = [os.pipe()[0] for _ in range(200)]
print(select.select(idle, [], idle, 0.001)); attempt(select.select, [r, os.close(idle[0]) or idle.pop(0)], [], [])
child(lambda: os.write(w, b'x')); print(select.select([r, *idle], [], [], 50))""",
    "poll": """
p = select.poll(); p.register(r); print(p.poll(1))
child(int); os.close(w); print(p.poll()); os.close(r); print(p.poll())""",
    "epoll": """
p = select.epoll(); p.register(r, select.EPOLLIN | select.EPOLLET)
child(lambda: os.write(w, b'x')); print(p.poll(), p.poll(0.001))""",
    "a loop that polls": """
p = select.epoll(); p.register(r); pid = child(lambda: (os.write(w, b'x'), time.sleep(0.005)))
while not p.poll(0): pass
while not os.waitpid(pid, os.WNOHANG)[0]: pass
print('done')""",
    "wait for a group": """
other, pid = child(int), child(lambda: os.read(r, 1))
os.setpgid(pid, pid); print(os.waitpid(-pid, os.WNOHANG)); os.write(w, b'x')
print(os.waitid(os.P_PGID, pid, os.WEXITED | os.WNOWAIT).si_status, os.waitpid(-pid, 0)[0] == pid)
print(os.wait()[0] == other); attempt(os.wait)""",
    "ignored children": "import _signal as g; g.signal(g.SIGCHLD, g.SIG_IGN); child(int); attempt(os.wait)",
    "a daemon": "child(lambda: (os.setsid(), child(lambda: os.write(w, b'x')))); os.close(w); print(read_all(r))",
    "spawn": """
attempt(os.posix_spawn, '/missing', ['x'], {})
print(os.waitpid(os.posix_spawnp('sh', ['sh', '-c', 'echo a | cat; exit 2'], os.environ), 0)[1])""",
    "exec from a thread": """
start_new_thread(os.read, (r, 1)); start_new_thread(os.execvp, ('sh', ['sh', '-c', 'sleep 0.001; echo new']))
time.sleep(50)""",
    "exit from a thread": "child(lambda: (start_new_thread(os._exit, (5,)), time.sleep(50))); print(os.wait()[1])",
    "a child dies with its parent": """
import ctypes
def follow(): ctypes.CDLL(None).prctl(1, 9); a.send(b'x'); time.sleep(99)
child(lambda: (child(follow), b.recv(1))); os.close(w); print(select.select([r], [], [], 50))""",
    "a process that forbids dumps": """
import ctypes; ctypes.CDLL(None).prctl(4, 0)
child(lambda: os.write(w, b'x')); print(os.read(r, 1))""",
}


@pytest.mark.costly
@pytest.mark.sampled(every=6)
@pytest.mark.parametrize("case", CASES)
def test_a_wait_conforms(case):
    assert_conforms(PRELUDE + CASES[case])


def test_a_flag_makes_a_read_of_tcp_nonblocking():
    """Older kernels lack that."""
    code = "a, b = connected(); attempt(preadv2, a.fileno(), [bytearray(2)], -1, RWF_NOWAIT)"
    assert run_in_node(LINUX_CALLS + PRELUDE + code) == "Resource temporarily unavailable\n"


def test_a_poll_that_does_not_wait_sees_a_close():
    """So does Linux, unless it is busy."""
    code = "a, b = connected(); a.close(); print(select.select([b], [], [], 0)[0] == [b])"
    assert run_in_node(PRELUDE + code) == "True\n"


@pytest.mark.costly
@pytest.mark.parametrize(
    "case", ["errors", "shared", "requeue", "robust", "inheriting", "robust-inheriting", "first-thread-exits"]
)
def test_a_futex_conforms(case):
    assert_conforms(Path(__file__).with_name("programs") / "futexes.c", case)


def test_a_timer_slack_is_inherited_and_is_the_shortest_sleep():
    code = """
import ctypes, threading
def slept_ms():
    began = time.monotonic(); time.sleep(1e-5); print(round((time.monotonic() - began) * 1000))
slept_ms()
ctypes.CDLL(None).prctl(29, ctypes.c_ulong(3_000_000))
slept_ms()
thread = threading.Thread(target=slept_ms); thread.start(); thread.join()
ctypes.CDLL(None).prctl(29, ctypes.c_ulong(0))
slept_ms()
"""
    assert run_in_node(PRELUDE + code).split() == ["0", "3", "3", "0"]
