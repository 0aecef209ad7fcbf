"""A store full of made-up runs, written as their folders are."""

import os
from pathlib import Path
from typing import Any

import msgspec

from splitbrain.experiments.define.plan import ClusterSettings, PartPlan, Plan, WorkloadPlan
from splitbrain.experiments.results.store import Origin, Summary
from splitbrain.experiments.results.store.description import METRICS_VERSION
from splitbrain.experiments.results.store.folder import JOURNALS
from splitbrain.experiments.results.store.index import LOCK, PLAN, SUMMARY

PLAIN = Plan(
    experiment="made-up",
    seed=1,
    duration_ns=10_000_000_000,
    cluster=ClusterSettings(regions=("lan", "lan", "lan"), latency="lan"),
    system=PartPlan(name="raft", settings={"pre_vote": False}),
    workloads=(WorkloadPlan(called="register", name="register", settings={"clients": 3}),),
)
FIRST_NS = 1_700_000_000_000_000_000
AGES_AGO_NS = 1_600_000_000_000_000_000


def make_run(
    store: Path, number: int, *, metrics: dict[str, float] | None = None, ended: bool = True, **more: Any
) -> Path:
    """A run's folder; runs of higher numbers began later. What else is given is a field of its plan or its summary."""
    plan = msgspec.structs.replace(
        PLAIN, **{"seed": number, **{name: more.pop(name) for name in list(more) if name in Plan.__struct_fields__}}
    )
    run = f"{number:08x}"
    origin = Origin(
        run=run,
        group=more.pop("group", f"g{number // 4:08x}"),
        created_ns=FIRST_NS + number * 1_000_000_000,
        commit="abc",
    )
    folder = store / f"20231114-{number:06}-{plan.experiment}-{run}"
    folder.mkdir(parents=True)
    (folder / PLAN).write_bytes(msgspec.json.encode(msgspec.to_builtins(plan) | {"origin": origin}))
    (folder / LOCK).touch()
    (folder / JOURNALS).mkdir()  # nothing was recorded; with neither journals nor tables the run would be damaged
    if ended:
        metrics = metrics if metrics is not None else {"latency_p99_ms": 100.0 + number, "availability": 1.0}
        summary = Summary(
            **{
                "run": run,
                "dir": str(folder),
                "experiment": plan.experiment,
                "variant": plan.variant,
                "fabric": plan.fabric,
                "seed": plan.seed,
                "params": plan.params,
                "digest": f"d{number}",
                "metrics": metrics,
                "metrics_version": METRICS_VERSION,
                "ok": True,
                **more,
            }
        )
        (folder / SUMMARY).write_bytes(msgspec.json.encode(summary))
    return folder


def made_store(runs: Path) -> Path:
    """Made-up runs: 0..3 of one group, 4 and 5 of another, 6 was cut off."""
    make_run(runs, 0, experiment="alpha", variant="x", metrics={"latency_p99_ms": 30.0, "availability": 0.9})
    make_run(runs, 1, experiment="alpha", variant="y", metrics={"latency_p99_ms": 10.0}, ok=False)
    make_run(runs, 2, experiment="alpha", variant="x", fabric="ray", params={"cluster.nodes": "5"}, metrics={})
    make_run(runs, 3, experiment="alpha", variant="y", metrics={"latency_p99_ms": 20.0, "availability": 1.0})
    make_run(runs, 4, experiment="beta", metrics={"latency_p99_ms": 5.0, "latency_p99_ms[region=lan]": 6.0})
    make_run(runs, 5, experiment="beta", metrics={"latency_p99_ms": 6.0}, failed="no ray", ok=False)
    make_run(runs, 6, experiment="beta", ended=False)
    return runs


def settle(folder: Path) -> None:
    """Make a folder look as if it had last changed long ago. The index leaves out one that changed just now."""
    for path in (*folder.iterdir(), folder):
        os.utime(path, ns=(AGES_AGO_NS, AGES_AGO_NS))
