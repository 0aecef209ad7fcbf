"""A plan's settings for a cluster: its regions, its network and its machines."""

from typing import Literal, TypeAlias

import msgspec

from splitbrain.actors.settings import MS, SECOND, DurationNs
from splitbrain.cluster.models.capacity import Capacity
from splitbrain.cluster.models.distributions import RandomDurationNs
from splitbrain.cluster.models.latency import Profile

HostLoss: TypeAlias = Literal["fail", "stay_down", "restart"]
"""After the loss of a host the run fails, or its nodes stay down, or they restart where their disk can be reached."""

Transport: TypeAlias = Literal["datagram", "tcp"]
TCP_TIMEOUT_NS = 900 * SECOND  # about as long as Linux's 15 retries take


ONLY_IN_PLANS = {"tcp_segments": True, "strict_sends": True}
"""The fields that no file can set, with their values. The stored plan of an earlier release may have the other."""


class ClusterSettings(msgspec.Struct, frozen=True, kw_only=True):
    """The cluster's regions, network and machines.

    A new field is a key of experiment files too: documents take its description from the comment behind it. Keys that
    differ from their fields are in `ClusterFile` of `splitbrain.experiments.define.spec.models`.
    """

    regions: tuple[str, ...]  # the region of each server, in order of id
    latency: str | Profile  # a built-in profile's name, or a profile defined in the file
    inside_region_rtt_ns: int | None = None  # None: the profile's
    fsync_ns: RandomDurationNs = MS  # how long a disk takes to make a write durable
    disk_throughput_bytes_s: int | None = None
    cpu_message_ns: int | None = None  # None: handling takes no time
    cpu_byte_ns: int = 0
    cpu_request_ns: int = 0
    cpu_cores: int = 1
    capacity: Capacity | None = None  # measured capacity of the machine to simulate
    bandwidth_bits_s: int | None = None  # None: sending takes no time
    transport: Transport = "datagram"  # tcp: lost messages are sent again, and all arrive in order
    tcp_timeout_ns: DurationNs = TCP_TIMEOUT_NS  # with tcp: drop messages after this silence, 200ms at least
    host_loss: HostLoss = "fail"  # on Ray: what to do if a host is lost without a fault
    density: int = 1  # on Ray: nodes per actor
    tcp_segments: bool = True  # with tcp: split large messages into packets, and begin with slow start
    private_state: tuple[str, ...] | None = None  # class and module variables kept per server; else a rerun tries all
    strict_sends: bool = True  # a bad receiver, reply or value of your class is an error in the line that passes it
    early_sends: bool = True  # what your handler sends before its first write does not wait for that write
    tcp_reconnect_every_ns: DurationNs = 0  # with tcp, simulated: how often servers try to reach a stopped peer
