"""Resets the TCP connections of a container, by answering its segments with RST.

A kernel accepts an RST only with the sequence number that it expects next, and it names that number in each segment.
An idle connection gets a segment outside its window, which it must acknowledge (RFC 9293, section 3.10.7.4). So no
packet is inspected while there is no fault.
"""

import struct
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple, TypeAlias

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.addresses import node_at
from splitbrain.cluster.processes.device import ETH_P_IP, MAC

Packets: TypeAlias = list[tuple[NodeId, bytes]]  # frames, each with its receiver

ETHERNET = MAC + MAC + ETH_P_IP.to_bytes(2)
IP = struct.Struct("!BxHxxHBBH4s4s")  # version and length, total length, fragment, TTL, protocol, checksum, addresses
TCP = struct.Struct("!HHIIBBHHxx")  # ports, sequence, acknowledgement, length, flags, window, checksum
IPV4_WITHOUT_OPTIONS, TCP_WITHOUT_OPTIONS, IPPROTO_TCP, TTL, FRAGMENT_OFFSET = 0x45, 0x50, 6, 64, 0x1FFF
RST, ACK = 0x04, 0x10
TIME_WAIT = "06"  # a state in /proc/net/tcp


class Flow(NamedTuple):
    """A connection as the container sees it. Addresses are in network byte order."""

    address: bytes
    port: int
    peer_address: bytes
    peer_port: int


class Resetter:
    """Resets one container's connections to some peers."""

    def __init__(self, peers: Mapping[NodeId, int], put: Callable[[bytes], None], counts: Counter[int]) -> None:
        """Create it without sending anything.

        Args:
            peers: the number of the fault that resets the connections to each.
            put: delivers a frame to the container.
            counts: it adds the segments that it answers, by the number of the fault.
        """
        self._peers, self._put, self._counts = peers, put, counts

    def probe(self, process: int) -> None:
        """Make each open connection to the peers send a segment. `process` is in the container's network."""
        for flow in _open_flows(process):
            if node_at(flow.peer_address) in self._peers:
                self._put(_frame_to(flow, ACK, sequence=0, data=b"\0"))  # only answers to empty ones are rate-limited

    def filter(self, packets: Packets) -> Packets:
        """Answer the container's TCP segments to the peers, and return all other packets."""
        passing = []
        for target, frame in packets:
            if target in self._peers and (answer := _reset_for(frame)) is not None:
                self._put(answer)
                self._counts[self._peers[target]] += 1
            else:
                passing.append((target, frame))
        return passing


def _reset_for(frame: bytes) -> bytes | None:
    """The RST that answers a frame; None if it is not TCP, or is an RST itself."""
    version_and_length, _, fragment, _, protocol, _, address, peer_address = IP.unpack_from(frame, len(ETHERNET))
    if protocol != IPPROTO_TCP or fragment & FRAGMENT_OFFSET:
        return None
    start = len(ETHERNET) + 4 * (version_and_length & 0xF)
    port, peer_port, sequence, expected, _, flags, _, _ = TCP.unpack_from(frame, start)
    flow = Flow(address, port, peer_address, peer_port)
    if flags & RST:
        return None
    if flags & ACK:
        return _frame_to(flow, RST, sequence=expected)
    return _frame_to(flow, RST | ACK, sequence=0, expected=(sequence + 1) % 2**32)  # refuses a SYN


def _frame_to(flow: Flow, flags: int, *, sequence: int, expected: int = 0, data: bytes = b"") -> bytes:
    """A segment from the peer of a connection."""
    addresses, length = (flow.peer_address, flow.address), TCP.size + len(data)
    tcp = flow.peer_port, flow.port, sequence, expected, TCP_WITHOUT_OPTIONS, flags, 0
    ip = IPV4_WITHOUT_OPTIONS, IP.size + length, 0, TTL, IPPROTO_TCP
    pseudo_header = struct.pack("!4s4sHH", *addresses, IPPROTO_TCP, length)
    segment = TCP.pack(*tcp, _checksum(pseudo_header + TCP.pack(*tcp, 0) + data)) + data
    return ETHERNET + IP.pack(*ip, _checksum(IP.pack(*ip, 0, *addresses)), *addresses) + segment


def _checksum(data: bytes) -> int:
    """The Internet checksum (RFC 1071): a sum of 16-bit words with end-around carry is a remainder by 2^16 - 1."""
    return -int.from_bytes(data + bytes(len(data) % 2)) % 0xFFFF


def _open_flows(process: int) -> Iterator[Flow]:
    """The TCP sockets in a process's network. Those of a dual-stack listener have IPv4-mapped addresses."""
    for table in ("tcp", "tcp6"):
        with suppress(FileNotFoundError, ProcessLookupError):  # the kernel has no IPv6, or the container has ended
            for line in Path(f"/proc/{process}/net/{table}").read_text().splitlines()[1:]:
                _, local, remote, state, *_ = line.split()
                if state != TIME_WAIT:
                    yield Flow(*_endpoint(local), *_endpoint(remote))


def _endpoint(text: str) -> tuple[bytes, int]:
    address, _, port = text.partition(":")
    return struct.pack("=I", int(address[-8:], 16)), int(port, 16)
