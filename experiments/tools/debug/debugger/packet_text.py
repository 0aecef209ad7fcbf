"""Writes the packets of real servers as what they do to a connection."""

import re

from splitbrain.actors.message import Message
from splitbrain.actors.real.container import Packet
from splitbrain.cluster.processes.virtual.packets import NO_TAG, Datagram, Reset, Transmission, decode


def is_acknowledgement(message: Message) -> bool:
    """Whether it is a packet that only TCP itself notices."""
    packet = decode(message.data) if isinstance(message, Packet) else None
    return isinstance(packet, Transmission) and packet.number < 0


def packet_label(message: Packet) -> tuple[str, str]:
    """What a packet does, and its data or its port. It is no acknowledgement."""
    packet = decode(message.data)
    if packet is None:
        return "corrupted packet", ""
    if isinstance(packet, Datagram):
        return "datagram", f"{len(packet.data):,} B"
    if isinstance(packet, Reset):
        return "reset", f"from port {packet.ends.source_port}"
    if packet.ends.target_tag == NO_TAG:
        return "connect", f"to port {packet.ends.target_port}"
    if not packet.segments:
        return "accept", f"on port {packet.ends.source_port}"
    parts = [part for _, part in packet.segments]
    if not any(parts):
        return "close", ""
    return "data" if all(parts) else "data and close", re.sub(rb"[^ -~]", b".", b"".join(parts)).decode()


def packet_fields(message: Packet) -> dict[str, str]:
    """The ports of a packet's connection, and its data with escapes."""
    packet, fields = decode(message.data), {}
    if isinstance(packet, Transmission | Reset):
        fields["connection"] = f"from port {packet.ends.source_port} to port {packet.ends.target_port}"
    if isinstance(packet, Transmission) and (data := b"".join(part for _, part in packet.segments)):
        fields["data"] = repr(data)
    if isinstance(packet, Datagram):
        fields["IP packet"] = repr(packet.data)
    return fields
