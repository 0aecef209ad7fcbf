"""Names that earlier releases offered and the diagnosis no longer uses."""

from collections.abc import Iterable, Sequence

from splitbrain.actors.message import NodeId
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.tools.debug.diagnosis import splitter, words
from splitbrain.experiments.tools.debug.diagnosis.causes import (
    DEVICES,
    LONGER,
    MIN_SHARE,
    SHARED,
    Attribution,
    Cause,
    Finding,
)
from splitbrain.experiments.tools.debug.diagnosis.evidence import REPORTS
from splitbrain.experiments.tools.debug.diagnosis.inquiry import Ends, Growth, SpikeInquiry
from splitbrain.experiments.tools.debug.diagnosis.location import locate
from splitbrain.experiments.tools.debug.diagnosis.message_log import Change, MessageLog, find_standstills
from splitbrain.experiments.tools.debug.diagnosis.portions import CLIENTS, Breakdown, Notes, Standstills, WaitSite
from splitbrain.experiments.tools.debug.diagnosis.why import explain
from splitbrain.experiments.views.exporters.causes import Step
from splitbrain.experiments.views.exporters.paths import Traced

TOLD = REPORTS
NO_ANSWER = ("wait: timer retry", "wait: timer pause", "wait: timer deadline")
OF_PLACE: dict[str, Cause] = {
    **{what: cause for what, (_, cause) in DEVICES.items() if what != "queue"},
    **{what: cause for what, cause in SHARED.items() if cause != "unclear"},
    "standstill": "pause",
    "time": "slow-code",
}
VISIT = {
    "network": "A message from {service} to {detail}",
    "disk write": "A write to the disk of {service}",
    "disk read": "A read from the disk of {service}",
    "standstill": "A pause of {service}",
    "worker": "The wait for a worker of {service}",
    "connection": "The wait for a connection from {service} to {detail}",
    "cpu": "Running a query in {service}",
    "queue": "The wait for the processor of {service}",
    "handling": "Handling a message in {service}",
    "time": "A wait in {detail} of {service}",
}


class Inquiry(SpikeInquiry):
    """A `SpikeInquiry` with the query methods of earlier releases."""

    def chain(self) -> list[Growth]:
        """What slow operations waited for most, what its holders waited for most, and so on."""
        chain, attribution = [self.excess[0]], Attribution(self)
        while chain[-1].place.what in SHARED:
            held = attribution.held(chain[-1].place, frozenset(growth.place for growth in chain))
            if not held or held[0].more_ns < LONGER * sum(growth.calm_ns for growth in held):
                break
            chain.append(held[0])
        return chain

    def queue_behind(self, place: WaitSite) -> Growth | None:
        """The queue that forms because requests take longer at a site; None if that delays no other request."""
        queues = (
            growth for growth in self.excess if growth.place.what in SHARED and growth.place.service == place.service
        )
        return next((growth for growth in queues if growth.more_ns >= MIN_SHARE * self.excess_ns), None)

    def servers(self, place: WaitSite) -> tuple[str, ...]:
        """The servers of a service at which its additional time is spent; () if that is all of them."""
        topology = self.evidence.topology
        hit = next((growth.nodes for growth in self.excess if growth.place == place), ())
        return () if len(hit) >= len(topology.services.get(place.service, ())) else tuple(map(topology.name, hit))

    def end_of_slow_links(self) -> str:
        """The service that slow links have in common; "" if there is none."""
        at: dict[Ends, float] = {}
        for growth in self.excess:
            at |= growth.at if growth.place.what == "network" else {}
        return locate(self, Finding("network", None, at))[0] or ""

    def requests(self, service: str) -> tuple[float, float]:
        """Requests per second to a service: (in the spike, in the baseline). For CLIENTS, those that clients send."""
        arrivals = self.of_clients if service == CLIENTS else self.at(self.evidence.topology.services.get(service, ()))
        rise = self.rate(arrivals, self.spike.end_ns)
        return rise.now, rise.before

    def on_the_way(self) -> set[str]:
        """The services that slow operations passed through."""
        return {service for operation in self.slow for portion in operation.portions for service in portion.within}

    def changes(self) -> list[Change]:
        """The stops of servers on the path of slow operations, at times when the spike may have begun."""
        on_path, service_of = self.on_the_way(), self.evidence.topology.service_of
        return [
            change
            for change in self.evidence.changes
            if service_of(change.node) in on_path and self.may_begin_at(change.time_ns)
        ]


class Splitter:
    """Splits the time of operations by their spans alone, without following requests that got no answer."""

    def __init__(self, topology: Topology, notes: Notes, standstills: Standstills) -> None:
        log = MessageLog(topology, (), ())
        self._splitter = splitter.Splitter(topology, log, notes=notes, standstills=standstills, changes=(), calls={})

    def split(self, traced: Traced) -> Breakdown:
        """The breakdown of an operation's time."""
        return Breakdown(traced.operation, traced.span.start_ns, traced.span.end_ns, self._splitter.split(traced.span))


def standstills(steps: Iterable[Step]) -> dict[NodeId, list[tuple[int, int]]]:
    return find_standstills((step, step.message) for step in steps)


def cause_of(inquiry: SpikeInquiry) -> tuple[Cause, str, str]:
    """The cause of the spike in an inquiry's evidence, the service where it is, and a sentence on it."""
    diagnosis = explain(inquiry.evidence)
    return diagnosis.cause, diagnosis.service or "", " ".join(diagnosis.evidence[1:2])


def rate(per_s: float) -> str:
    """A rate in words."""
    return f"{per_s:,.0f} times a second"


def in_place(inquiry: SpikeInquiry, servers: Sequence[str]) -> str:
    """A sentence on when p99 is higher, and where the extra time is spent."""
    only = f", only at {' and '.join(servers)}" if servers else ""
    return f"{words.on_spike(inquiry).removesuffix('.')}{only}."


def on_change(inquiry: SpikeInquiry, changes: Sequence[Change]) -> str:
    """Sentences on the servers that restarted: when, and with which version or settings."""
    return " ".join(words.on_stop(inquiry.evidence.topology, change) for change in changes)
