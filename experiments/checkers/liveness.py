"""Liveness after the faults: a healthy core serves again within a bound, and its leader stays.

During faults no protocol promises progress, so only the time after them can test liveness. So a run must end
with a calm: no new faults, and those that last hit only a minority of the servers. The others are the core.
Source: the liveness mode of TigerBeetle's simulator; here judged from the record alone.
"""

from collections import defaultdict, deque
from collections.abc import Iterable, Iterator, Sequence
from heapq import heappop, heappush
from typing import NamedTuple

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.errors import is_answered
from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.actors.state.configuration import Configuration
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.faults.flapping import Flapping
from splitbrain.chaos.faults.loss import Loss
from splitbrain.chaos.link_fault import LinkFault
from splitbrain.cluster.journal import NodeStopped
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.checkers.checker import Checker
from splitbrain.experiments.checkers.raft_quorums import blocking_learners, in_force, without_a_vote
from splitbrain.experiments.checkers.verdict import Verdict
from splitbrain.experiments.recording import FaultRecord, Observed, of_kinds
from splitbrain.experiments.recording.in_groups import may_have_groups
from splitbrain.experiments.recording.leadership import beliefs

WITHIN_NS = 10_000_000_000
PAUSES = 2  # a pause between operations counts as waiting if it is no longer than the bound divided by this
NOTICED = 3  # the bound divided by this is the time to notice a silent server; the rest is for election and answers
UNSTEADY = (Loss, Flapping)  # some messages of a server still arrive under these
LET_GO_AT = 1_000  # operations held before the ended ones are dropped


class Calm(NamedTuple):
    """The end of a run in which nothing new breaks."""

    start_ns: int
    end_ns: int  # the workload's
    ailing: frozenset[NodeId]  # servers outside the core


def calm_of(
    faults: Sequence[FaultRecord],
    *,
    duration_ns: int,
    topology: Topology,
    within_ns: int = WITHIN_NS,
    events: Iterable[Observed] = (),
    deciders: Sequence[NodeId] | None = None,
) -> Calm | str:
    """The calm at a run's end, or why there is none. The healthy servers must be a core of each configuration.

    A fault that only the run's end healed lasts through the calm. An operator's command is over at once. A server whose
    log is corrupt does not vote until a leader has brought it up to date, so it is outside the core until then.

    Args:
        within_ns: the bound that is judged; a leader may take a part of it to notice that a server fell silent.
        events: the run's; membership changes and corrupted logs are read from them.
        deciders: the servers that vote before any such change; None: all.
    """
    start_ns, faulty, began_ns = 0, set[NodeId](), duration_ns
    for fault in faults:
        kind = FAULTS.get(fault.fault)
        lasts = kind is None or not kind.is_momentary
        if lasts and (fault.healed_ns is None or fault.healed_ns >= duration_ns):
            faulty.update(fault.nodes)
            start_ns = max(start_ns, fault.injected_ns)
            if kind is None or not issubclass(kind, LinkFault):  # else it still answers sometimes
                began_ns = min(began_ns, fault.injected_ns)
        else:
            start_ns = max(start_ns, fault.healed_ns if lasts and fault.healed_ns is not None else fault.injected_ns)
    faulty |= without_a_vote(events, start_ns, duration_ns)
    faulty &= set(topology.servers)
    healthy = [node for node in topology.servers if node not in faulty]
    first = Configuration(tuple(topology.servers if deciders is None else deciders))
    noticed_ns = began_ns + within_ns // NOTICED
    for configuration in in_force(
        events, first, calm_ns=start_ns, duration_ns=duration_ns, noticed_ns=noticed_ns, ailing=faulty
    ):
        if configuration.election(healthy) != "won":
            halves = [half for half in (configuration.voters, configuration.outgoing) if half]
            voters = " and of ".join(map(topology.names, halves))
            who = f"{topology.names(faulty)} {'is' if len(faulty) == 1 else 'are'} faulty"
            return f"{who} until the end of the run, and the others are not a majority of the voters {voters}"
    blocking = blocking_learners(events, first, healthy, duration_ns=duration_ns)
    if blocking:
        return f"no leader can be elected: {topology.names(blocking)} is a learner by its log, and refuses all votes"
    return Calm(start_ns, duration_ns, frozenset(faulty))


def liveness(
    history: Sequence[Operation],
    faults: Sequence[FaultRecord],
    *,
    duration_ns: int,
    topology: Topology,
    within_ns: int = WITHIN_NS,
    events: Iterable[Observed] = (),
    deciders: Sequence[NodeId] | None = None,
    in_groups: bool = False,
) -> Verdict:
    """Once all faults are over, at least one waiting client gets an answer within every `within_ns`.

    Args:
        in_groups: whether each key has a few servers of its own. Then each key is judged separately, and only if no
            server is faulty: one server may be half of those that hold a key.

    Returns: invalid with the longest wait; unknown if the calm is shorter than that, or no client sent an operation.
    """
    calm = calm_of(
        faults, duration_ns=duration_ns, topology=topology, within_ns=within_ns, events=events, deciders=deciders
    )
    if isinstance(calm, str):
        return Verdict(valid="unknown", checked=0, reason=calm)
    if calm.end_ns - calm.start_ns < within_ns:
        lasted = f"the period without faults lasted {(calm.end_ns - calm.start_ns) / 1e9:.2f} s"
        return Verdict(valid="unknown", checked=0, reason=f"{lasted}, less than {within_ns / 1e9:g} s")
    if in_groups and calm.ailing:
        reason = f"a group may have lost its majority: faults lasted to the end on {topology.names(calm.ailing)}"
        return Verdict(valid="unknown", checked=0, reason=reason)
    waits: dict[str, Waits] = defaultdict(lambda: Waits(calm, within_ns // PAUSES))
    for one in history:
        waits[one.key if in_groups else ""].take(one)
    ended = [those.end() for those in waits.values()]
    answers = sum(count for count, _ in ended)
    longest_ns, since_ns, asked = max((longest for _, longest in ended), default=(0, calm.start_ns, 0))
    stuck = longest_ns >= within_ns
    if stuck and (limping := limping_leader(events, faults, calm, since_ns)) is not None:
        reason = f"{topology.name(limping)} loses many of its messages, but enough arrive for it to stay the leader"
        return Verdict(valid="unknown", checked=answers, reason=reason)
    evidence = {"calm_ms": (calm.end_ns - calm.start_ns) / 1e6, "longest_ms": longest_ns / 1e6, "answers": answers}
    return Verdict(
        valid=False if stuck else True if answers else "unknown",
        checked=answers,
        method="the longest wait for an answer in the calm",
        reason=_stuck(since_ns, longest_ns, asked, calm, topology) if stuck else "" if answers else "no requests",
        evidence=evidence,
    )


def limping_leader(
    events: Iterable[Observed], faults: Iterable[FaultRecord], calm: Calm, since_ns: int
) -> NodeId | None:
    """The server that leads from then on though many of its messages are lost: enough arrive to prevent an election.

    Its progress depends on chance and on the number of its messages; no protocol promises a bound for that.
    """
    unsteady = {
        node
        for fault in faults
        if issubclass(FAULTS.get(fault.fault, LinkFault), UNSTEADY) and fault.injected_ns <= since_ns
        if fault.healed_ns is None or fault.healed_ns >= calm.end_ns
        for node in fault.nodes
    }
    if not unsteady:
        return None
    role_events = [one for one in of_kinds(events, RoleChanged, NodeStopped) if one.time_ns < calm.end_ns]
    latest = max(beliefs(role_events, calm.end_ns), key=lambda belief: belief.term, default=None)
    return latest.node if latest is not None and latest.start_ns <= since_ns and latest.node in unsteady else None


class Waits:
    """The longest wait for an answer in a calm, from operations in order of invocation; it holds those that are open.

    A wait lasts from an answer, or from the first invocation of those that are open if that came later, to the next.
    """

    def __init__(self, calm: Calm, pause_ns: int) -> None:
        self._calm = calm
        self._pause_ns = pause_ns  # a longer pause between operations ends a wait
        self._since_ns = calm.start_ns  # the last answer
        self._ends: list[int] = []  # of answers to come, a heap
        self._open: deque[Operation] = deque()  # open ones, and ended ones behind them in the queue
        self._let_go_at = LET_GO_AT
        self._answers = 0
        self._longest: tuple[int, int, int] | None = None  # how long, since when, how many were open

    def take(self, operation: Operation) -> None:
        """Add one operation: all answers up to its invocation are known."""
        while self._ends and self._ends[0] <= operation.invoke_ns:
            self._answer()
        if operation.ended_ns is None or operation.ended_ns > self._since_ns:
            self._open.append(operation)
        if len(self._open) > self._let_go_at:
            self._open = deque(one for one in self._open if one.ended_ns is None or one.ended_ns > self._since_ns)
            self._let_go_at = max(LET_GO_AT, 2 * len(self._open))
        end_ns, calm = operation.return_ns, self._calm
        if end_ns is not None and calm.start_ns <= end_ns < calm.end_ns and is_answered(operation):
            heappush(self._ends, end_ns)

    def end(self) -> tuple[int, tuple[int, int, int]]:
        """Returns: how many answers there were, and the longest wait: how long, since when, how many were open."""
        while self._ends:
            self._answer()
        self._wait_until(self._calm.end_ns)
        return self._answers, self._longest or (0, self._calm.start_ns, 0)

    def _answer(self) -> None:
        end_ns = heappop(self._ends)
        self._answers += 1
        self._wait_until(end_ns)
        self._since_ns = end_ns

    def _wait_until(self, end_ns: int) -> None:
        start_ns, waiting = self._since_ns, self._open
        while waiting and waiting[0].ended_ns is not None and waiting[0].ended_ns <= start_ns:
            waiting.popleft()
        if not waiting or waiting[0].invoke_ns >= end_ns:
            return
        if self._longest is not None and end_ns - max(start_ns, waiting[0].invoke_ns) < self._longest[0]:
            return
        for since_ns, until_ns, asked in self._asking(start_ns, end_ns):
            self._longest = max(self._longest or (0, 0, 0), (until_ns - since_ns, since_ns, asked))

    def _asking(self, start_ns: int, end_ns: int) -> Iterator[tuple[int, int, int]]:
        """The times without an answer in which operations were open, except for short pauses, and how many were."""
        since_ns = until_ns = asked = 0
        for one in self._open:
            if one.invoke_ns >= end_ns:
                break
            if one.ended_ns is not None and one.ended_ns <= start_ns:
                continue
            if asked and one.invoke_ns > until_ns + self._pause_ns:
                yield since_ns, until_ns, asked
                asked = 0
            if not asked:
                since_ns = until_ns = max(start_ns, one.invoke_ns)
            until_ns = max(until_ns, end_ns if one.ended_ns is None else min(end_ns, one.ended_ns))
            asked += 1
        yield since_ns, until_ns, asked


def _stuck(since_ns: int, longest_ns: int, asked: int, calm: Calm, topology: Topology) -> str:
    healthy = [node for node in topology.servers if node not in calm.ailing]
    return (
        f"no operation was answered for {longest_ns / 1e6:.1f} ms, starting at {since_ns / 1e6:.1f} ms, though "
        f"{topology.names(healthy)} {'was' if len(healthy) == 1 else 'were'} healthy since "
        f"{calm.start_ns / 1e6:.1f} ms and {asked} operations were pending"
    )


def stable_leader(
    events: Iterable[Observed],
    faults: Sequence[FaultRecord],
    *,
    duration_ns: int,
    topology: Topology,
    within_ns: int = WITHIN_NS,
    deciders: Sequence[NodeId] | None = None,
) -> Verdict:
    """Once all faults are over for `within_ns`, the leader stays: no server from outside can replace it.

    This holds of a Raft with pre-votes and CheckQuorum; the plain algorithm lets a server that comes back unseat its
    leader once, and one that receives no messages again and again (Ongaro's thesis, 2014, §9.6).

    Returns: invalid with the terms and the nodes; unknown if the calm is shorter than that, or nobody leads in it.
    """
    calm = calm_of(
        faults, duration_ns=duration_ns, topology=topology, within_ns=within_ns, events=events, deciders=deciders
    )
    if isinstance(calm, str):
        return Verdict(valid="unknown", checked=0, reason=calm)
    settled_ns = calm.start_ns + within_ns
    role_events = [one for one in of_kinds(events, RoleChanged, NodeStopped) if one.time_ns < calm.end_ns]
    held = [belief for belief in beliefs(role_events, calm.end_ns) if belief.end_ns > settled_ns]
    elected = {belief.term: belief.node for belief in held if belief.start_ns >= settled_ns}
    replaced = [
        (belief, term)
        for belief in held
        if belief.node not in calm.ailing
        and belief.end_ns < calm.end_ns
        and _seats(role_events, belief.node, belief.end_ns)
        for term in sorted(elected)
        if term > belief.term
    ]
    reason = ""
    if replaced:
        belief, term = replaced[0]
        reason = (
            f"{topology.name(belief.node)} led in term {belief.term}, healthy since {calm.start_ns / 1e6:.1f} ms, "
            f"and was replaced by {topology.name(elected[term])} in term {term} at {belief.end_ns / 1e6:.1f} ms"
        )
    waited = "" if held else "the period without faults had no leader, or was too short"
    return Verdict(
        valid=False if replaced else True if held else "unknown",
        checked=len(held),
        method="elections in the calm",
        reason=reason or waited,
        evidence={"replaced": len({belief.term for belief, _ in replaced}), "elections": len(elected)},
    )


def _seats(events: list[Observed], node: NodeId, at_ns: int) -> bool:
    """Whether a leader's end was a change of its role, not a crash."""
    return any(one.node == node and one.time_ns == at_ns and isinstance(one.event, RoleChanged) for one in events)


LIVENESS = Checker(
    "liveness",
    liveness,
    lambda run: liveness(
        run.history,
        run.faults,
        duration_ns=run.asked_until_ns,
        topology=run.topology,
        within_ns=run.within_ns["liveness"],
        events=run.events,
        deciders=run.deciders,
        in_groups=may_have_groups(run),
    ),
    within_ns=WITHIN_NS,
    properties=("liveness", "availability"),
    bytes_an_operation=0,
)

STABLE_LEADER = Checker(
    "stable-leader",
    stable_leader,
    lambda run: (
        Verdict(valid="unknown", checked=0, reason="the servers balance the leadership of their groups themselves")
        if may_have_groups(run)
        else stable_leader(
            run.events,
            run.faults,
            duration_ns=run.asked_until_ns,
            topology=run.topology,
            within_ns=run.within_ns["stable-leader"],
            deciders=run.deciders,
        )
    ),
    events=(RoleChanged,),
    within_ns=WITHIN_NS,
    properties=("availability",),
    bytes_an_operation=0,
)
