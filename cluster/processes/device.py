"""The only network device of a container: one end of a veth pair, with a packet socket on the other end.

A TUN device would do the same, but its device file is missing or closed to users on many machines.
"""

import ctypes
import fcntl
import os
import socket
import struct
from contextlib import suppress
from pathlib import Path

INSIDE, OUTSIDE = b"net0", b"wire"
MAC = bytes((2, 0, 0, 0, 0, 1))  # the same on all nodes, so that frames are relayed unchanged and without ARP
RECEIVE_BUFFER_BYTES = 1 << 22  # as far as net.core.rmem_max allows

SIOCSIFFLAGS, SIOCSIFADDR, SIOCSIFNETMASK, SIOCETHTOOL, ETHTOOL_STXCSUM = 0x8914, 0x8916, 0x891C, 0x8946, 0x17
IFF_UP, IFF_RUNNING, IFF_NOARP = 0x1, 0x40, 0x80
RTM_NEWLINK, NLM_F_REQUEST, NLM_F_ACK, NLM_F_CREATE = 16, 0x1, 0x4, 0x400
IFLA_ADDRESS, IFLA_IFNAME, IFLA_MTU, IFLA_LINKINFO = 1, 3, 4, 18
IFLA_INFO_KIND, IFLA_INFO_DATA, VETH_INFO_PEER = 1, 2, 1
ETH_P_IP = 0x0800
EMPTY_IFINFOMSG = bytes(16)


def create_device(address: str, netmask: str, mtu: int) -> socket.socket:
    """Create the device. Returns a non-blocking socket that reads its frames, and writes frames to it."""
    _create_pair(mtu)
    with socket.socket(type=socket.SOCK_DGRAM) as handle:
        for request, text in ((SIOCSIFADDR, address), (SIOCSIFNETMASK, netmask)):
            fcntl.ioctl(handle, request, struct.pack("16sH2x4s16x", INSIDE, socket.AF_INET, socket.inet_aton(text)))
        no_offload = (ctypes.c_uint32 * 2)(ETHTOOL_STXCSUM, 0)  # otherwise frames exceed the MTU, and lack checksums
        fcntl.ioctl(handle, SIOCETHTOOL, struct.pack("16sP16x", INSIDE, ctypes.addressof(no_offload)))
        for name in (b"lo", OUTSIDE, INSIDE):
            fcntl.ioctl(handle, SIOCSIFFLAGS, struct.pack("16sH22x", name, IFF_UP | IFF_RUNNING | IFF_NOARP))
    with suppress(OSError):  # a namespace inherits the machine's algorithm, and BBR raises p99 by half
        Path("/proc/sys/net/ipv4/tcp_congestion_control").write_text("reno")
    outside = socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK)
    outside.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, RECEIVE_BUFFER_BYTES)
    outside.bind((OUTSIDE.decode(), ETH_P_IP))
    return outside


def reuse_closed_ports() -> None:
    """Let a new connection take a port that has been in TIME-WAIT for a second, instead of a minute.

    Otherwise a client that opens a connection for each request runs out of ports at about 470 requests per second.
    """
    with suppress(OSError):
        Path("/proc/sys/net/ipv4/tcp_tw_reuse").write_text("1")


def open_low_ports() -> None:
    """Let any user listen on the ports below 1024, as container engines do."""
    with suppress(OSError):
        Path("/proc/sys/net/ipv4/ip_unprivileged_port_start").write_text("0")


def _create_pair(mtu: int) -> None:
    """Create the veth pair with one rtnetlink request, so that iproute2 is not needed. Raises OSError."""
    size = _attribute(IFLA_MTU, struct.pack("I", mtu))
    peer = _attribute(VETH_INFO_PEER, EMPTY_IFINFOMSG + _attribute(IFLA_IFNAME, OUTSIDE + b"\0") + size)
    kind = _attribute(IFLA_LINKINFO, _attribute(IFLA_INFO_KIND, b"veth") + _attribute(IFLA_INFO_DATA, peer))
    link = EMPTY_IFINFOMSG + _attribute(IFLA_IFNAME, INSIDE + b"\0") + _attribute(IFLA_ADDRESS, MAC) + size + kind
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW) as kernel:
        kernel.send(struct.pack("IHH8x", 16 + len(link), RTM_NEWLINK, NLM_F_REQUEST | NLM_F_ACK | NLM_F_CREATE) + link)
        if error := -struct.unpack_from("i", kernel.recv(4096), 16)[0]:
            raise OSError(error, f"veth: {os.strerror(error)}")


def _attribute(kind: int, content: bytes) -> bytes:
    """An attribute of a netlink message."""
    return struct.pack("HH", 4 + len(content), kind) + content + bytes(-len(content) % 4)
