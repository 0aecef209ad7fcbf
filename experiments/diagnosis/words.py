"""The findings of a diagnosis as sentences."""

from collections.abc import Sequence

from splitbrain.experiments.diagnosis.causes import Growth, Inquiry
from splitbrain.experiments.diagnosis.evidence import Change
from splitbrain.experiments.diagnosis.portions import Place

SPENT = {
    "network": "on the network from {service} to {detail}",
    "disk write": "on writes to the disk of {service}",
    "disk read": "on reads from the disk of {service}",
    "standstill": "while {service} was paused",
    "worker": "waiting for a worker of {service}",
    "connection": "waiting for a connection from {service} to {detail}",
    "lock": "waiting for a lock in {service}",
    "cpu": "on queries that share the processor of {service}",
    "queue": "in the queue for the processor of {service}",
    "handling": "on the processor of {service}",
    "time": "in {detail} of {service}",
    "no answer": "waiting for an answer that did not come",
    "free client": "waiting for a free client",
}
"""What was waited for -> how time was spent there."""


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
"""What was waited for -> the name of one such wait."""


def ms(time_ns: float) -> float:
    """A time in ms, rounded for display."""
    return round(time_ns / 1e6, 1 if time_ns < 1e8 else 0)


def spread(time_ns: float) -> str:
    """A time in ms, rounded and with its unit."""
    return f"{ms(time_ns):,g} ms"


def rate(per_s: float) -> str:
    """A rate in words."""
    return f"{per_s:,.0f} times a second"


def spent_on(place: Place) -> str:
    """How time was spent in a place."""
    words = SPENT.get(place.what, "waiting for {what} in {service}")
    return words.format(what=place.what, service=place.service, detail=place.detail)


def in_place(inquiry: Inquiry, servers: Sequence[str]) -> str:
    """A sentence on when p99 is higher, and where the extra time is spent."""
    spike, top = inquiry.spike, inquiry.excess[0]
    only = f", only at {' and '.join(servers)}" if servers else ""
    return (
        f"From {spike.begin_ns / 1e9:.1f} s to {spike.end_ns / 1e9:.1f} s p99 is {spread(spike.p99_ns)} instead of "
        f"{spread(spike.calm_p99_ns)}: slow operations take {spread(inquiry.excess_ns)} longer, and spend "
        f"{spread(top.more_ns)} of that {spent_on(top.place)}{only}."
    )


def changed(growth: Growth) -> str:
    """A sentence on the change in a place: the time that each visit takes, or the number of visits."""
    (now_ns, before_ns), visits, before = growth.visit_ns, growth.spike_visits, growth.calm_visits
    place = growth.place
    what = VISIT.get(place.what, "A wait for {what} in {service}").format(
        what=place.what, service=place.service, detail=place.detail
    )
    if before and now_ns / max(1, before_ns) < visits / before:
        return f"{what} occurs {visits:.2g} times per operation instead of {before:.2g} times."
    normally = f" instead of {spread(before_ns)}" if before else ", and normally does not occur"
    return f"{what} takes {spread(now_ns)}{normally}."


def on_change(inquiry: Inquiry, changes: Sequence[Change]) -> str:
    """A sentence on the servers that restarted: when, and with which version or settings."""
    name = inquiry.evidence.topology.name
    nodes = ", ".join(dict.fromkeys(name(one.node) for one in changes))
    first = min(one.time_ns for one in changes) / 1e9
    deployed = next((one.deployed for one in changes if one.deployed is not None), None)
    if deployed is None:
        return f"{nodes} restarted, beginning at {first:.1f} s."
    settings = ", ".join(f"{setting}: {value}" for setting, value in deployed.settings)
    as_what = f"as version {deployed.version}" if deployed.version else f"with {settings}"
    return f"{nodes} restarted {as_what}, beginning at {first:.1f} s."
