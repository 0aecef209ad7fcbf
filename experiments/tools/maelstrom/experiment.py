"""The options of `maelstrom test`, and the experiment that they describe."""

from typing import Any, NamedTuple

import msgspec

from splitbrain.actors.settings import MS, SECOND
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.measure.checkers.transactions.by_level import NAMED
from splitbrain.experiments.tools.maelstrom.nemesis import nemesis_steps

KEY_SETTINGS = ("key_count", "max_txn_length", "max_writes_per_key")
LOWEST_RATE = 1e-9  # stands for --rate 0, which a file does not take
BOUNDS = {
    "--max-msgs-per-op": "messages_per_op",
    "--max-median-latency": "stable_latency_p50_ms",
    "--max-latency": "stable_latency_max_ms",
}
"""Option -> the metric that must stay below its value."""


class MaelstromWorkload(NamedTuple):
    """How one of Maelstrom's workloads is written in an experiment."""

    key: str
    checks: tuple[str, ...] | None  # None: the consistency models
    has_final_reads: bool = False
    settings: tuple[str, ...] = ()  # the fields of `Options` that are keys of the workload


WORKLOADS = {
    "broadcast": MaelstromWorkload("broadcast", ("final-reads",), True, ("topology",)),
    "echo": MaelstromWorkload("echo", ()),  # its client compares each answer
    "g-counter": MaelstromWorkload("g-counter", ("g-counter",), True),
    "g-set": MaelstromWorkload("g-set", ("final-reads",), True),
    "kafka": MaelstromWorkload("kafka-log", ("kafka",), True, KEY_SETTINGS),
    "lin-kv": MaelstromWorkload("lin-kv", ("linearizable",)),
    "pn-counter": MaelstromWorkload("pn-counter", ("pn-counter",), True),
    "txn-list-append": MaelstromWorkload("txn-list-append", None, settings=KEY_SETTINGS),
    "txn-rw-register": MaelstromWorkload("txn-rw-register", None, settings=KEY_SETTINGS),
    "unique-ids": MaelstromWorkload("unique-ids", ("unique-ids",)),
}


class Options(msgspec.Struct, frozen=True, kw_only=True):
    """The options that determine a run."""

    workload: str
    command: str  # the program and its arguments, quoted as for a shell
    servers: int
    clients: int
    rate: float  # requests a second, of all clients together
    time_limit_s: float
    latency_ms: float
    latency_dist: str
    nemeses: tuple[str, ...]
    nemesis_interval_s: float
    availability: float | None  # the least share of requests that must succeed
    consistency_models: tuple[str, ...]
    topology: str
    key_count: int | None
    max_txn_length: int | None
    max_writes_per_key: int | None
    clock: str | None
    date: str | None
    env: dict[str, str]
    inherited_variables: tuple[str, ...]
    bounds: dict[str, float]  # by the keys of BOUNDS


def experiment_of(options: Options, seed: int) -> dict[str, Any]:
    """The experiment of one run, with the keys of a file. The seed also determines the times of its faults."""
    workload, duration_ns = WORKLOADS[options.workload], max(1, round(options.time_limit_s * 1000)) * MS
    latency = {"distribution": options.latency_dist, "mean": duration_text(round(options.latency_ms * MS))}
    interval_ns = round(options.nemesis_interval_s * SECOND)
    steps = nemesis_steps(
        options.nemeses, seed=seed, servers=options.servers, duration_ns=duration_ns, interval_ns=interval_ns
    )
    checks = _level_checks(options) if workload.checks is None else workload.checks
    program: dict[str, Any] = {"command": options.command, "clock": options.clock, "date": options.date}
    program["env"] = options.env or None
    program["inherited_variables"] = list(options.inherited_variables) or None
    expect = [] if options.availability is None else [f"ok_fraction >= {_decimal(options.availability)}"]
    for option, bound in options.bounds.items():
        unit = "ms" if BOUNDS[option].endswith("_ms") else ""
        expect.append(f"{BOUNDS[option]} < {_decimal(bound)}{unit}")
    document = {
        "name": options.workload,
        "seed": seed,
        "cluster": {"nodes": options.servers, "latency": latency},
        "system": {"program": {key: value for key, value in program.items() if value is not None}},
        "workload": {workload.key: _workload_settings(options)},
        "duration": duration_text(duration_ns),
        "chaos": steps or None,
        "final": {"wait": "10s"} if workload.has_final_reads or "replicated" in checks else None,
        "check": list(checks) or None,
        "expect": expect or None,
    }
    return {key: value for key, value in document.items() if value is not None}


def _level_checks(options: Options) -> list[Any]:
    """The checks of the consistency models. Only the common ones have a checker of their name."""
    others = [level for level in options.consistency_models if level not in NAMED]
    checks: list[Any] = [level for level in options.consistency_models if level not in others]
    if others:
        checks.append({options.workload.removeprefix("txn-"): {"consistency": others}})
    if options.servers > 1 and "strict-serializable" not in options.consistency_models:  # which implies it
        checks.append("replicated")
    return checks


def _workload_settings(options: Options) -> dict[str, Any]:
    settings: dict[str, Any] = {"clients": options.clients, "rate": f"{_decimal(max(LOWEST_RATE, options.rate))}/s"}
    settings["routing"] = {"choose": "session", "failover": "never"}  # as Maelstrom's clients
    if options.workload == "lin-kv":
        settings["timeout"] = duration_text(max(SECOND, round(10 * options.latency_ms * MS)))
    own = {name: getattr(options, name) for name in WORKLOADS[options.workload].settings}
    return settings | {name: value for name, value in own.items() if value is not None}


def _decimal(number: float) -> str:
    """A number without an exponent or trailing zeros."""
    return f"{number:.9f}".rstrip("0").rstrip(".")
