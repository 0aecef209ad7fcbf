"""Prints what sockets do. `sockets.py serve` is the peer, and `sockets.py ADDRESS` runs the cases against it.

The peer executes the lines that it gets over a control connection. So each case reads from top to bottom, and what the
peer has sent before it answers has arrived. Each printed line begins with the name of its case.
"""

import ctypes
import errno
import fcntl
import hashlib
import os
import select
import signal
import socket
import struct
import sys
import termios
import threading
import time
from socket import AF_INET6, IPPROTO_TCP, MSG_DONTWAIT, MSG_PEEK, MSG_WAITALL, SOCK_DGRAM, SOL_SOCKET

from support.linux_calls import memfd_create

CONTROL_PORT, PORT, CLOSED_PORT, OTHER_PORT = 7000, 7001, 7002, 7003
SIOCGIFADDR, IP_PKTINFO, MSG_WAITFORONE = 0x8915, 8, 0x10000
EVENTS = {name: getattr(select, "POLL" + name) for name in ("IN", "OUT", "ERR", "HUP", "RDHUP")}
BULK = bytes(range(251)) * 2000
HOST = sys.argv[1]


def attempt(function, *arguments):
    try:
        return function(*arguments)
    except OSError as error:
        return errno.errorcode.get(error.errno, type(error).__name__)


def events(sock, awaited=None):
    poll = select.poll()
    if awaited:
        poll.register(sock, EVENTS[awaited])
        poll.poll(20_000)
    poll.register(sock, sum(EVENTS.values()))
    return [name for _, mask in poll.poll(0) for name, bit in EVENTS.items() if mask & bit]


def error_of(sock):
    return errno.errorcode.get(sock.getsockopt(SOL_SOCKET, socket.SO_ERROR))


def abort(sock):
    sock.setsockopt(SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    sock.close()


def digest_of_rest(sock):
    return hashlib.file_digest(sock.makefile("rb"), "md5").hexdigest()


def serve():
    datagrams = socket.socket(type=SOCK_DGRAM)
    datagrams.bind(("", PORT))
    listener = socket.socket()
    listener.setsockopt(SOL_SOCKET, socket.SO_RCVBUF, 40_000)
    listener.setsockopt(IPPROTO_TCP, socket.TCP_NODELAY, 1)
    listener.bind(("", PORT))
    listener.listen()
    names = {**globals(), "listener": listener, "datagrams": datagrams}
    lines = socket.create_server(("", CONTROL_PORT)).accept()[0].makefile("rw")
    while line := lines.readline():
        print(attempt(eval, f"({line})", names), file=lines, flush=True)


def tell(line):
    print(line, file=control, flush=True)


def answer():
    return control.readline().strip()


def peer(line):
    tell(line)
    return answer()


def connect():
    """The peer's end is `s`."""
    sock = socket.socket()
    sock.setsockopt(SOL_SOCKET, socket.SO_SNDBUF, 40_000)
    sock.setsockopt(IPPROTO_TCP, socket.TCP_NODELAY, 1)
    sock.connect((HOST, PORT))
    peer("s := listener.accept()[0]")
    return sock


def case_addresses():
    sock = connect()
    yield sock.getpeername(), sock.getsockname()[0], peer("s.getsockname()")
    yield peer("s.getpeername()") == str(sock.getsockname()), attempt(sock.connect, (HOST, PORT)), attempt(sock.listen)
    yield peer("s.getsockopt(IPPROTO_TCP, socket.TCP_NODELAY), events(listener), events(s)")


def case_unconnected():
    sock = socket.socket()
    yield attempt(sock.recv, 1), attempt(sock.send, b"x"), attempt(sock.getpeername), attempt(sock.accept)
    yield sock.getsockname(), attempt(sock.shutdown, socket.SHUT_RDWR)


def case_write_after_the_peers_close():
    sock, signals = connect(), []
    signal.signal(signal.SIGPIPE, lambda number, _: signals.append(number))
    peer("s.send(b'last'), s.close()")
    yield events(sock, "RDHUP"), sock.recv(9), sock.recv(9), sock.send(b"x"), events(sock, "HUP"), sock.recv(9)
    yield attempt(sock.send, b"x", socket.MSG_NOSIGNAL), list(signals), attempt(sock.send, b"x"), events(sock), signals


def case_close_with_unread_data():
    sock = connect()
    sock.send(b"unread")
    peer("events(s, 'IN'), s.send(b'last'), s.close()")
    yield events(sock, "HUP"), sock.recv(9), attempt(sock.recv, 9), sock.recv(9), attempt(sock.send, b"x")
    yield events(sock), attempt(sock.getpeername), attempt(sock.shutdown, socket.SHUT_WR)


def case_linger():
    sock = connect()
    peer("abort(s)")
    yield events(sock, "HUP"), attempt(sock.send, b"x"), attempt(sock.send, b"x"), sock.recv(1)
    sock = connect()
    tell("time.sleep(0.01), abort(s)")
    yield attempt(sock.recv, 1), answer()


def case_half_close():
    sock = connect()
    sock.send(b"question")
    sock.shutdown(socket.SHUT_WR)
    yield attempt(sock.send, b"x"), events(sock), peer("events(s, 'RDHUP'), s.recv(9), s.recv(9), s.send(b'answer')")
    peer("s.close()")
    yield events(sock, "HUP"), sock.recv(9), sock.recv(9), error_of(sock)


def case_shutdown_wakes_other_threads():
    sock, listener = connect(), socket.create_server(("", 0))
    threading.Timer(0.01, sock.shutdown, [socket.SHUT_RD]).start()
    yield sock.recv(1), events(sock)
    threading.Timer(0.01, listener.shutdown, [socket.SHUT_RDWR]).start()
    yield attempt(listener.accept)


def case_shared_descriptors():
    sock, (left, right) = connect(), socket.socketpair()
    socket.send_fds(left, [b"x"], [sock.fileno()])
    sock.close()
    yield peer("events(s)")
    if not (child := os.fork()):
        os.write(socket.recv_fds(right, 1, 1)[1][0], b"child")
        os.kill(os.getpid(), signal.SIGKILL)
    os.waitpid(child, 0)
    yield peer("s.recv(9), s.recv(9)")


def case_back_pressure():
    sock, sent = connect(), b""
    while select.select([], [sock], [], 0.1)[1]:
        sent += BULK[: sock.send(BULK, MSG_DONTWAIT)]
    yield 40_000 < len(sent) < 400_000
    tell("digest_of_rest(s)")
    yield events(sock, "OUT"), sock.send(BULK)
    sock.close()
    yield answer() == hashlib.md5(sent + BULK).hexdigest()


def case_reset_of_a_blocked_writer():
    for ending in ("s.close()", "s.shutdown(socket.SHUT_RDWR), s.close()"):
        sock = connect()
        tell(f"events(s, 'IN'), time.sleep(0.03), {ending}")
        yield 0 < sock.send(BULK) < len(BULK), attempt(sock.send, b"x"), answer()


def case_busy_polling():
    sock = connect()
    tell("time.sleep(0.01), s.send(b'x')")
    while (result := attempt(sock.recv, 1, MSG_DONTWAIT)) == "EAGAIN":
        pass
    yield result, answer()


def case_refused():
    sock = socket.socket()
    yield attempt(sock.connect, (HOST, CLOSED_PORT)), attempt(sock.connect, (HOST, PORT)), sock.send(b"again")
    yield peer("listener.accept()[0].recv(9)")


def case_nonblocking_connect():
    for port in (CLOSED_PORT, PORT):
        sock = socket.socket()
        sock.setblocking(False)
        yield attempt(sock.connect, (HOST, port)), events(sock, "OUT"), error_of(sock), error_of(sock)
        yield attempt(sock.recv, 1), attempt(sock.connect, (HOST, port)), attempt(sock.connect, (HOST, port))
    peer("listener.accept()")


def case_before_accept():
    peer("other := socket.create_server(('', OTHER_PORT))")
    with socket.create_connection((HOST, OTHER_PORT)) as sock:
        sock.send(b"early")
    yield peer("events(other, 'IN'), events(s := other.accept()[0], 'RDHUP'), s.recv(9), events(other)")
    sock = socket.create_connection((HOST, OTHER_PORT))
    peer("events(other, 'IN'), other.close()")
    yield attempt(sock.recv, 1), attempt(socket.socket().connect, (HOST, OTHER_PORT))


def case_call_timeouts():
    sock, listener, datagrams = connect(), socket.create_server(("", 0)), socket.socket(type=SOCK_DGRAM)
    for each in (sock, listener, datagrams):
        for name in (socket.SO_RCVTIMEO, socket.SO_SNDTIMEO):
            each.setsockopt(SOL_SOCKET, name, struct.pack("ll", 0, 20_000))
    start = time.monotonic()
    yield attempt(sock.recv, 1), attempt(listener.accept), attempt(datagrams.recv, 1), time.monotonic() - start > 0.03
    peer("s.send(b'part')")
    yield events(sock, "IN"), sock.recv(9, MSG_WAITALL), 0 < sock.send(BULK) < len(BULK)
    while isinstance(result := attempt(sock.send, BULK), int):
        pass
    yield result


def case_signal_during_a_read():
    sock = connect()
    signal.signal(signal.SIGALRM, lambda *_: peer("s.send(b'handled')"))
    signal.setitimer(signal.ITIMER_REAL, 0.01, 1)
    yield sock.recv(7)
    signal.setitimer(signal.ITIMER_REAL, 0)


def case_flags_and_vectors():
    sock, parts = connect(), [bytearray(1), bytearray(0), bytearray(2)]
    yield attempt(sock.recv, 1, MSG_DONTWAIT), sock.send(b""), os.read(sock.fileno(), 0)
    tell("s.sendmsg([b'a', b'', b'bc']), time.sleep(0.01), os.writev(s.fileno(), [b'def', b'ghi'])")
    yield sock.recv(2, MSG_PEEK), sock.recv(4, MSG_WAITALL), answer(), fcntl.ioctl(sock, termios.FIONREAD, bytes(4))
    yield os.readv(sock.fileno(), parts), parts, sock.recvfrom(1), events(sock), sock.recvmsg(9, 99), events(sock)


def case_edge_triggered_epoll():
    sock, epoll = connect(), select.epoll()
    epoll.register(sock, select.EPOLLIN | select.EPOLLOUT | select.EPOLLRDHUP | select.EPOLLET)
    for line in ("None", "s.send(b'ab')", "s.send(b'cd')", "s.close()"):
        peer(line)
        yield [mask for _, mask in epoll.poll(20)], attempt(sock.recv, 1, MSG_DONTWAIT), epoll.poll(0)
    sock.close()
    sock = connect()
    epoll.register(sock, select.EPOLLOUT | select.EPOLLET)
    while attempt(sock.send, BULK, MSG_DONTWAIT) != "EAGAIN":
        epoll.poll(0)
    tell("digest_of_rest(s)")
    yield [mask for _, mask in epoll.poll(20)]
    sock.close()
    answer()


def case_sendfile():
    sock, file = connect(), memfd_create("bulk")
    os.pwrite(file, BULK, 0)
    tell("digest_of_rest(s)")
    yield os.sendfile(sock.fileno(), file, 7, 10**6), os.sendfile(sock.fileno(), file, None, 5), os.read(file, 1)
    sock.close()
    yield answer()


def case_ports():
    for option in (socket.SO_KEEPALIVE, socket.SO_REUSEADDR, socket.SO_REUSEPORT):
        first, second, third = sockets = [socket.socket() for _ in range(3)]
        for sock in sockets:
            sock.setsockopt(SOL_SOCKET, option, 1)
        first.bind(("", 7100))
        yield attempt(second.bind, ("127.0.0.1", 7100)), first.listen(), attempt(second.listen)
        yield attempt(third.bind, ("", 7100)), attempt(first.bind, ("", 7101))
        for sock in sockets:
            sock.close()
    yield attempt(socket.socket().bind, ("10.77.0.9", 0))


def case_ipv6():
    if isinstance(attempt(socket.socket, AF_INET6), str):
        yield "the kernel has none"
        return
    peer("other := socket.create_server(('::', 7200), family=AF_INET6, dualstack_ipv6=True)")
    sock = socket.create_connection((f"::ffff:{HOST}", 7200))
    yield sock.getpeername(), peer("other.accept()[1][0], attempt(socket.socket().bind, ('', 7200))")
    listener = socket.create_server(("::", 7201), family=AF_INET6)
    yield attempt(socket.socket().connect, ("127.0.0.1", 7201)), attempt(socket.socket().bind, ("", 7201))
    yield socket.create_connection(("::1", 7201)).getpeername(), listener.accept()[1][0]


def case_options():
    sock = connect()
    names = (socket.SO_TYPE, socket.SO_DOMAIN, socket.SO_PROTOCOL, socket.SO_SNDBUF, socket.SO_ACCEPTCONN, 999)
    yield [attempt(sock.getsockopt, SOL_SOCKET, name) for name in names]
    for name, value in ((socket.TCP_KEEPIDLE, 0), (socket.TCP_KEEPIDLE, 9), (socket.TCP_CORK, 5), (999, 1)):
        yield attempt(sock.setsockopt, IPPROTO_TCP, name, value), attempt(sock.getsockopt, IPPROTO_TCP, name)
    yield sock.getsockopt(IPPROTO_TCP, socket.TCP_INFO, 1), peer("s.close()"), sock.recv(1)
    yield sock.getsockopt(IPPROTO_TCP, socket.TCP_INFO, 1), len(sock.getsockopt(IPPROTO_TCP, socket.TCP_INFO, 104))


def case_many_connections():
    kept = connect()
    peer("abort(s)")
    for _ in range(70):
        with connect():
            peer("abort(s)")
    yield attempt(kept.recv, 1)


def case_udp():
    sock = socket.socket(type=SOCK_DGRAM)
    sock.setsockopt(socket.IPPROTO_IP, IP_PKTINFO, 1)
    for data in (b"", b"truncated", BULK[:9000]):
        sock.sendmsg([data[:1], data[1:]], [], 0, (HOST, PORT))
        yield peer("datagrams.sendto(*datagrams.recvfrom(10_000))"), sock.recvmsg(5, 99)
    yield attempt(sock.sendto, BULK[:66_000], (HOST, PORT)), attempt(sock.recv, 1, MSG_DONTWAIT)
    sock.connect((HOST, CLOSED_PORT))
    yield sock.getsockname()[0], os.write(sock.fileno(), b"x"), attempt(sock.recv, 1)


def case_several_datagrams():
    libc, sock, data = ctypes.CDLL(None), socket.socket(type=SOCK_DGRAM), ctypes.create_string_buffer(b"abc")
    parts = [(ctypes.c_size_t * 2)(ctypes.addressof(data) + offset, 1) for offset in range(3)]
    headers = ctypes.create_string_buffer(b"".join(struct.pack("16xPN32x", ctypes.addressof(p), 1) for p in parts))
    sock.connect((HOST, PORT))
    yield libc.sendmmsg(sock.fileno(), headers, 3, 0)
    peer("got := [datagrams.recvfrom(9) for _ in range(3)]")
    tell("[(time.sleep(0.01), datagrams.sendto(data.upper(), sender)) for data, sender in got]")
    yield libc.recvmmsg(sock.fileno(), headers, 2, 0, None), data.value
    yield libc.recvmmsg(sock.fileno(), headers, 3, MSG_WAITFORONE, None), data.value, answer()


def case_interfaces():
    yield socket.if_nameindex()  # by netlink
    for sock in (socket.socket(), socket.socket(type=SOCK_DGRAM)):
        yield socket.inet_ntoa(fcntl.ioctl(sock, SIOCGIFADDR, b"net0".ljust(40, b"\0"))[20:24])
        yield attempt(sock.connect, ("10.78.0.1", PORT))
    entry = ctypes.c_void_p()
    ctypes.CDLL(None).getifaddrs(ctypes.byref(entry))
    while entry:
        entry, name, flags, address = struct.unpack("PPIP", ctypes.string_at(entry, 32))
        family, ip = struct.unpack("H2x4s", ctypes.string_at(address, 8)) if address else (None, b"")
        if family == socket.AF_INET:
            yield ctypes.string_at(name), flags, socket.inet_ntoa(ip)


def case_silent_peer():
    """The last case, since the network between two nodes delivers nothing after it has seen the word."""
    if HOST.startswith("127."):
        yield "needs two nodes"
        return
    idle = connect()
    peer("kept := s")
    writing, connecting, patient = connect(), socket.socket(), socket.socket()
    idle.setsockopt(SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for name in (socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT):
        idle.setsockopt(IPPROTO_TCP, name, 1)
    for sock in (writing, connecting):
        sock.setsockopt(IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 500)
    start = time.monotonic()
    writing.send(b"PARTITION")
    patient.setblocking(False)
    yield attempt(patient.connect, (HOST, PORT)), attempt(patient.connect, (HOST, PORT)), attempt(patient.send, b"x")
    yield attempt(connecting.connect, (HOST, PORT)), time.monotonic() - start > 0.4
    yield attempt(writing.recv, 1), attempt(writing.send, b"x")
    yield events(idle, "IN"), error_of(idle), time.monotonic() - start > 0.9, events(patient)


if HOST == "serve":
    serve()
else:
    while isinstance(connection := attempt(socket.create_connection, (HOST, CONTROL_PORT)), str):
        time.sleep(0.02)
    control = connection.makefile("rw")
    for case_name, case in list(globals().items()):
        if case_name.startswith("case_"):
            for seen in case():
                print(case_name, seen, flush=True)
