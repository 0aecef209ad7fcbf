"""Upgrades a run's recording. An older format may lack any of these facts:

a fault's links        They are read from its description, and so are the sides of a partition.
a fault's actions      What it did to disks follows from its name and its step.
a fault's key          Without it no step is known, so what it did to links is taken from the only step of its kind.
the longest timeouts   The services declared none, so they are guessed from the names of their settings.

A stored run must keep its verdicts when it is checked again. So the recording also says what the emulator did not yet
ensure when it ran: see `_with_rules_of_run`.
"""

import re
from collections.abc import Collection, Iterator, Sequence
from itertools import permutations
from typing import Any

import msgspec
from msgspec.structs import replace

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import settings_from
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.link_fault import LinkFault
from splitbrain.chaos.schedule import Step, every_step, fault_of
from splitbrain.chaos.user_fault import built_in_wording
from splitbrain.cluster.fault_description import Action, TimedAction
from splitbrain.cluster.journal import WITH_MESSAGES, Links
from splitbrain.cluster.models.distributions import median_ns
from splitbrain.cluster.models.link_rule import LinkRule, troubles_of
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import checkers_of, system_in_plan
from splitbrain.experiments.measure.recording import FaultRecord, Recording
from splitbrain.experiments.measure.recording.recording import ServiceInfo
from splitbrain.experiments.measure.recording.sides import Sides
from splitbrain.experiments.results.store import StoredRun

WITH_COVERAGE = 3  # the first revision in which a check that could not have failed is unknown
WITH_LONGEST_WAITS = 4  # the first revision in which systems declare `longest_wait_ns`

LinkEnds = tuple[frozenset[NodeId], frozenset[NodeId]]  # the links from each of the first nodes to each of the second

_ENDS = re.compile(r"(?:, (incoming|outgoing))?(?: with (\S+))?$")
TIMEOUT_WORDS = ("timeout", "session", "lease", "idle", "patience", "visibility", "transaction", "lag", "ask", "pause")


def upgraded_recording(recording: Recording, run: StoredRun) -> Recording:
    """A run's recording, or a part of it, in today's format."""
    steps = list(every_step(run.plan.chaos))
    faults = [upgraded_fault(fault, recording, steps) for fault in recording.faults]
    return _with_rules_of_run(replace(recording, faults=faults), run)


def _with_rules_of_run(recording: Recording, run: StoredRun) -> Recording:
    """The recording with the allowances that checkers made when the run was recorded."""
    plan = run.plan
    if plan.revision < WITH_COVERAGE:
        recording = replace(recording, needs_coverage=False)
    if plan.revision < WITH_LONGEST_WAITS:
        recording = replace(recording, known_of=_with_guessed_timeouts(recording.known_of, plan))
    if run.origin.engine == 1:
        # Two copies of a request could get contradicting answers. Invariants were not checked if messages were
        # recorded, or if the file named only those of one service.
        looked = recording.looked and plan.record not in WITH_MESSAGES and "invariants" in checkers_of(plan)
        recording = replace(recording, copies_may_differ=True, looked=looked)
    return recording


def upgraded_fault(fault: FaultRecord, recording: Recording, steps: Sequence[Step]) -> FaultRecord:
    """A fault of a recording in today's format. `steps` are all those of the run's schedule."""
    begin_ns = fault.injected_ns
    end_ns = max(begin_ns, recording.fault_end_ns(fault))
    if fault.links is None:
        fault = replace(fault, split=_sides(fault))
        fault = replace(fault, links=_links(fault, recording.topology))
    elif not fault.key and not fault.troubles:
        fault = replace(fault, troubles=tuple(troubles_of(_rules_of_only_step(fault, steps), begin_ns, end_ns)))
    if fault.actions is None:
        timed = tuple(TimedAction(action, begin_ns, end_ns) for action in disk_actions(fault, steps))
        fault = replace(fault, disk_actions=timed)
    return fault


def _sides(fault: FaultRecord) -> Sides | None:
    """The sides that a partition's description names."""
    match fault.fault, fault.detail.split():
        case "partition", [first, "|" | "-x->" | "<-x-" as sign, second, *more]:
            others = tuple(tuple(group.split(",")) for group in more[1::2])
            return Sides(tuple(first.split(",")), sign, tuple(second.split(",")), others)
    return None


def _links(fault: FaultRecord, topology: Topology) -> tuple[Links, ...]:
    """The links that a fault's description names."""
    if built_in_wording(fault.fault).link_mark:
        ends = _link_ends(fault, topology)
        return tuple((tuple(sorted(sources)), tuple(sorted(targets))) for sources, targets in ends)
    # Any other fault may have kept the servers from the clients that it names.
    words = re.split("[ ,]", fault.detail)
    clients = tuple(node for node in topology.clients if topology.name(node) in words and node not in fault.nodes)
    return ((tuple(topology.servers), clients),) if clients else ()


def _link_ends(fault: FaultRecord, topology: Topology) -> list[LinkEnds]:
    """The links that the description of a built-in fault on links names."""
    nodes, everyone = frozenset(fault.nodes), frozenset(range(len(topology.regions)))

    def named(names: Collection[str]) -> frozenset[NodeId]:
        return frozenset(node for node in everyone if topology.name(node) in names)

    if fault.sides:
        both = list(permutations(map(named, fault.sides.groups), 2))
        return [(a, b) for a, b in {"|": both, "-x->": both[:1], "<-x-": both[1:]}[fault.sides.sign]]
    if fault.fault == "partition":
        return [(frozenset([server]), _beyond_majority(server, topology)) for server in topology.servers]
    if fault.fault == "region_cut":
        return [(nodes, everyone - nodes), (everyone - nodes, nodes)]
    ends = _ENDS.search(fault.detail)
    assert ends
    direction = "outgoing" if fault.fault == "half_open" else ends[1]
    peers = named(ends[2].split(",")) if ends[2] else everyone
    by_direction = {"outgoing": (nodes, peers), "incoming": (peers, nodes)}
    return [by_direction[direction]] if direction else list(by_direction.values())


def _beyond_majority(server: NodeId, topology: Topology) -> frozenset[NodeId]:
    """The servers that a server does not reach when its service is partitioned into a ring."""
    peers = topology.peers(server)
    near = (len(peers) // 2 + 1) // 2
    return frozenset(peer for peer in peers if near < (peer - server) % len(peers) < len(peers) - near)


def disk_actions(fault: FaultRecord, steps: Sequence[Step]) -> list[Action]:
    """What a built-in fault did to disks. If it may be one of several steps, a sync has the least of their delays."""
    if fault.fault in ("disk_full", "read_only"):
        return [Action("block_writes", fault.nodes)]
    if fault.fault != "slow_fsync":
        return []
    alike = (step for step in steps if (step.fault, step.label) == (fault.fault, fault.step))
    time_ns = min((median_ns(getattr(fault_of(step), "time_ns", 0)) for step in alike), default=0)
    return [Action("slow_syncs", fault.nodes, time_ns=time_ns)]


def _rules_of_only_step(fault: FaultRecord, steps: Sequence[Step]) -> list[LinkRule]:
    """The rules that a built-in fault laid on its links; none if several steps have that fault."""
    alike = [step for step in steps if step.fault == fault.fault]
    if fault.fault in FAULTS and len(alike) == 1 and isinstance(planned := fault_of(alike[0]), LinkFault):
        return [planned.rule(sources, targets) for sources, targets in fault.links or ()]
    return []


def _with_guessed_timeouts(known_of: dict[str, ServiceInfo], plan: Plan) -> dict[str, ServiceInfo]:
    guessed = dict(known_of)
    for part in plan.parts:
        if part.name in known_of:
            settings = settings_from(part.system.settings, system_in_plan(plan, part.system).settings_type)
            longest_ns = max(timeouts_ns(msgspec.to_builtins(settings)), default=0)
            guessed[part.name] = replace(known_of[part.name], longest_timeout_ns=longest_ns)
    return guessed


def timeouts_ns(settings: dict[str, Any]) -> Iterator[int]:
    """The durations in `settings`, nested ones too, whose names mark them as time-outs."""
    for name, value in settings.items():
        if isinstance(value, dict):
            yield from timeouts_ns(value)
        elif str(name).endswith("_ns") and any(word in name.split("_") for word in TIMEOUT_WORDS):
            yield from (
                item for item in (value if isinstance(value, list | tuple) else [value]) if isinstance(item, int)
            )
