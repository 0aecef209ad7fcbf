"""For code that runs on nodes: protocols, services, clients and workloads, and the blocks that they are built from.

from splitbrain.nodes import Actor, Message, Reply, Request, Settings

Each name is imported on first use.
"""

from typing import TYPE_CHECKING

from splitbrain.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from splitbrain.actors.client import Client, ClientSettings
    from splitbrain.actors.clocks.hybrid import FarAhead, HybridClock, Stamp
    from splitbrain.actors.clocks.interval import IntervalClock
    from splitbrain.actors.clocks.lamport import LamportClock
    from splitbrain.actors.clocks.synced import SyncedClock
    from splitbrain.actors.election import RoleChanged
    from splitbrain.actors.events.caches import Refill, StaleAnswer
    from splitbrain.actors.events.clocks import Stamped
    from splitbrain.actors.events.distributed import Decided, EventTaken, OrderKept, Promised, TakenBack
    from splitbrain.actors.events.event_stores import EventsKept, EventsShown, ModelReplaced, Replayed
    from splitbrain.actors.events.groups import InGroup, RangeChanged, RoleInGroup
    from splitbrain.actors.events.hot_keys import FoundHot
    from splitbrain.actors.events.logs import (
        Committed,
        Compacted,
        LogChanged,
        LogRotten,
        MembersChanged,
        QuorumForced,
        StateSummed,
    )
    from splitbrain.actors.events.members import HealthChanged, PlaceChanged, RefusalWithdrawn, RemovalAccepted
    from splitbrain.actors.events.queries import SlowQuery
    from splitbrain.actors.events.regions import CaughtUp, ChangeHeld, RegionMarked
    from splitbrain.actors.events.replicas import (
        Background,
        Collected,
        Configured,
        Held,
        Hinted,
        Owned,
        TooManySiblings,
        Trips,
    )
    from splitbrain.actors.events.standbys import Promoted
    from splitbrain.actors.events.storage import RowsWritten
    from splitbrain.actors.events.streams import (
        Drained,
        Evicted,
        GroupsRestored,
        HighWatermark,
        Lagged,
        Missed,
        Rebalanced,
    )
    from splitbrain.actors.events.transactions import TriedAgain
    from splitbrain.actors.fault_model import Bound
    from splitbrain.actors.fence import Fence
    from splitbrain.actors.flow import Busy, Failed, Promise, Refused
    from splitbrain.actors.guarantees import Quorums, SettleTimes
    from splitbrain.actors.message import Event, Message, NodeId, Value
    from splitbrain.actors.node import Actor, Node, Stored
    from splitbrain.actors.operator import CommandDone, CommandRefused, CommandSaved
    from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
    from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
    from splitbrain.actors.protocols.raft.messages import (
        Appended,
        AppendEntries,
        InstallSnapshot,
        PreVote,
        PreVoted,
        Rejected,
        RequestVote,
        Vote,
    )
    from splitbrain.actors.protocols.raft.raft import Raft
    from splitbrain.actors.protocols.raft.settings import RaftSettings
    from splitbrain.actors.replicated_types.add_wins_set import AddWinsSet
    from splitbrain.actors.replicated_types.counter import Counter
    from splitbrain.actors.replicated_types.last_writer import LastWriter
    from splitbrain.actors.replicated_types.map import Map
    from splitbrain.actors.replicated_types.multi_value import MultiValue
    from splitbrain.actors.replicated_types.remove_wins_set import RemoveWinsSet
    from splitbrain.actors.replicated_types.text import Text
    from splitbrain.actors.request import Command, Redirect, Reply, Request
    from splitbrain.actors.service import Service
    from splitbrain.actors.service_caller import ServiceSettings
    from splitbrain.actors.services.events.projection import Projection, Rows
    from splitbrain.actors.services.events.states import States
    from splitbrain.actors.services.events.streams import OtherVersion, Streams
    from splitbrain.actors.services.events.upcasters import Upcasters
    from splitbrain.actors.services.log.consumer import Consumer, GroupSettings, Record
    from splitbrain.actors.services.log.producer import Producer
    from splitbrain.actors.services.overload.breaker import Breaker
    from splitbrain.actors.services.overload.codel import PacketCodel, RequestCodel
    from splitbrain.actors.services.overload.concurrency import VegasLimit
    from splitbrain.actors.services.overload.cure import Cure
    from splitbrain.actors.services.overload.deadlines import Deadlines
    from splitbrain.actors.services.overload.hedging import Hedging
    from splitbrain.actors.services.overload.lifo import LastIn
    from splitbrain.actors.services.overload.service import ProtectedService, ProtectedSettings
    from splitbrain.actors.services.overload.shedding import Shedding
    from splitbrain.actors.services.regions.carts import Carts
    from splitbrain.actors.services.replicated import ReplicatedService, ReplicatedSettings
    from splitbrain.actors.services.transactions.client import TransactionWorkload
    from splitbrain.actors.settings import (
        MS,
        SECOND,
        BytesPerSecond,
        DurationNs,
        DurationRangeNs,
        Rate,
        Settings,
        Share,
        Size,
    )
    from splitbrain.actors.state.key_value import KeyValue
    from splitbrain.actors.state.log import Entry, LogId
    from splitbrain.actors.state.machine import StateMachine
    from splitbrain.actors.state.ring import hash_of
    from splitbrain.actors.workload import Call, Phase, Retry, Workload
else:
    __getattr__, __dir__ = lazy_exports(__name__)

# fmt: off
__all__ = [  # noqa: RUF022 - by topic; the comments are the headings of the reference
    # Protocols
    "Actor", "Node", "Stored", "Message", "Event", "NodeId", "Value", "Command", "Request", "Reply", "Redirect",
    "Quorums", "SettleTimes", "Bound",
    # Services
    "Service", "ServiceSettings", "Promise", "Failed", "Refused", "Busy", "Fence",
    # Workloads and clients
    "Workload", "Call", "Phase", "Retry", "Client", "ClientSettings", "TransactionWorkload",
    # Settings and units
    "Settings", "DurationNs", "DurationRangeNs", "Rate", "Size", "BytesPerSecond", "Share", "MS", "SECOND",
    # Systems to extend
    "Raft", "RaftSettings", "Dynamo", "DynamoSettings", "ReplicatedService", "ReplicatedSettings", "Carts",
    # Raft's messages
    "PreVote", "PreVoted", "RequestVote", "Vote", "AppendEntries", "Appended", "Rejected", "InstallSnapshot", "Entry",
    "LogId",
    # State machines and hashing
    "KeyValue", "StateMachine", "hash_of",
    # Logs and event sourcing
    "Producer", "Consumer", "GroupSettings", "Record", "Streams", "OtherVersion", "States", "Projection", "Rows",
    "Upcasters",
    # Overload
    "ProtectedService", "ProtectedSettings", "Cure", "Breaker", "Deadlines", "Hedging", "LastIn", "Shedding",
    "RequestCodel", "PacketCodel", "VegasLimit",
    # Clocks
    "LamportClock", "HybridClock", "Stamp", "FarAhead", "IntervalClock", "SyncedClock",
    # Replicated data types
    "Counter", "AddWinsSet", "RemoveWinsSet", "Map", "LastWriter", "MultiValue", "Text",
    # Events that metrics and checkers read
    "RoleChanged", "CommandSaved", "CommandDone", "CommandRefused", "Refill", "StaleAnswer", "Stamped", "Promised",
    "Decided", "TakenBack", "OrderKept", "EventTaken", "EventsKept", "EventsShown", "ModelReplaced", "Replayed",
    "RangeChanged", "InGroup", "RoleInGroup", "FoundHot", "LogChanged", "Committed", "Compacted", "StateSummed",
    "MembersChanged", "LogRotten", "QuorumForced", "HealthChanged", "PlaceChanged", "RemovalAccepted",
    "RefusalWithdrawn", "SlowQuery", "ChangeHeld", "CaughtUp", "RegionMarked", "Held", "TooManySiblings", "Hinted",
    "Background", "Collected", "Owned", "Configured", "Trips", "Promoted", "RowsWritten", "Rebalanced", "Evicted",
    "GroupsRestored", "HighWatermark", "Lagged", "Missed", "Drained", "TriedAgain",
]
# fmt: on
