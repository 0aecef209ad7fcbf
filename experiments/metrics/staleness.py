"""Staleness by age, measured and as PBS predicts it for the same reads from the run's own round trips.

The age of a read is the time from the return of its key's last acknowledged put to the read's invoke. A store that
reports its replicas' round trips (`trace_trips`) gets the measured curve, and the predicted one if each of its
servers is a replica of every key.
"""

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Callable, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from splitbrain.actors.events.replicas import Configured, Trips
from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.metrics.replication import trips_by_link, with_siblings
from splitbrain.experiments.metrics.sample import Metric, NoValue, Outcome
from splitbrain.experiments.recording import Recording, of_kinds
from splitbrain.experiments.recording.services import asked_by

EDGES_MS = (0, 10, 20, 40, 80, 160)  # of the ages; reads older than the last one are left out
MS = 1e6


def ages() -> list[str]:
    """The bins of ages, as labels name them."""
    return [f"{low}-{high}ms" for low, high in pairwise(EDGES_MS)]


class AgedRead(NamedTuple):
    """A read, how old the last acknowledged write was, and whether it was missed."""

    age_ns: int
    stale: bool


def aged_reads(history: Sequence[Operation], *, since_ns: int = 0) -> list[AgedRead]:
    """Every get after an acknowledged put, unless a write that replaces the last such put began before its end."""
    by_key: dict[str, list[Operation]] = defaultdict(list)
    for operation in history:
        if operation.function != "get" or operation.intended_ns >= since_ns:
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
    return {name: None if isinstance(found, NoValue) else found for name, found in curves(recording).items()}


def curves(run: Recording) -> dict[str, Outcome]:
    """Like `staleness_by_age`, with the reasons for missing values."""
    links = trips_by_link(run.events)
    stores = sorted({run.topology.service_of(coordinator) for coordinator, _ in links})
    names = [f"{name}[age={age}]" for age in ages() for name in ("stale_share", "pbs_stale_share")]
    if len(stores) != 1:
        return dict.fromkeys(
            names if stores else (), NoValue("several stores trace round trips; use the label service")
        )
    clients = [node for node in run.topology.clients if run.topology.service_of(node) == stores[0]]
    reads = aged_reads(asked_by(with_siblings(run), clients), since_ns=run.warm_up_ns)
    predict = _prediction(run, stores[0], links)
    found: list[Outcome] = []
    for low, high in pairwise(EDGES_MS):
        inside = [read for read in reads if low * MS <= read.age_ns < high * MS]
        found.append(sum(read.stale for read in inside) / len(inside) if inside else None)
        found.append(predict([read.age_ns for read in inside]) if inside else None)
    return dict(zip(names, found, strict=True))


def _prediction(
    run: Recording, store: str, links: Mapping[tuple[NodeId, NodeId], list[int]]
) -> Callable[[list[int]], Outcome]:
    """The function from ages in ns to the share of stale reads that PBS predicts, or to the reason why it does not."""
    servers, known = run.topology.services[store], run.known_of.get(store)
    n, asked = len(servers), sorted(set(known.quorums.values())) if known else []
    configured = next((one.event for one in of_kinds(run.events, Configured) if one.node in servers), None)
    if not isinstance(configured, Configured) or configured.n != n:
        return lambda _: NoValue("PBS needs every server to be a replica of every key")
    if len(asked) > 1:
        return lambda _: NoValue("PBS needs all workloads to use the same quorums")
    if len(links) < n * (n - 1):
        return lambda _: NoValue("PBS needs round trips of all links, but some server coordinated no operation")
    import numpy as np  # here: few runs need it, and each command that knows the metrics would wait for it

    from splitbrain.experiments.metrics import pbs

    delays_ns = {(a - servers[0], b - servers[0]): pbs.one_way_ns(links[a, b]) for a, b in sorted(links)}
    near = len({run.topology.regions[node] for node in servers}) > 1  # then a coordinator is in its client's region
    client_ns = np.zeros(1) if near else np.concatenate(list(delays_ns.values()))
    used = asked[0] if asked else configured
    counts = Counter((one.event.write, one.node) for one in of_kinds(run.events, Trips) if isinstance(one.event, Trips))
    shares = [[counts[write, node] for node in servers] for write in (True, False)]
    ends_ns = pbs.staleness_ends_ns(delays_ns, pbs.Quorum(n, used.r, used.w), client_ns=client_ns, coordinated=shares)
    return lambda ages_ns: pbs.stale_share(ends_ns, np.array(ages_ns, dtype=np.float64))


def _overall(recording: Recording, name: str) -> float | None:
    """The value of the first bin: reads that follow a write at once."""
    found = curves(recording).get(f"{name}[age={ages()[0]}]")
    if isinstance(found, NoValue):
        raise found
    return found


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
