"""An adaptive limit on concurrency: a service finds out by itself how many requests it can work on at once.

If requests take no longer than they do without load (the base), there is room for more. If they take twice as long,
half of them must be waiting inside: for a core, a lock or another service. The limit keeps this number small.

The base is measured on requests that come while almost no other is in progress. If the limit is reached and requests
are slower than the base, they may be waiting, or they may have become slower by themselves. A probe decides: it lowers
the limit for a moment, which speeds up only requests that wait. `latencies.py` has the measurements.

Sources: Brakmo and Peterson, "TCP Vegas", 1995; Netflix's library concurrency-limits applies it to requests.
"""

from splitbrain.actors.service_caller import Asked
from splitbrain.actors.services.overload.cure import Cure
from splitbrain.actors.services.overload.latencies import MEMORY, TOLERATED, UNLOADED, Latencies, Mean, Probe
from splitbrain.actors.settings import SECOND

FEW = 3  # requests that may always wait inside
ALONE = 2  # requests in progress, up to which their latency counts as the base
FAILING = 0.25  # share of failed outgoing calls at which they count as a sign of overload
PROBE_EVERY_NS = 5 * SECOND
MOST_TRACKED = 10_000  # admitted requests; those that another mitigation drops never reach `worked`


class VegasLimit(Cure):
    """An adaptive concurrency limit.

    It admits `TOLERATED` times as many requests as can run without waiting, plus `FEW`.
    """

    def __init__(self, first: int = 10) -> None:
        self.limit = float(first)
        self.latencies: dict[str, Latencies] = {}  # by function, since their costs differ
        self.usual = Mean()  # the latency of all functions
        self.slowdown = 1.0  # recent latency / base, over all functions
        self.failing = 0.0  # the share of recent calls that failed
        self.admitted: dict[int, tuple[int, bool]] = {}  # arrival -> (concurrency then, `is_calm` then)
        self.refused_ns: int | None = None  # when a request was last refused
        self.probe: Probe | None = None
        self.probed_limit, self.next_probe_ns = 0.0, 0
        self.was_waiting = False  # whether the last probe sped requests up

    def admits(self, asked: Asked, working: int, waiting: int, now_ns: int) -> bool:
        if working + waiting >= (int(self.limit) if self.probe is None else self.probe.limit):
            self.refused_ns = now_ns
            return False
        self.admitted.setdefault(asked.came_ns, (working + waiting + 1, self.is_calm(now_ns)))
        if len(self.admitted) > MOST_TRACKED:
            self.admitted.clear()
        return True

    def is_calm(self, now_ns: int) -> bool:
        """Whether no request has been refused for a while."""
        return self.refused_ns is None or now_ns - self.refused_ns > MEMORY * self.usual.ns > 0

    def heard(self, service: str, *, well: bool, took_ns: int, now_ns: int) -> None:
        self.failing += ((not well) - self.failing) / MEMORY

    def worked(self, asked: Asked, working: int, now_ns: int) -> None:
        function, took_ns = asked.command.function, max(1, now_ns - asked.came_ns)
        concurrency, is_calm = self.admitted.pop(asked.came_ns, (working, False))
        is_failing = self.failing >= FAILING  # a time-out or a refusal ends a request early, and hides the wait
        latencies = self.latencies.setdefault(function, Latencies())
        latencies.add(took_ns, is_unloaded=concurrency <= ALONE, is_calm=is_calm and not is_failing)
        self.usual.add(took_ns)
        weight = min(1.0, took_ns / self.usual.ns)
        slowdown = max(latencies.slowdown, 2 * TOLERATED) if is_failing else latencies.slowdown
        self.slowdown += (slowdown - self.slowdown) * weight / FEW
        if self.probe is not None:
            if asked.came_ns > self.probe.since_ns:
                self.probe.add(function, took_ns)
                self.end_probe_if_done(self.probe, now_ns)
        elif self.slowdown <= TOLERATED:
            is_careful = self.was_waiting and not is_calm  # near the limit that an overload revealed
            self.limit += max(0.0, self.target(concurrency) - self.limit) * (
                weight / self.limit / 2 if is_careful else 1
            )
        elif is_failing or (self.refused_ns or 0) >= asked.came_ns:  # else the limit holds nothing back
            self.limit += (
                min(0.0, self.target(concurrency) - self.limit) * weight / self.limit
            )  # one step per `limit` requests
            self.start_probe_if_due(now_ns)

    def target(self, met: int) -> float:
        """The ideal limit, estimated from a request that ran with `met` requests in progress."""
        return FEW + met * (2.0 if self.slowdown <= UNLOADED else TOLERATED / self.slowdown)

    def start_probe_if_due(self, now_ns: int) -> None:
        """Probe when an overload begins, when the limit has halved, and at fixed times that all servers share."""
        if now_ns >= self.next_probe_ns or 2 * self.limit <= self.probed_limit:
            before_ns = {function: latencies.recent.ns for function, latencies in self.latencies.items()}
            is_joint = self.next_probe_ns > 0 and 0 <= now_ns - self.next_probe_ns < FEW * self.usual.ns
            self.probe = Probe(max(ALONE, int(self.limit) // 2), now_ns, before_ns, is_joint)

    def end_probe_if_done(self, probe: Probe, now_ns: int) -> None:
        """After enough requests, correct the base latencies, or probe again at `ALONE` if halving was not enough."""
        if probe.total_ns < max(FEW, probe.limit) * self.usual.ns:
            return
        self.was_waiting = probe.is_faster() or self.failing >= FAILING
        if probe.limit > ALONE and not probe.confirms(self.latencies[probe.function].base.ns):
            self.probe = Probe(ALONE, now_ns, probe.before_ns, probe.is_joint)
            return
        if self.failing < FAILING:
            for function in probe.took_ns:
                probe.correct(function, self.latencies[function])
        earliest_ns = now_ns + int(FEW * self.usual.ns)
        self.next_probe_ns = earliest_ns - earliest_ns % PROBE_EVERY_NS + PROBE_EVERY_NS
        self.probe, self.probed_limit = None, self.limit
