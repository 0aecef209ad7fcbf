"""The findings of a diagnosis as sentences."""

from collections.abc import Sequence

from splitbrain.actors.message import NodeId
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.tools.debug.diagnosis.evidence import Device
from splitbrain.experiments.tools.debug.diagnosis.inquiry import Growth, Rise, SpikeInquiry
from splitbrain.experiments.tools.debug.diagnosis.message_log import NEVER, Change
from splitbrain.experiments.tools.debug.diagnosis.portions import Breakdown, WaitSite
from splitbrain.experiments.views.exporters.causes import Message

SPENT = {
    "network": "on the network{between}",
    "disk write": "on writes to the disk of {service}",
    "disk read": "on reads from the disk of {service}",
    "standstill": "waiting for a server of {service} that is paused",
    "down": "waiting because a server of {service} went down",
    "lost": "waiting because messages{between} are lost",
    "no leader": "waiting for {service} to have a leader",
    "worker": "waiting for a worker of {service}",
    "connection": "waiting for a connection from {service} to {detail}",
    "lock": "waiting for a lock in {service}",
    "cpu": "on queries that share the processor of {service}",
    "queue": "in the queue for the processor of {service}",
    "handling": "on the processor of {service}",
    "time": "in {detail} of {service}",
    "backoff": "sleeping in {service} after a failed call",
    "no answer": "waiting in {service}, for something that the traces don't show",
    "free client": "waiting for a free client",
}
"""What was waited for -> the phrase that describes time spent there."""
USE = {
    "network": "a message from {node} to {target}",
    "disk write": "a sync of the disk of {node}",
    "handling": "handling a message in {node}",
}
"""Kind of device -> the phrase for one use of it."""
SLOW_START = "The first operations of the run are slow too, and are left out; see --from and --until."


def ms(time_ns: float) -> float:
    """A time in ms, rounded for display."""
    return round(time_ns / 1e6, 1 if time_ns < 1e8 else 0)


def spread(time_ns: float) -> str:
    """A time in ms, rounded and with its unit."""
    return f"{ms(time_ns) if time_ns >= 1e6 else round(time_ns / 1e6, 2):,g} ms"


def period(begin_ns: int, end_ns: int) -> str:
    """A period of the run, as a phrase."""
    return f"from {_at(begin_ns)} to {_at(end_ns)}"


def _at(time_ns: int) -> str:
    return f"{time_ns / 1e9:.2f} s"


def _sentence(text: str) -> str:
    return f"{text[0].upper()}{text[1:]}."


def spent_on(place: WaitSite) -> str:
    """The phrase for time spent at a wait site, such as "waiting for a lock in db"."""
    what, service, detail = place
    between = f" between the servers of {service}" if service == detail else f" from {service} to {detail}"
    words = SPENT.get(what, "waiting for {what} in {service}")
    return words.format(what=what, service=service, detail=detail, between=between)


def for_resource(place: WaitSite) -> str:
    """The phrase for the object of a wait, such as "for a lock in db"."""
    return spent_on(place).removeprefix("waiting ")


def on_spike(inquiry: SpikeInquiry) -> str:
    """A sentence on when p99 is higher, and where most of the extra time is spent."""
    spike, top = inquiry.spike, inquiry.excess[0]
    return _sentence(
        f"{period(spike.begin_ns, spike.end_ns)} p99 is {spread(spike.p99_ns)} instead of {spread(spike.calm_p99_ns)}: "
        f"on average slow operations take {spread(inquiry.excess_ns)} longer, and spend {spread(top.more_ns)} more "
        f"{spent_on(top.place)}"
    )


def on_unanswered(operations: Sequence[Breakdown]) -> list[str]:
    """A sentence on the operations that got no answer, if there are any."""
    count = sum(not operation.answered for operation in operations)
    total = f"{count:,} of the {len(operations):,} operations of that time"
    return [f"{total} got no definite response; they count with the time that they waited."] if count else []


def on_others(inquiry: SpikeInquiry) -> list[str]:
    """A sentence on the other periods of slow operations, if there are any."""
    others = inquiry.spike.others
    first = ", ".join(period(*other) for other in others[:3]) + (" and later" if len(others) > 3 else "")
    return [f"Slow operations also cluster {first}, which is left out; see --from and --until."] if others else []


def changed(growth: Growth) -> str:
    """A sentence on the change at a wait site: the number of waits there, and the time that each takes."""
    now = f"{growth.spike_visits:.2f} times for {spread(growth.visit_ns[0])}"
    before = "never"
    if growth.calm_visits:
        before = f"{growth.calm_visits:.2f} times for {spread(growth.visit_ns[1])}"
    return f"On average {growth.of} spends time {spent_on(growth.place)} {now}; at other times {before}."


def on_slowdown(inquiry: SpikeInquiry, device: Device, rise: Rise) -> str:
    """A sentence on a slower link, disk or processor."""
    (what, node, target), name = device, inquiry.evidence.topology.name
    use = USE[what].format(node=name(node), target=name(target))
    when = period(inquiry.spike.begin_ns, rise.until_ns)
    return _sentence(f"{when} {use} takes {spread(rise.now)} on average instead of {spread(rise.before)}")


def on_rate(inquiry: SpikeInquiry, who: str, rise: Rise) -> str:
    """A sentence on more requests; `who` is its subject and verb."""
    when = period(inquiry.spike.begin_ns, rise.until_ns)
    return _sentence(f"{when} {who} {rise.now:,.0f} requests a second instead of {rise.before:,.0f}")


def on_key(inquiry: SpikeInquiry, servers: str, key: str, share: Rise) -> str:
    """A sentence on a hot key."""
    when = period(inquiry.spike.begin_ns, share.until_ns)
    return _sentence(
        f"{when} {share.now:.0%} of the requests to {servers} are for {key}, instead of {share.before:.0%}"
    )


def on_standstill(inquiry: SpikeInquiry, node: NodeId) -> str:
    """A sentence on the longest stall of a node in a spike."""
    stalls = inquiry.evidence.standstills[node]
    during = [stall for stall in stalls if stall[1] >= inquiry.spike.begin_ns and stall[0] <= inquiry.last_ns]
    longest = max(during or stalls, key=lambda stall: stall[1] - stall[0])
    often = f", the longest of {len(during)} such times" if len(during) > 1 else ""
    return f"{inquiry.evidence.topology.name(node)} handled nothing {period(*longest)} though messages waited{often}."


def on_loss(topology: Topology, sent: Sequence[Message]) -> str:
    """A sentence on the messages of one link."""
    lost, first = sum(message.due_ns is None for message in sent), sent[0]
    link = f"the link from {topology.name(first.source)} to {topology.name(first.target)}"
    return _sentence(f"{period(first.left_ns, sent[-1].left_ns)} {link} lost {lost:,} of {len(sent):,} messages")


def on_stop(topology: Topology, change: Change) -> str:
    """A sentence on a server that stopped: for how long, and with which version or settings it came back."""
    name, deployed = topology.name(change.node), change.deployed
    if change.started_ns == NEVER:
        return f"{name} was down from {_at(change.time_ns)} on."
    down = f"{name} was down {period(change.time_ns, change.started_ns)}"
    if deployed is None:
        return f"{down}."
    new = [f"version {deployed.version}"] * bool(deployed.version) + [f"{key}: {to}" for key, to in deployed.settings]
    return f"{down}, and restarted with {', '.join(new) or 'its first version and settings'}."
