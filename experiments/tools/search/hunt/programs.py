"""What a hunt draws for a program: the load and the latency as well as the faults.

Many mistakes of programs need no fault, but two requests that overlap. Runs are short, because each message costs a
step of a process. No adversary takes part, so a run has only the kinds of faults that its file has.
"""

import copy
from collections.abc import Iterator, Mapping
from random import Random
from typing import Any, get_args

from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.models.distributions import Shape
from splitbrain.cluster.streams import stream
from splitbrain.experiments.define.plan.programs import address_notes
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.run.trial import plan_of_drawn
from splitbrain.experiments.tools.maelstrom.nemesis import partitions_of
from splitbrain.experiments.tools.search.counterexample.document_services import server_names
from splitbrain.experiments.tools.search.counterexample.shrink.numbers import quantity
from splitbrain.experiments.tools.search.counterexample.shrink.passes import BESIDE
from splitbrain.experiments.tools.search.hunt.search_space import Kind, SearchSpace

PARTITION = Kind({"partition": {"isolate": "random"}}, "partition", 1.0, SECOND)
ALWAYS_OK = "ok_fraction >= 1"  # the only expectation that does not depend on the load
SOME_OK = "ok_fraction > 0"  # a hunt in which no run satisfies it has tested nothing
SERVERS_ANSWER = "servers-answer"  # without it, a run in which a server hangs is only unknown

DURATIONS_S = (1, 2, 5, 10, 20)
RATES = (5, 10, 20, 50, 100, 200, 500)
USUAL_RATE = 100  # higher rates are drawn only up to the file's
FEWEST_OPERATIONS, MOST_OPERATIONS = 20, 500
MOST_OPERATIONS_TIMES_SERVERS = 2_500  # an operation may cause messages to all servers
CLIENTS_PER_SERVER = (1, 2, 4)
MEAN_LATENCIES = ("0ms", "1ms", "5ms", "20ms", "50ms")
FAULT_COUNTS = (0, 1, 1, 2, 2, 3, 4)


def for_programs(space: SearchSpace, file: ExperimentFile, sets: Mapping[str, str]) -> tuple[SearchSpace, list[str]]:
    """The search space of a file with a program, and notes on what differs from the file."""
    notes, base = [], dict(space.base)
    if "chaos" not in file.model_fields_set and len(server_names(base)) > 1:
        space = space._replace(kinds=(PARTITION,))
        notes.append("no faults were named, so partitions are drawn; `--nemesis none` or `chaos: []` means none")
    if left_out := [line for line in base.get("expect") or () if line != ALWAYS_OK]:
        base["expect"] = [line for line in base["expect"] if line == ALWAYS_OK]
        notes.append(f"left out, since each run draws its own load and latency: {'; '.join(left_out)}")
    plan = plan_of_drawn(base | {"seed": 0})
    notes += address_notes(plan)
    if plan.final is not None and SERVERS_ANSWER not in space.checkers:
        base["check"] = [*base.get("check", ()), SERVERS_ANSWER]
    return space._replace(base=base, fixed=(*sets, *space.vary), sometimes=(*space.sometimes, SOME_OK)), notes


def draw_load(space: SearchSpace, document: dict[str, Any], seed: int) -> int:
    """Put the length, clients, rate and latency of a seed into its document, and return the length in ns.

    Values from `--set` and `hunt: vary` stay.
    """

    def is_free(path: str) -> bool:
        return not any(f"{path}.".startswith(f"{key}.") or key.startswith(f"{path}.") for key in space.fixed)

    rng, servers = stream(seed, "hunt", "load"), len(server_names(document))
    duration_ns = space.duration_ns
    if is_free("duration") and not (space.calm_ns or "warm_up" in document):
        duration_ns = min(duration_ns, rng.choice(DURATIONS_S) * SECOND)
        document["duration"] = duration_text(duration_ns)
    workload = document.get("workload")
    if isinstance(workload, dict):
        for name in [key for key in workload if key not in BESIDE]:
            if "use" in document["workload"]:
                break
            settings = document["workload"][name] = document["workload"][name] or {}
            if is_free(f"workload.{name}.clients"):
                settings["clients"] = servers * rng.choice(CLIENTS_PER_SERVER)
            if is_free(f"workload.{name}.rate") and "phases" not in settings:
                settings["rate"] = f"{rng.choice(_rates(settings.get('rate'), duration_ns, servers))}/s"
    if is_free("cluster.latency") and is_free("cluster.inside_region"):
        _draw_latency(document.setdefault("cluster", {}), rng)
    return duration_ns


def _rates(written: Any, duration_ns: int, servers: int) -> list[int]:
    """The rates that give a run of this length a moderate number of operations."""
    own = quantity(written)
    allowed = [rate for rate in RATES if rate <= max(USUAL_RATE, own.number if own and own.unit == "/s" else 0)]
    most = min(MOST_OPERATIONS, MOST_OPERATIONS_TIMES_SERVERS / servers)
    return [rate for rate in allowed if FEWEST_OPERATIONS <= rate * duration_ns / SECOND <= most] or allowed[:1]


def _draw_latency(cluster: dict[str, Any], rng: Random) -> None:
    """Draw a distribution. A cluster with regions or a profile keeps those, and draws the trip inside a region."""
    written = cluster.get("latency")
    is_distribution = isinstance(written, dict) and isinstance(written.get("mean"), str)
    if is_distribution or not cluster.keys() & {"latency", "regions", "inside_region"}:
        means = (*MEAN_LATENCIES, *([cluster["latency"]["mean"]] if is_distribution else ()))
        cluster["latency"] = {"distribution": rng.choice(get_args(Shape)), "mean": rng.choice(means)}
    else:
        cluster["inside_region"] = rng.choice(MEAN_LATENCIES[1:])


def draw_faults(space: SearchSpace, seed: int, *, servers: int, duration_ns: int) -> Iterator[dict[str, Any]]:
    """A few of the file's faults at new times, with the file's strengths. Partitions also get new shapes."""
    rng, tick_ns = stream(seed, "hunt", "faults"), max(1, duration_ns // (20 * MS)) * MS
    by_fault: dict[str, list[dict[str, Any]]] = {}
    for kind in space.safe:
        step = {key: value for key, value in kind.step.items() if key != "until"}
        if kind.weight or kind.lasts_ns is not None:
            by_fault.setdefault(kind.fault, []).append(step)
        elif rng.random() < 0.5:  # it lasts to the end of the file's run
            yield {"at": "0s", **copy.deepcopy(step)}
    if "partition" in by_fault:
        by_fault["partition"] += partitions_of(servers)
    ticks = range(max(1, duration_ns // tick_ns))
    for at in sorted(rng.choices(ticks, k=rng.choice(FAULT_COUNTS) if by_fault else 0)):
        step = copy.deepcopy(rng.choice(rng.choice(list(by_fault.values()))))
        length = min(rng.choice(ticks) + 1, len(ticks) - at)
        yield {"at": duration_text(at * tick_ns), **step, "for": duration_text(length * tick_ns)}
