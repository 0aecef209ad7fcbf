"""Staleness by age, measured and as PBS predicts it for the same reads from the run's own round trips.

The age of a read is the time from the return of its key's last acknowledged put to the read's invoke. A store that
reports its replicas' round trips (`trace_trips`), on as many servers as it has replicas, gets both curves.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Sequence
from itertools import pairwise
from typing import NamedTuple

from splitbrain.actors.events.replicas import Configured
from splitbrain.actors.history import Operation
from splitbrain.experiments.metrics.replication import trips_by_link
from splitbrain.experiments.metrics.sample import Metric
from splitbrain.experiments.recording import Recording, of_kinds

EDGES_MS = (0, 10, 20, 40, 80, 160)  # of the ages; reads older than the last one are left out
MS = 1e6


def ages() -> list[str]:
    """The bins of ages, as labels name them."""
    return [f"{low}-{high}ms" for low, high in pairwise(EDGES_MS)]


class AgedRead(NamedTuple):
    """A read, how old the last acknowledged write was, and whether it was missed."""

    age_ns: int
    stale: bool


def aged_reads(history: Sequence[Operation]) -> list[AgedRead]:
    """Every get after an acknowledged put, unless a write that replaces the last such put began before its end."""
    by_key: dict[str, list[Operation]] = defaultdict(list)
    for operation in history:
        by_key[operation.key].append(operation)
    return [read for key in sorted(by_key) for read in _of_key(by_key[key])]


def _of_key(operations: list[Operation]) -> list[AgedRead]:
    puts = [one for one in operations if one.function == "put" and one.outcome == "ok"]
    gets = [one for one in operations if one.function == "get" and one.outcome == "ok"]
    covered: dict[object, int] = {}
    for write in operations:
        if write.function in ("put", "delete") and write.outcome != "fail" and isinstance(write.value, tuple):
            for value in write.value[1:]:
                covered[value] = min(write.invoke_ns, covered.get(value, write.invoke_ns))
    puts.sort(key=lambda one: one.return_ns or 0)
    returns = [one.return_ns or 0 for one in puts]
    found = []
    for get in gets:
        place = bisect_left(returns, get.invoke_ns) - 1
        if place < 0:
            continue
        assert isinstance(puts[place].value, tuple)
        value = puts[place].value[0]  # type: ignore[index]
        if covered.get(value, get.return_ns or 0) < (get.return_ns or 0):
            continue
        shown = get.result if isinstance(get.result, tuple) else ()
        found.append(AgedRead(get.invoke_ns - returns[place], value not in shown))
    return found


def staleness_by_age(recording: Recording) -> dict[str, float | None]:
    """Both curves, as labelled metrics; empty without recorded round trips. Several quorums get no prediction."""
    first = next(of_kinds(recording.events, Configured), None)
    configured = first.event if first is not None else None
    links = trips_by_link(recording.events)
    n = recording.topology.server_count
    if not isinstance(configured, Configured) or configured.n != n or len(links) < max(1, n * (n - 1)):
        return {}
    asked = sorted({one for known in recording.known_of.values() for one in known.quorums.values()})
    import numpy as np  # here: few runs need it, and each command that knows the metrics would wait for it

    from splitbrain.experiments.metrics import pbs

    delays_ns = {link: pbs.one_way_ns(links[link]) for link in sorted(links)}
    near = len(set(recording.topology.regions)) > 1  # then a client's coordinator is in its region: almost no trip
    client_ns = np.zeros(1) if near else np.concatenate(list(delays_ns.values()))
    used = asked[0] if asked else configured
    quorum = pbs.Quorum(n, used.r, used.w)
    ends_ns = pbs.staleness_ends_ns(delays_ns, quorum, client_ns=client_ns)
    reads = aged_reads(recording.history)
    figures: dict[str, float | None] = {}
    for age, (low, high) in zip(ages(), pairwise(EDGES_MS), strict=True):
        inside = [read for read in reads if low * MS <= read.age_ns < high * MS]
        label = f"[age={age}]"
        figures[f"stale_share{label}"] = sum(read.stale for read in inside) / len(inside) if inside else None
        ages_ns = np.array([read.age_ns for read in inside], dtype=np.float64)
        figures[f"pbs_stale_share{label}"] = pbs.stale_share(ends_ns, ages_ns) if inside and len(asked) < 2 else None
    return figures


def _overall(recording: Recording, name: str) -> float | None:
    """The figure of the first bin: reads that follow a write at once."""
    return staleness_by_age(recording).get(f"{name}[age={ages()[0]}]")


STALENESS = (
    Metric(
        "stale_share",
        "share",
        f"gets that miss their key's last acknowledged put, of those sent less than {EDGES_MS[1]} ms after its return; "
        "by age with a label",
        lambda sample: _overall(sample.recording, "stale_share"),
        "lower",
        0.01,
        "absolute",
        labels=("age",),
    ),
    Metric(
        "pbs_stale_share",
        "share",
        "what PBS predicts of the same gets, by Monte Carlo over the run's own round trips",
        lambda sample: _overall(sample.recording, "pbs_stale_share"),
        labels=("age",),
    ),
)
