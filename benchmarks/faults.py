"""`splitbrain bench faults`: the faults of `fault_effects.py` on both fabrics, with expected and measured effects.

Faults on disjoint nodes share a run. A fault "bites" if its measure has the expected value while it lasts, and "heals"
if the measure then returns to its earlier value. A fault without a measurable effect does not count.
"""

import tempfile
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import NamedTuple

import msgspec

from splitbrain.actors.client import Client, ClientSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.benchmarks.fault_effects import ALONE, LOAD, PROCESS, Case, Span
from splitbrain.benchmarks.prober import WITNESS, Prober, ProberSettings
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.fabric import ActorSpec, DiskModel, Setup, load_fabric
from splitbrain.cluster.journal import Entry, FaultHealed, FaultInjected, NodeStopped, Traffic
from splitbrain.cluster.journal_reader import read_journal
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.workloads.register import Register

HERE, THERE = "us-east-1", "eu-west-1"
INJECT_NS, LAST_NS = 2 * SECOND, 3 * SECOND
ENDING_NS = 100 * MS  # measuring stops this long before a heal, since a heal is not instantaneous
APART_NS, PROCESS_LAST_NS = SECOND, 6 * SECOND  # on Ray a process takes a second or more to start
BUSY_NS = SECOND  # added for each other process that starts meanwhile
MOST_BUSY = 4.0  # the largest factor by which these times are stretched on a busy machine
SETTLE_NS = 400 * MS  # the wait after an injection before measuring begins
LATE_MS = 30  # with more lag than this, faults of 80 ms and messages every 20 ms can't be measured
LOAD_EVERY_NS = 6 * SECOND
LOAD_CLIENTS = 60


class Outcome(NamedTuple):
    """The measured effect of one fault on one fabric."""

    case: Case
    before: float
    during: float
    after: float
    bites: bool
    heals: bool
    stopped: bool  # whether any of its nodes stopped
    lag_ms: float  # how late handlers ran in this run (p99); with a large lag the result is unreliable

    def line(self, fabric: str) -> str:
        """A row of the table."""
        case = self.case
        expected = f"{'at least ' if case.at_least else '+' if case.added else ''}{case.asked:g}"
        verdict = (
            "bites, heals" if self.bites and self.heals else "DOES NOT BITE" if not self.bites else "DOES NOT HEAL"
        )
        numbers = f"{self.before:10.4g} {self.during:10.4g} {self.after:10.4g}"
        return f"{case.fault:18} {fabric:4} {expected:>14} {numbers}  {case.what:42} {verdict}"


HEAD = f"{'fault':18} {'on':4} {'asked':>14} {'before':>10} {'measured':>10} {'after':>10}"


def figures(progress: Callable[[str], None], *, small: bool = False) -> dict[str, float]:
    """How many faults there are, and how many bite and heal on each fabric; the table goes to `progress`."""
    from splitbrain.cluster.ray_fabric.startup.cluster_start import ray_cluster

    groups = [ALONE[:1]] if small else [ALONE, PROCESS, LOAD]
    progress(HEAD)
    results: dict[str, float] = {"faults": len(FAULTS), "measured": sum(map(len, groups))}
    results["biting_sim"] = _count_working(groups, "sim", progress)
    with ray_cluster(None):
        results["biting_ray"] = _count_working(groups, "ray", progress)
    return results


def _count_working(groups: Sequence[Sequence[Case]], fabric: str, progress: Callable[[str], None]) -> int:
    outcomes = []
    for group in groups:
        for outcome in outcomes_of(group, fabric):
            progress(outcome.line(fabric))
            late = outcome.lag_ms > LATE_MS and not (outcome.bites and outcome.heals)
            outcomes.append(_once_more(outcome, fabric, progress) if late else outcome)
    return sum(outcome.bites and outcome.heals for outcome in outcomes)


def _once_more(outcome: Outcome, fabric: str, progress: Callable[[str], None]) -> Outcome:
    """Measure a fault again in a run of its own, because the shared run lagged too much to measure it."""
    progress(f"{outcome.case.fault}: handlers ran {outcome.lag_ms:.0f} ms late; once more, alone")
    (again,) = outcomes_of([outcome.case], fabric)
    progress(again.line(fabric))
    return again


def outcomes_of(cases: Sequence[Case], fabric: str, *, seed: int = 1) -> list[Outcome]:
    """Run faults of one group (ALONE, PROCESS or LOAD) together in one run of a fabric."""
    setup, steps = load_run(cases, seed) if cases[0] in LOAD else node_run(cases, fabric, seed)
    controller = Controller(steps, seed=seed, duration_ns=setup.duration_ns)
    with tempfile.TemporaryDirectory(prefix="splitbrain-faults-") as folder:
        load_fabric(fabric)(setup, controller, Path(folder), lambda _: None)
        entries = entries_of(setup, Path(folder))
    return [outcome_of(case, entries, setup.duration_ns) for case in cases]


def entries_of(setup: Setup, folder: Path) -> list[Entry]:
    """All journal entries of a run, in order of time."""
    events = tuple(dict.fromkeys(event for spec in setup.actors for event in spec.kind.events))
    journals = sorted((folder / "journal").glob("*.msgpack"))
    return sorted((e for path in journals for e in read_journal(path, events)), key=lambda entry: entry.time_ns)


def node_run(cases: Sequence[Case], fabric: str, seed: int) -> tuple[Setup, tuple[Step, ...]]:
    """The setup and schedule with one prober per fault. The target of a region fault is in a region of its own."""
    from splitbrain.cluster.ray_fabric.load_factor import (
        scaled_by_load,  # imported late: the simulator does not need Ray
    )

    alone = cases[0] in ALONE
    apart_ns, last_ns = 0, LAST_NS
    if not alone and fabric == "ray":
        busy = min(MOST_BUSY, scaled_by_load(1.0))
        apart_ns, last_ns = int(APART_NS * busy), int((PROCESS_LAST_NS + BUSY_NS * max(0, len(cases) - 3)) * busy)
    last_heal_ns = INJECT_NS + apart_ns * len(cases) + last_ns
    regions = (HERE, *(THERE if "region" in case.settings else HERE for case in cases), HERE)  # the last is the spare
    outside = (False, *(case.outside for case in cases), True)
    setup = Setup(
        name="faults",
        seed=seed,
        topology=Topology(regions, len(regions)),
        latency="aws-2025",
        inside_region_rtt_ns=2 * MS,
        disk=DiskModel(fsync_ns=MS, real=False),
        actors=tuple(ActorSpec(Prober, ProberSettings(outside=is_outside)) for is_outside in outside),
        duration_ns=last_heal_ns + (3 * SECOND if not apart_ns else 10 * SECOND),
        drain_ns=0,
        density=14 if alone else 1,
    )
    times = (INJECT_NS + apart_ns * index for index in range(len(cases)))
    return setup, tuple(
        step_of(case, f"n{index + 2}", at_ns, last_ns, spare=f"n{len(regions)}")
        for index, (case, at_ns) in enumerate(zip(cases, times, strict=True))
    )


def step_of(case: Case, node: str, at_ns: int, last_ns: int = LAST_NS, *, spare: str = "") -> Step:
    """The schedule step that injects a case's fault into `node`."""
    kind = FAULTS[case.fault]
    named = {name: value for name, value in case.settings.items() if value != []}
    for field in msgspec.structs.fields(kind):
        if field.name == "nodes" or (field.name in ("isolate", "region") and field.name in case.settings):
            named[field.name] = [THERE if field.name == "region" else node]
        elif field.name == "by" and "by" in case.settings:
            named["by"] = [spare]
    fault = msgspec.convert(named, kind)
    return Step(case.fault, fault, at_ns, None, last_ns, max_affected=1 << 20)


def load_run(cases: Sequence[Case], seed: int) -> tuple[Setup, tuple[Step, ...]]:
    """The setup and schedule in which load faults hit the clients of one prober, one after another."""
    duration_ns = LOAD_EVERY_NS * len(cases) + 2 * SECOND
    workload = Register(clients=LOAD_CLIENTS, keys=8, rate=40.0, timeout_ns=2 * SECOND)
    clients = ClientSettings(
        name="register",
        workload=workload,
        processes=tuple(range(LOAD_CLIENTS)),
        first_fresh=LOAD_CLIENTS,
        pool=0,
        pools=1,
        stop_after_ns=duration_ns,
    )
    setup = Setup(
        name="faults",
        seed=seed,
        topology=Topology((HERE, HERE), 1),
        latency="aws-2025",
        inside_region_rtt_ns=2 * MS,
        disk=DiskModel(fsync_ns=MS, real=False),
        actors=(ActorSpec(Prober, ProberSettings()), ActorSpec(Client, clients)),
        duration_ns=duration_ns,
        drain_ns=SECOND,
    )
    return setup, tuple(step_of(case, "", INJECT_NS + index * LOAD_EVERY_NS) for index, case in enumerate(cases))


def outcome_of(case: Case, entries: list[Entry], duration_ns: int) -> Outcome:
    """Measure a fault's effect before, during and after it."""
    at_ns, injected = _injection(entries, case)
    end_ns = next(e.time_ns for e in entries if isinstance(e.item, FaultHealed) and e.item.number == injected.number)
    kind = FAULTS[case.fault]
    if kind.is_momentary or kind.ends_with_its_moves:
        end_ns = max(end_ns, at_ns + LAST_NS)  # its effect shows a little later
    node = WITNESS if case in LOAD else injected.nodes[0]
    spare = injected.nodes[-1]
    begin_ns = injected.planned_ns if case.counts else at_ns + SETTLE_NS
    last_ns = end_ns + LOAD_EVERY_NS - LAST_NS - SECOND if case in LOAD else duration_ns

    def value(begin_ns: int, end_ns: int) -> float:
        return case.measure(Span(entries, node, begin_ns, end_ns, spare))

    before = 0.0 if case.once else value(injected.planned_ns - SECOND, injected.planned_ns)
    during = value(begin_ns, end_ns - ENDING_NS)
    after = before if case.once else value(last_ns - 1500 * MS, last_ns)
    grown = during - before if case.added else during
    as_expected = grown >= case.asked if case.at_least else abs(grown - case.asked) <= case.off
    heals = case.once or abs(after - before) < abs(during - before) / 2
    bites = as_expected and during != before
    stopped = any(isinstance(entry.item, NodeStopped) and entry.node in injected.nodes for entry in entries)
    return Outcome(case, before, during, after, bites=bites, heals=heals, stopped=stopped, lag_ms=_lag_ms(entries))


def _lag_ms(entries: list[Entry]) -> float:
    """The p99 lag of the worst host."""
    return max((e.item.lag_p99_ns for e in entries if isinstance(e.item, Traffic)), default=0) / 1e6


def _injection(entries: list[Entry], case: Case) -> tuple[int, FaultInjected]:
    """The time and the event of a case's injection."""
    injections = ((e.time_ns, e.item) for e in entries if isinstance(e.item, FaultInjected))
    return next((time_ns, item) for time_ns, item in injections if item.fault == case.fault)
