"""Staleness by age: as measured, and as probabilistically bounded staleness (PBS) predicts it from round trips.

The age of a read is the time from the return of its key's last acknowledged put to the read's invoke. Registers and
sets get the measured curve. Siblings get it if their store reports its replicas' round trips (`trace_trips`), and the
predicted one if each of its servers is a replica of every key.
"""

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Callable, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from splitbrain.actors.events.replicas import Configured, Trips
from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.checkers.checker import SIBLINGS
from splitbrain.experiments.measure.metrics.missed_writes import MODELS
from splitbrain.experiments.measure.metrics.replication import trips_by_link, with_siblings
from splitbrain.experiments.measure.metrics.sample import Metric, NoValue, Outcome
from splitbrain.experiments.measure.metrics.stale_reads import EDGES_MS, stale_reads
from splitbrain.experiments.measure.recording import Observed, Recording, of_kinds
from splitbrain.experiments.measure.recording.services import sent_by

MS = 1e6


def ages() -> list[str]:
    """The names of the age bins, as they appear in labels."""
    return [f"{low}-{high}ms" for low, high in pairwise(EDGES_MS)]


class AgedRead(NamedTuple):
    """A read: the age of the last acknowledged write, and whether the read missed it."""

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
    puts = [operation for operation in operations if operation.function == "put" and operation.outcome == "ok"]
    gets = [operation for operation in operations if operation.function == "get" and operation.outcome == "ok"]
    covered: dict[object, int] = {}
    for write in operations:
        if write.function in ("put", "delete") and write.outcome != "fail" and isinstance(write.value, tuple):
            for value in write.value[1:]:
                covered[value] = min(write.invoke_ns, covered.get(value, write.invoke_ns))
    puts.sort(key=lambda operation: operation.return_ns or 0)
    returns = [operation.return_ns or 0 for operation in puts]
    reads = []
    for get in gets:
        index = bisect_left(returns, get.invoke_ns) - 1
        if index < 0:
            continue
        assert isinstance(puts[index].value, tuple)
        value = puts[index].value[0]  # type: ignore[index]
        if covered.get(value, get.return_ns or 0) < (get.return_ns or 0):
            continue
        shown = get.result if isinstance(get.result, tuple) else ()
        reads.append(AgedRead(get.invoke_ns - returns[index], value not in shown))
    return reads


def curves(run: Recording) -> dict[str, Outcome]:
    """Like `staleness_by_age`, with the reasons for missing values."""
    of_siblings = _of_siblings(run)
    if any(outcome is not None for outcome in of_siblings.values()) and with_siblings(run):
        return of_siblings
    return of_siblings | _of_registers_and_sets(run)


def _of_registers_and_sets(run: Recording) -> dict[str, Outcome]:
    names = [f"stale_share[age={age}]" for age in ages()]
    try:
        found = stale_reads(run)
    except NoValue as reason:
        return dict.fromkeys(names, reason.with_traceback(None))
    if found is None:
        return {}
    bins = zip(names, ages(), found.stale_by_age, found.reads_by_age, strict=False)
    return {
        name: stale / reads if reads else NoValue(f"no read began {age} after its key's last write")
        for name, age, stale, reads in bins
    }


def _of_siblings(run: Recording) -> dict[str, Outcome]:
    links = trips_by_link(run.events)
    stores = sorted({run.topology.service_of(coordinator) for coordinator, _ in links})
    names = [f"{name}[age={age}]" for age in ages() for name in ("stale_share", "pbs_stale_share")]
    if len(stores) != 1:
        return dict.fromkeys(
            names if stores else (), NoValue("several stores trace round trips; use the label service")
        )
    clients = [node for node in run.topology.clients if run.topology.service_of(node) == stores[0]]
    history = sent_by(with_siblings(run), clients)
    reads = aged_reads(history, since_ns=run.warm_up_ns)
    predict = _prediction(run, stores[0], links, history=history)
    outcomes: list[Outcome] = []
    for low, high in pairwise(EDGES_MS):
        inside = [read for read in reads if low * MS <= read.age_ns < high * MS]
        outcomes.append(sum(read.stale for read in inside) / len(inside) if inside else None)
        outcomes.append(predict([read.age_ns for read in inside]) if inside else None)
    return dict(zip(names, outcomes, strict=True))


def _prediction(
    run: Recording, store: str, links: Mapping[tuple[NodeId, NodeId], list[int]], *, history: Sequence[Operation]
) -> Callable[[list[int]], Outcome]:
    """A function from ages in ns to the share of stale reads that PBS predicts, or to the reason for no prediction."""
    servers, service = run.topology.services[store], run.known_of.get(store)
    n, quorums = len(servers), sorted(set(service.quorums.values())) if service else []
    configured = next(
        (observed.event for observed in of_kinds(run.events, Configured) if observed.node in servers), None
    )
    if not isinstance(configured, Configured) or configured.n != n:
        return lambda _: NoValue("PBS needs every server to be a replica of every key")
    if len(quorums) > 1:
        return lambda _: NoValue("PBS needs all workloads to use the same quorums")
    if len(links) < n * (n - 1):
        return lambda _: NoValue("PBS needs round trips of all links, but some server coordinated no operation")
    import numpy as np  # imported late: few runs need it, and it would slow the start of many commands

    from splitbrain.experiments.measure.metrics import pbs

    events = of_kinds(run.events, Trips)
    reads = [observed for observed in events if isinstance(observed.event, Trips) and not observed.event.write]
    # A write's trip includes two syncs, which don't keep it from a read: the read's reply waits for them too.
    links = {**links, **trips_by_link(reads)}
    delays_ns = {(a - servers[0], b - servers[0]): pbs.one_way_ns(links[a, b]) for a, b in sorted(links)}
    used = quorums[0] if quorums else configured
    gets = (get for get in history if get.function == "get" and get.outcome == "ok")
    latencies_ns = [get.return_ns - get.invoke_ns for get in gets if get.return_ns is not None]
    client_ns = pbs.client_delays_ns(latencies_ns, _quorum_waits_ns(reads, used.r))
    counts = Counter(
        (observed.event.write, observed.node)
        for observed in of_kinds(run.events, Trips)
        if isinstance(observed.event, Trips)
    )
    shares = [[counts[write, node] for node in servers] for write in (True, False)]
    ends_ns = pbs.staleness_ends_ns(delays_ns, pbs.Quorum(n, used.r, used.w), client_ns=client_ns, coordinated=shares)
    return lambda ages_ns: pbs.stale_share(ends_ns, np.array(ages_ns, dtype=np.float64))


def _quorum_waits_ns(reads: Sequence[Observed], r: int) -> list[int]:
    """How long the coordinator of each read waited for its first r replicas."""
    by_read = (observed.event.trips_ns for observed in reads if isinstance(observed.event, Trips))
    return [trips[r - 1][1] for trips in by_read if len(trips) >= r]


def _overall(recording: Recording, name: str) -> float | None:
    """The value of the first bin: reads that follow a write at once."""
    outcome = curves(recording).get(f"{name}[age={ages()[0]}]")
    if isinstance(outcome, NoValue):
        raise NoValue(str(outcome))
    return outcome


STALENESS = (
    Metric(
        "stale_share",
        "share",
        f"fraction of the reads sent less than {EDGES_MS[1]} ms after their key's last acknowledged write that miss it",
        lambda sample: _overall(sample.recording, "stale_share"),
        "lower",
        0.01,
        "absolute",
        labels=("age",),
        models=(*MODELS, *SIBLINGS),
    ),
    Metric(
        "pbs_stale_share",
        "share",
        "the prediction of `stale_share` by Probabilistically Bounded Staleness, from the run's own round trips",
        lambda sample: _overall(sample.recording, "pbs_stale_share"),
        labels=("age",),
        models=SIBLINGS,
    ),
)
