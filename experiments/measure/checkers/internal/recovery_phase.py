"""The recovery phase: the end of a run in which no new fault begins, and the servers that are healthy in it."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.quorum_system import MAJORITIES, QuorumSystem
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.internal.raft_quorums import blocking_learners, in_force, without_a_vote
from splitbrain.experiments.measure.recording import FaultRecord, Observed
from splitbrain.experiments.text.node_ranges import listed_nodes

WITHIN_NS = 10_000_000_000
NOTICED = 3  # the bound divided by this is the time to notice a silent server; the rest is for election and answers


class RecoveryPhase(NamedTuple):
    """The end of a run in which nothing new breaks."""

    start_ns: int
    end_ns: int  # the end of the workload
    ailing: frozenset[NodeId]  # the servers that are faulty during the phase


def recovery_phase_of(
    faults: Sequence[FaultRecord],
    *,
    duration_ns: int,
    topology: Topology,
    within_ns: int = WITHIN_NS,
    events: Iterable[Observed] = (),
    deciders: Sequence[NodeId] | None = None,
    quorums: QuorumSystem = MAJORITIES,
) -> RecoveryPhase | str:
    """The recovery phase of a run, or why it has none. The healthy servers must be quorums of each configuration.

    A fault that is healed only at the end of the run lasts through the phase. An operator's command ends at once. A
    server whose log is corrupt does not vote until a leader has brought it up to date, so it is faulty until then.

    Args:
        within_ns: the bound that is judged; a leader may take a part of it to notice that a server fell silent.
        events: the run's events; membership changes and corrupted logs are read from them.
        deciders: the servers that vote before any such change; None: all.
        quorums: the healthy servers need both kinds, since any fault may cost them their leader.
    """
    start_ns, faulty, began_ns = 0, set[NodeId](), duration_ns
    for fault in faults:
        lasts = not fault.traits.is_momentary
        if lasts and (fault.healed_ns is None or fault.healed_ns >= duration_ns):
            faulty.update(fault.nodes)
            start_ns = max(start_ns, fault.injected_ns)
            if not fault.traits.is_on_links:  # else it still answers sometimes
                began_ns = min(began_ns, fault.injected_ns)
        else:
            start_ns = max(start_ns, fault.healed_ns if lasts and fault.healed_ns is not None else fault.injected_ns)
    faulty |= without_a_vote(events, start_ns, duration_ns)
    faulty &= set(topology.servers)
    healthy = [node for node in topology.servers if node not in faulty]
    first = Configuration(tuple(topology.servers if deciders is None else deciders))
    noticed_ns = began_ns + within_ns // NOTICED
    for configuration in in_force(
        events, first, calm_ns=start_ns, duration_ns=duration_ns, noticed_ns=noticed_ns, ailing=faulty, quorums=quorums
    ):
        if not quorums.can_recover(configuration, healthy):
            voters = " and of ".join(map(topology.names, configuration.voter_sets))
            needed = "a commit quorum" if quorums.elects(configuration, healthy) else "an election quorum"
            lack = f"are not {'a majority' if quorums is MAJORITIES else needed} of the voters {voters}"
            if not faulty:
                return f"even all servers {lack}"
            who = f"{listed_nodes(faulty, topology)} {'is' if len(faulty) == 1 else 'are'} faulty"
            return f"{who} until the end of the run, and the others {lack}"
    blocking = blocking_learners(events, first, healthy, duration_ns=duration_ns, quorums=quorums)
    if blocking:
        learner = listed_nodes(blocking, topology)
        return f"no leader can be elected: {learner} is a learner by its log, and refuses all votes"
    return RecoveryPhase(start_ns, duration_ns, frozenset(faulty))
