"""Dynamo-style stores under drawn faults, then a calm in which they must converge; and what judges the runs."""

from collections.abc import Callable
from random import Random
from typing import Any, NamedTuple

from support.fabrics.scenario import CheckedLoop, Run, simulate, small_setup

from splitbrain.actors.client import ClientSettings
from splitbrain.actors.node import Actor
from splitbrain.actors.protocols.dynamo.client import ContextClient
from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.workload import Workload
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.fault import Fault
from splitbrain.chaos.faults.crash import Crash
from splitbrain.chaos.faults.delay import Delay
from splitbrain.chaos.faults.duplicate import Duplicate
from splitbrain.chaos.faults.loss import Loss
from splitbrain.chaos.faults.partition import Partition
from splitbrain.chaos.faults.pause import Pause
from splitbrain.cluster.fabric import ActorSpec
from splitbrain.cluster.sim.fast_loop import FastLoop
from splitbrain.cluster.streams import stream
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.internal.membership import membership
from splitbrain.experiments.measure.checkers.internal.replicas import replicas_agree
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.workloads.siblings import Siblings

STORM_NS = 8 * SECOND
CALM_NS = 14 * SECOND
SETTLE_NS = 4 * SECOND
PROMISES = ("values-written", "writes-kept", "deletes-final", "no-false-siblings", "replicas-agree", "membership")
STRICT_PROMISES = (*PROMISES, "writes-visible")

KINDS: dict[str, Callable[[Random], Fault]] = {
    "crash": lambda rng: Crash(nodes=(rng.choice(("random", "random minority")),)),
    "isolate": lambda rng: Partition(isolate=("random",), direction=rng.choice(("both", "in", "out"))),
    "halves": lambda rng: Partition(halves="random", direction=rng.choice(("both", "in", "out"))),
    "pause": lambda _: Pause(nodes=("random",)),
    "delay": lambda rng: Delay(nodes=("random",), time_ns=rng.randrange(1, 400) * MS),
    "loss": lambda rng: Loss(nodes=("all",), share=rng.uniform(0.01, 0.3)),
    "duplicate": lambda rng: Duplicate(nodes=("all",), share=rng.uniform(0.01, 0.3)),
}


class Weather(NamedTuple):
    """What a run's faults are drawn from."""

    kinds: tuple[str, ...] = tuple(KINDS)
    faults: int = 6
    longest_ns: int = 4 * SECOND


def fast(**changes: Any) -> DynamoSettings:
    """Settings whose background work is quick enough for short runs."""
    fields: dict[str, Any] = {
        "probe_every_ns": 300 * MS,
        "probe_timeout_ns": 100 * MS,
        "suspicion_periods": 2,
        "timeout_ns": 500 * MS,
        "anti_entropy_every_ns": 300 * MS,
        "handoff_every_ns": 200 * MS,
        "partitions": 16,
    }
    return DynamoSettings(**{**fields, **changes})


def storm(seed: int, weather: Weather) -> tuple[Step, ...]:
    """Faults at drawn times within the storm, overlapping as they come; all are over at its end."""
    rng = stream(seed, "dynamo storm")
    steps = []
    for _ in range(weather.faults):
        kind = rng.choice(weather.kinds)
        at_ns = rng.randrange(STORM_NS)
        for_ns = min(rng.randrange(MS, weather.longest_ns), STORM_NS - at_ns)
        steps.append(Step(kind, KINDS[kind](rng), at_ns, None, max(for_ns, MS)))
    return tuple(steps)


def short_outages(*, every_ns: int, doubled: bool = False) -> tuple[Step, ...]:
    """The first server is back again and again before what was on its way to it has come, and that twice if doubled."""
    steps = [Step("crash", Crash(nodes=("n1",)), at_ns, None, 5 * MS) for at_ns in range(every_ns, STORM_NS, every_ns)]
    doubling = Step("duplicate", Duplicate(nodes=("all",), share=1.0), 0, None, STORM_NS)
    return (*steps, doubling) if doubled else tuple(steps)


def far_apart(**mix: float) -> dict[str, Any]:
    """Three servers, to which a message takes longer than such an outage, and enough clients to keep them busy."""
    mix = {name: share / 10 for name, share in mix.items()}
    asked = Siblings(clients=60, rate=120.0, keys=40, timeout_ns=2 * SECOND, mix=mix, settle_ns=SETTLE_NS)
    return {"servers": 3, "rtt_ns": 160 * MS, "workload": asked}


def pool(workload: Workload, *, stop_after_ns: int) -> ActorSpec:
    """All client processes of a workload in one node."""
    return ActorSpec(
        ContextClient,
        ClientSettings(
            name="siblings",
            workload=workload,
            processes=tuple(range(workload.clients)),
            first_fresh=workload.clients,
            pool=0,
            pools=1,
            stop_after_ns=stop_after_ns,
        ),
    )


def run_dynamo(
    settings: DynamoSettings,
    steps: tuple[Step, ...] = (),
    *,
    seed: int = 1,
    kind: type[Actor] = Dynamo,
    servers: int = 5,
    workload: Workload | None = None,
    keys: int = 6,
    settle_ns: int = SETTLE_NS,
    duration_ns: int = STORM_NS + CALM_NS,
    rtt_ns: int = 2 * MS,
) -> Run:
    """A store and its clients on the simulator; the right code asserts its invariants all along."""
    mix = {"get": 0.5, "put": 0.4, "delete": 0.1}
    asked = workload or Siblings(clients=8, rate=60.0, keys=keys, timeout_ns=SECOND, mix=mix, settle_ns=settle_ns)
    setup = small_setup(
        [ActorSpec(kind, settings)] * servers,
        [pool(asked, stop_after_ns=duration_ns)],
        seed=seed,
        duration_ns=duration_ns,
        drain_ns=SECOND,
        rtt_ns=rtt_ns,
    )
    chaos = Controller(steps, seed=seed, duration_ns=duration_ns)
    return simulate(setup, chaos, loop_kind=CheckedLoop if kind is Dynamo else FastLoop)


def verdict_of(run: Run, promise: str) -> Verdict:
    """A checker's verdict, with bounds as short as the settings of `fast` allow."""
    recording = run.recording
    bounds: dict[str, Any] = {"end_ns": recording.end_ns, "topology": recording.topology}
    if promise == "membership":
        return membership(recording.events, recording.faults, within_ns=10 * SECOND, **bounds)
    if promise == "replicas-agree":
        return replicas_agree(recording.events, recording.history, recording.faults, within_ns=4 * SECOND, **bounds)
    return CHECKERS[promise](recording)


def complaints(run: Run, promises: tuple[str, ...] = PROMISES) -> list[str]:
    """All that the judges hold against a run; empty for a right one."""
    verdicts = {promise: verdict_of(run, promise) for promise in promises}
    return [f"{promise}: {verdict.reason}" for promise, verdict in verdicts.items() if verdict.valid is False]
