"""The findings of a diagnosis as sentences."""

from collections.abc import Sequence

from splitbrain.experiments.diagnosis.causes import Growth, Inquiry
from splitbrain.experiments.diagnosis.evidence import Change
from splitbrain.experiments.diagnosis.portions import Place

SPENT = {
    "network": "on the way from {service} to {detail}",
    "disk write": "on writes to the disk of {service}",
    "disk read": "on reads from the disk of {service}",
    "standstill": "while {service} stood still",
    "worker": "on waiting for a worker of {service}",
    "connection": "on waiting for a connection from {service} to {detail}",
    "lock": "on waiting for a lock in {service}",
    "cpu": "on queries that share the processor of {service}",
    "queue": "in the queue for the processor of {service}",
    "handling": "on the processor of {service}",
    "time": "in {detail} of {service}",
    "no answer": "on waiting for an answer that did not come",
    "free client": "on waiting for a free client",
}
"""What was waited for -> how time was spent there."""


VISIT = {
    "network": "A message from {service} to {detail}",
    "disk write": "A write to the disk of {service}",
    "disk read": "A read from the disk of {service}",
    "standstill": "A standstill of {service}",
    "worker": "The wait for a worker of {service}",
    "connection": "The wait for a connection from {service} to {detail}",
    "cpu": "The work on a query of {service}",
    "queue": "The wait for the processor of {service}",
    "handling": "The work on a message of {service}",
    "time": "A pause in {detail} of {service}",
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
    words = SPENT.get(place.what, "on waiting for {what} in {service}")
    return words.format(what=place.what, service=place.service, detail=place.detail)


def in_place(inquiry: Inquiry, servers: Sequence[str]) -> str:
    """Since when p99 is higher, and where that time goes."""
    spike, top = inquiry.spike, inquiry.excess[0]
    only = f", at {' and '.join(servers)} alone" if servers else ""
    return (
        f"From {spike.begin_ns / 1e9:.1f} s to {spike.end_ns / 1e9:.1f} s p99 is {spread(spike.p99_ns)}, else "
        f"{spread(spike.calm_p99_ns)}; of the {spread(inquiry.excess_ns)} that slow operations take longer, "
        f"{spread(top.more_ns)} go by {spent_on(top.place)}{only}."
    )


def changed(growth: Growth) -> str:
    """What is different in a place: how long each visit takes, or how many there are."""
    (now_ns, before_ns), visits, before = growth.visit_ns, growth.spike_visits, growth.calm_visits
    place = growth.place
    what = VISIT.get(place.what, "A wait for {what} in {service}").format(
        what=place.what, service=place.service, detail=place.detail
    )
    if before and now_ns / max(1, before_ns) < visits / before:
        return f"{what} comes {visits:.2g} times an operation, else {before:.2g} times."
    return f"{what} takes {spread(now_ns)}, {f'else {spread(before_ns)}' if before else 'and does not occur else'}."


def on_change(inquiry: Inquiry, changes: Sequence[Change]) -> str:
    """Which servers restarted, when, and with which version or settings."""
    name = inquiry.evidence.topology.name
    nodes = ", ".join(dict.fromkeys(name(one.node) for one in changes))
    first = min(one.time_ns for one in changes) / 1e9
    deployed = next((one.deployed for one in changes if one.deployed is not None), None)
    if deployed is None:
        return f"{nodes} had started again, from {first:.1f} s on."
    settings = ", ".join(f"{setting}: {value}" for setting, value in deployed.settings)
    as_what = f"as version {deployed.version}" if deployed.version else f"with {settings}"
    return f"{nodes} had started again {as_what}, from {first:.1f} s on."
