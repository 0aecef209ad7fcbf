"""The options that the commands of `splitbrain maelstrom` share. Most are those of `maelstrom test`."""

import math
import os
import re
import shlex
from collections.abc import Callable
from pathlib import Path
from typing import Any, get_args

import click

from splitbrain.actors.programs.topologies import Shape as TopologyShape
from splitbrain.cluster.models.distributions import Shape
from splitbrain.experiments.define.spec.program_checks import few_clients
from splitbrain.experiments.measure.checkers.linearizable.models import UnusableModel
from splitbrain.experiments.measure.checkers.transactions.levels import level_named
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.maelstrom.experiment import BOUNDS, KEY_SETTINGS, WORKLOADS, Options
from splitbrain.experiments.tools.maelstrom.nemesis import NEMESES, PARTITIONS
from splitbrain.experiments.views.terminal.output import warn
from splitbrain.experiments.views.terminal.whole_number import WholeNumber

DEFAULT_SERVERS = 5
MOST_FAULTS = 1_000  # of one nemesis in a run, on average
LOG_VARIABLES = ("RUST_LOG", "LOG_LEVEL", "LOGLEVEL")  # whoever sets one expects the program to get it
IGNORED_VALUES = ("--username", "--password", "--ssh-private-key", "--ssh-port")
IGNORED_FLAGS = ("--no-ssh", "--strict-host-key-checking", "--leave-db-running", "--logging-json")


class Number(click.FloatRange):
    """A range of numbers without NaN."""

    name = "number"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> float:
        number: float = super().convert(value, param, ctx)
        if math.isnan(number):
            self.fail("it must be a number", param, ctx)
        return number

    def _describe_range(self) -> str:
        return f"{self.min:g} to {self.max:,.0f}"


class Concurrency(click.ParamType[tuple[int, bool]]):
    """A number of client processes, and whether it counts for each server."""

    name = "n"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> tuple[int, bool]:
        if not (match := re.fullmatch(r"([1-9][0-9]{0,8})(n?)", value)):
            self.fail(f"{value!r} is neither a number such as 10, nor 2n for two clients a server", param, ctx)
        return int(match[1]), bool(match[2])


class Share(click.ParamType[float]):
    """A share from 0 to 1, or `total`."""

    name = "share"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> float:
        if not re.fullmatch(r"total|0|0?\.[0-9]+|1(\.0*)?", value):
            self.fail(f"{value!r} is neither total nor a fraction from 0 to 1, such as 0.9", param, ctx)
        return 1.0 if value == "total" else float(value)


class Names(click.ParamType[tuple[str, ...]]):
    """A list of names with commas. `canonical` gives the usual spelling of one, and refuses an unknown one."""

    def __init__(self, name: str, canonical: Callable[[str], str]) -> None:
        self.name, self.canonical = name, canonical

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> tuple[str, ...]:
        try:
            return tuple(dict.fromkeys(self.canonical(name.strip()) for name in value.split(",")))
        except UnusableModel as error:
            self.fail(str(error), param, ctx)


FAULTS, MODELS = Names("faults", click.Choice((*NEMESES, "none"))), Names("models", level_named)


def _option(*names: str, **settings: Any) -> Callable[[Any], Any]:
    return click.option(*names, show_default=True, **settings)


_OPTIONS = (
    click.argument("arguments", nargs=-1),
    _option("-w", "--workload", type=click.Choice(tuple(WORKLOADS)), default="lin-kv", help="What the clients do."),
    _option("--bin", "program", required=True, metavar="FILE", help="The program; its arguments follow `--`."),
    _option("--node-count", type=WholeNumber(1), help=f"How many servers run; default: {DEFAULT_SERVERS}."),
    _option("-n", "--node", "node_names", multiple=True, hidden=True),
    _option("--nodes", hidden=True),
    _option("--nodes-file", type=click.File(errors="replace"), hidden=True),
    _option("--concurrency", type=Concurrency(), default="1n", help="Client processes; 2n means two a server."),
    _option("--rate", type=Number(0, 1e6), default=5, help="Requests a second, of all clients together."),
    _option("--time-limit", type=Number(0.001, 1e6), default=60, help="Seconds in which clients send requests."),
    _option("--latency", type=Number(0, 1e6), default=0, help="The mean delay between servers, in ms."),
    _option("--latency-dist", type=click.Choice(get_args(Shape)), default="constant", help="Its distribution."),
    _option("--nemesis", type=FAULTS, help=f"Any of {', '.join(NEMESES)}, with commas; or none."),
    _option("--nemesis-interval", type=Number(0.001, 1e6), default=10, help="Mean seconds between faults and heals."),
    _option("--topology", type=click.Choice(get_args(TopologyShape)), default="grid", help="For broadcast."),
    _option("--availability", type=Share(), help="The fraction of requests that must succeed: total, or 0 to 1."),
    _option("--consistency-models", type=MODELS, default="strict-serializable", help="For transactions."),
    _option("--key-count", type=WholeNumber(1), help="Keys in use at a time, for transactions and kafka."),
    _option("--max-txn-length", type=WholeNumber(1), help="Maximum operations in a transaction."),
    _option("--max-writes-per-key", type=WholeNumber(1), help="The writes after which a key is retired."),
    _option("--test-count", type=WholeNumber(1), default=1, help="Runs of `test`, up to the first that is not valid."),
    _option("--log-stderr", is_flag=True, help="Print the servers' standard error after each run of `test`."),
    _option("--log-net-send", is_flag=True, help="Print each message of `test`, at the time when it is sent."),
    _option("--log-net-recv", is_flag=True, help="Print each message of `test`, at the time when it is received."),
    _option("--seed", type=WholeNumber(0, 1 << 62), default=1, help="The first run's seed."),
    _option("--clock", type=click.Choice(("auto", "virtual", "real")), help="Default: virtual, where that works."),
    _option("--date", metavar="DATE", help="The date at which virtual time begins; default: 2035-01-01."),
    _option(
        "--env",
        multiple=True,
        metavar="NAME[=VALUE]",
        help="Set an environment variable for the program. Without a value, yours is passed on.",
    ),
    _option("--max-msgs-per-op", type=Number(0, 1e6), help="Fail unless msgs-per-op between servers is below this."),
    _option(
        "--max-median-latency", type=Number(0, 1e6), help="Fail unless the median stable latency, in ms, is below this."
    ),
    _option("--max-latency", type=Number(0, 1e6), help="Fail unless the longest stable latency, in ms, is below this."),
    *(_option(name, hidden=True, expose_value=False) for name in IGNORED_VALUES),
    *(_option(name, hidden=True, expose_value=False, is_flag=True) for name in IGNORED_FLAGS),
)


def maelstrom_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add the options of `maelstrom test`."""
    for option in reversed(_OPTIONS):
        command = option(command)
    return command


def options_of(given: dict[str, Any]) -> Options:
    """Interpret the values of `maelstrom_options`. Raises BadRequest."""
    servers = given["node_count"] or _named_servers(given) or DEFAULT_SERVERS
    nemeses = tuple(name for name in given["nemesis"] or () if name != "none")
    clients, is_for_each = given["concurrency"]
    if nemeses and given["time_limit"] > 2 * MOST_FAULTS * given["nemesis_interval"]:
        raise BadRequest(f"--nemesis-interval: that makes more than {MOST_FAULTS:,} faults; raise it")
    if servers == 1 and (idle := [name for name in nemeses if name in PARTITIONS]):
        warn(f"--nemesis {','.join(idle)} has no effect on one server")
    if clients < servers and not is_for_each:
        warn(f"--concurrency: {few_clients(clients, servers)}; use 1n or more")
    environment = _environment(given["env"])
    return Options(
        workload=given["workload"],
        command=shlex.join((_program(given["program"]), *given["arguments"])),
        servers=servers,
        clients=clients * servers if is_for_each else clients,
        rate=given["rate"],
        time_limit_s=given["time_limit"],
        latency_ms=given["latency"],
        nemeses=nemeses,
        nemesis_interval_s=given["nemesis_interval"],
        availability=given["availability"],
        consistency_models=given["consistency_models"],
        env={name: value for name, value in environment.items() if value is not None},
        inherited_variables=tuple(name for name, value in environment.items() if value is None),
        bounds=_bounds(given),
        **{name: given[name] for name in ("latency_dist", "topology", "clock", "date", *KEY_SETTINGS)},
    )


def _environment(variables: tuple[str, ...]) -> dict[str, str | None]:
    """The values of --env; None for a variable that is inherited, whose value must not be stored. Raises BadRequest."""
    environment = {}
    for variable in variables:
        name, equals, value = variable.partition("=")
        if not equals and name not in os.environ:
            raise BadRequest(f"--env: {name!r} is not set here; write NAME=VALUE")
        environment[name] = value if equals else None
    for name in LOG_VARIABLES:
        if name in os.environ and name not in environment:
            warn(f"the program does not inherit {name}; add --env {name}")
    return environment


def _bounds(given: dict[str, Any]) -> dict[str, float]:
    """The values of the options in BOUNDS. Raises BadRequest."""
    values = {option: given[option.removeprefix("--").replace("-", "_")] for option in BOUNDS}
    bounds = {option: value for option, value in values.items() if value is not None}
    for option in bounds:
        if option.endswith("latency") and given["workload"] not in ("broadcast", "g-set"):
            raise BadRequest(f"{option}: only broadcast and g-set have stable latencies; leave it out")
    return bounds


def _program(path: str) -> str:
    """The absolute path of a file. A bare name that is no file is left to be looked up in PATH."""
    return os.path.abspath(Path(path).expanduser()) if "/" in path or os.path.isfile(path) else path


def _named_servers(given: dict[str, Any]) -> int:
    """How many servers --node, --nodes and --nodes-file name."""
    listed = f"{given['nodes'] or ''} {given['nodes_file'].read() if given['nodes_file'] else ''}"
    names = dict.fromkeys((*given["node_names"], *listed.replace(",", " ").split()))
    if not names and (given["nodes"] is not None or given["nodes_file"]):
        raise BadRequest("--nodes and --nodes-file must name a node; or use --node-count")
    if set(names) != {f"n{number}" for number in range(len(names))}:
        warn(f"only the number of the nodes is used; their names are n0 to n{len(names) - 1}")
    return len(names)
