"""Runs as `compare` sees them, made up: a plan, a seed, metrics and verdicts, without a folder."""

from pathlib import Path
from typing import Any

import msgspec

from splitbrain.experiments.compare import Comparison, Runs, compare_sides
from splitbrain.experiments.define.plan import ClusterSettings, PartPlan, Plan, WorkloadPlan
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.results.store import Expected, Origin, StoredRun, Summary
from splitbrain.experiments.results.store.description import METRICS_VERSION

PLAN = Plan(
    experiment="made-up",
    seed=1,
    duration_ns=10_000_000_000,
    cluster=ClusterSettings(regions=("lan", "lan", "lan"), latency="lan"),
    system=PartPlan(name="raft", settings={"pre_vote": False, "election_timeout_ns": [1_000_000_000, 2_000_000_000]}),
    workloads=(WorkloadPlan(called="register", name="register", settings={"clients": 3}),),
)


def stored(seed: int = 1, metrics: dict[str, float] | None = None, **more: Any) -> StoredRun:
    """A run. What else is given is a field of its plan, its origin or its summary; `plan` is the plan to start from."""
    plan = more.pop("plan", PLAN)
    of_plan = {name: more.pop(name) for name in list(more) if name in Plan.__struct_fields__ and name != "expect"}
    of_origin = {name: more.pop(name) for name in ("versions", "machine", "commit", "group") if name in more}
    state = more.pop("state", "complete")
    plan = msgspec.structs.replace(plan, seed=seed, **of_plan)
    number = next(NUMBERS)
    origin = Origin(**{"run": f"{number:08x}", "group": "g1", "created_ns": number, **of_origin})
    more["verdicts"] = {name: Verdict(valid=valid, checked=1) for name, valid in more.get("verdicts", {}).items()}
    more["expect"] = tuple(Expected(text=text, holds=holds) for text, holds in more.get("expect", {}).items())
    summary = Summary(
        **{
            "run": origin.run,
            "dir": "",
            "experiment": plan.experiment,
            "variant": plan.variant,
            "fabric": plan.fabric,
            "seed": seed,
            "params": plan.params,
            "digest": f"digest of {number}",
            "metrics": metrics or {},
            "metrics_version": METRICS_VERSION,
            "ok": True,
            **more,
        }
    )
    has_ended = state not in ("running", "cut off")
    return StoredRun(
        path=Path(f"/nowhere/{origin.run}"),
        plan=plan,
        origin=origin,
        state=state,
        summary=summary if has_ended else None,
    )


NUMBERS = iter(range(1, 1 << 40))


def side(name: str, metric: str, values: list[float], **more: Any) -> Runs:
    """A side whose runs have these values of a metric, with the seeds 1, 2, ..."""
    return Runs(name, [stored(seed, {metric: value}, **more) for seed, value in enumerate(values, 1)])


def compared(metric: str, a: list[float], b: list[float], **more: Any) -> Comparison:
    """Two sides of runs, paired by seed, that have this one metric."""
    return compare_sides([side("a", metric, a, **more), side("b", metric, b, **more)], metrics=[metric])
