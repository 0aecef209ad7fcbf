"""Waits in many calls at once, and prints how each has ended after a pause of all its processes.

    paused_waits.py wait HOST PORT    prints its port, `ready`, lines that begin with `saw`, and `done` when told to
    paused_waits.py send HOST PORT    the peer: it sends during the pause, which it notices by missing heartbeats

All output goes to standard error. Calls go through ctypes, because Python would repeat them after EINTR.
"""

import ctypes
import errno
import os
import select
import signal
import socket
import struct
import sys
import threading
import time

HOUR_S = 3600
SILENCE_S = 1.0  # after which the peer sends
SHORTEST_PAUSE_S = 0.1
REMOTE_SOCKETS = 5
LARGE_BYTES = 32 << 20  # more than any buffer holds
IO_SETUP, IO_GETEVENTS, FUTEX = 206, 208, 202

libc = ctypes.CDLL(None, use_errno=True)
space = ctypes.create_string_buffer(LARGE_BYTES)
kept = []  # so that they stay open


def say(text):
    os.write(2, f"{text}\n".encode())


def hour():
    return (ctypes.c_long * 2)(HOUR_S, 0)


def descriptor(file, timeout_option=None):
    kept.append(file)
    if timeout_option:
        file.setsockopt(socket.SOL_SOCKET, timeout_option, bytes(hour()))
    return file.fileno()


def connected(family, *, has_byte=False, is_full=False):
    if family == socket.AF_UNIX:
        near, far = socket.socketpair()
    else:
        with socket.create_server(("127.0.0.1", 0)) as listener:
            near, far = socket.create_connection(listener.getsockname()), listener.accept()[0]
    kept.append(far)
    far.send(b"x" * has_byte)
    while is_full and libc.send(near.fileno(), space, LARGE_BYTES, socket.MSG_DONTWAIT) > 0:
        pass
    return near


def epoll(*descriptors):
    made = select.epoll()
    for each in descriptors:
        made.register(each, select.EPOLLIN)
    return descriptor(made)


def poll_entry(fd):
    return ctypes.create_string_buffer(struct.pack("ihh", fd, select.POLLIN, 0))


def local_waits(semaphore):
    """The calls by name, each with its arguments. Only a stop can end one."""
    no_signals, down, context = bytes(128), struct.pack("Hhh", 0, -1, 0), ctypes.c_ulong()
    libc.syscall(IO_SETUP, 1, ctypes.byref(context))
    waits = {
        "epoll_wait": (libc.epoll_wait, epoll(), space, 1, -1),
        "epoll_pwait": (libc.epoll_pwait, epoll(), space, 1, HOUR_S * 1000, no_signals),
        "semop": (libc.semop, semaphore, down, 1),
        "semtimedop": (libc.semtimedop, semaphore, down, 1, hour()),
        "sigtimedwait": (libc.sigtimedwait, no_signals, None, hour()),
        "sigwaitinfo": (libc.sigwaitinfo, no_signals, None),
        "io_getevents": (libc.syscall, IO_GETEVENTS, context, 1, 1, space, None),
        "sigsuspend": (libc.sigsuspend, no_signals),
        "nanosleep": (libc.nanosleep, hour(), None),
        "futex": (libc.syscall, FUTEX, ctypes.byref(ctypes.c_int()), 0, 0, hour()),
        "poll": (libc.poll, None, 0, -1),
        "ppoll": (libc.ppoll, None, 0, hour(), None),
        "select": (libc.select, 0, None, None, None, hour()),
        "read-pipe": (libc.read, os.pipe()[0], space, 1),
        "write-pipe": (libc.write, os.pipe()[1], space, LARGE_BYTES),
    }
    for suffix, options in (("", (None, None)), ("-timed", (socket.SO_RCVTIMEO, socket.SO_SNDTIMEO))):
        waits |= {name + suffix: call for name, call in socket_waits(*options).items()}
    del waits["connect"]  # the stepper would try it again every millisecond of the run
    return waits


def socket_waits(receive_option, send_option):
    datagrams = socket.socket(type=socket.SOCK_DGRAM)
    datagrams.bind(("127.0.0.1", 0))
    full = socket.create_server("", family=socket.AF_UNIX, backlog=0)
    name = struct.pack("H", socket.AF_UNIX) + full.getsockname()
    kept.append(full)
    libc.connect(descriptor(socket.socket(socket.AF_UNIX)), name, len(name))
    waits = {
        "accept": (libc.accept, descriptor(socket.create_server(("127.0.0.1", 0)), receive_option), None, None),
        "connect": (libc.connect, descriptor(socket.socket(socket.AF_UNIX), send_option), name, len(name)),
        "recv-udp": (libc.recv, descriptor(datagrams, receive_option), space, 1, 0),
        "recvmmsg": (libc.recvmmsg, datagrams.fileno(), ctypes.create_string_buffer(64), 1, 0, None),
        "send-full": (libc.send, descriptor(connected(socket.AF_UNIX, is_full=True), send_option), space, 1, 0),
    }
    for kind, family in (("unix", socket.AF_UNIX), ("tcp", socket.AF_INET)):
        begun = descriptor(connected(family, has_byte=True), receive_option)
        waits[f"recv-{kind}"] = libc.recv, descriptor(connected(family), receive_option), space, 1, 0
        waits[f"recv-all-{kind}"] = libc.recv, begun, space, 2, socket.MSG_WAITALL
        waits[f"send-{kind}"] = libc.send, descriptor(connected(family), send_option), space, LARGE_BYTES, 0
    return waits


def is_pause_uncounted(fd):
    """Whether the time that select has left shows that its timeout stood still."""
    left, began_s = hour(), time.monotonic()
    libc.select(fd + 1, ctypes.create_string_buffer((1 << fd).to_bytes(128, "little")), None, None, left)
    return time.monotonic() - began_s - (HOUR_S - left[0] - left[1] / 1e6) >= SHORTEST_PAUSE_S


def remote_waits(sockets):
    """Those whose data comes during the pause."""
    return {
        "epoll_wait-with-data": (libc.epoll_wait, epoll(descriptor(sockets[0])), space, 1, -1),
        "poll-with-data": (libc.poll, poll_entry(descriptor(sockets[1])), 1, -1),
        "recv-with-data": (libc.recv, descriptor(sockets[2]), space, 1, 0),
        "recv-timed-with-data": (libc.recv, descriptor(sockets[3], socket.SO_RCVTIMEO), space, 1, 0),
        "select-extra-time": (is_pause_uncounted, descriptor(sockets[4])),
    }


def report(name, function, *arguments):
    result = function(*arguments)
    say(f"saw {name} {errno.errorcode[ctypes.get_errno()] if result < 0 else 'some' if result else 'none'}")


def start_child(name, number, *, has_child=False):
    """A process with a handler for a signal. It ends with us."""
    if os.fork():
        return
    libc.prctl(1, signal.SIGKILL)  # PR_SET_PDEATHSIG
    if has_child:
        start_child("other-handler", signal.SIGUSR1)
    signal.signal(number, lambda *_: None)
    report(name, libc.pause)
    time.sleep(HOUR_S)


def wait(host, port):
    start_child("SIGCONT-handler", signal.SIGCONT)
    start_child("SIGCHLD-handler", signal.SIGCHLD, has_child=True)
    listener = socket.create_server((host, int(port)))
    say(f"port {listener.getsockname()[1]}")
    heartbeats, *remote = (listener.accept()[0] for _ in range(1 + REMOTE_SOCKETS))
    semaphore = libc.semget(0, 1, 0o600)
    try:
        for name, call in (local_waits(semaphore) | remote_waits(remote)).items():
            threading.Thread(target=report, args=(name, *call), daemon=True).start()
        say("ready")
        while not select.select([heartbeats], [], [], 0.05)[0]:
            heartbeats.send(b"x")
        say("done")
    finally:
        libc.semctl(semaphore, 0, 0)  # IPC_RMID


def connect(host, port):
    while True:
        try:
            return [socket.create_connection((host, int(port))) for _ in range(1 + REMOTE_SOCKETS)]
        except ConnectionRefusedError:
            time.sleep(0.1)


def send(host, port):
    heartbeats, *remote = connect(host, port)
    while heartbeats.recv(99) and select.select([heartbeats], [], [], SILENCE_S)[0]:
        pass
    for each in remote:
        each.send(b"x")
    heartbeats.recv(99)
    time.sleep(SILENCE_S)
    heartbeats.send(b"x")
    time.sleep(HOUR_S)


if __name__ == "__main__":
    {"wait": wait, "send": send}[sys.argv[1]](*sys.argv[2:])
