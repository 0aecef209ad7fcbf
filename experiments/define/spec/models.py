"""The experiment file as models: the allowed keys and values, with their defaults.

Extensible tables (systems, workloads, faults) become models with one optional field per row, so that an unknown name is
reported as an unknown key.
"""

from collections.abc import Mapping
from functools import cache, partial
from typing import Annotated, Any, Literal, Self, TypeAlias

import msgspec

from splitbrain.actors.settings import SECOND
from splitbrain.actors.systems import SYSTEMS
from splitbrain.cluster.journal import RecordLevel
from splitbrain.cluster.models.cpu import CpuModel
from splitbrain.cluster.settings import ONLY_IN_PLANS, ClusterSettings
from splitbrain.experiments.define.spec.fields import (
    Bandwidth,
    CapacityFile,
    Duration,
    Figure,
    Latency,
    Seeds,
    Share,
    keys_of,
    settings_model,
)
from splitbrain.experiments.define.spec.file_model import FileModel, Part, create_model, fields_of, key, kind_of
from splitbrain.experiments.define.spec.kinds import (
    Kind,
    Limited,
    Limits,
    ListOf,
    MappingOf,
    Mistake,
    OneOf,
    Parts,
    Prepared,
    Schema,
)
from splitbrain.experiments.define.spec.problem import Path
from splitbrain.experiments.define.spec.products import like_key, pasted
from splitbrain.experiments.define.spec.quantities import MAX_WHOLE
from splitbrain.experiments.define.spec.schedule import AFFECTED, MAX_STEPS, by_mix, chaos_model, choice, step_model
from splitbrain.experiments.define.spec.short_forms import long_choice
from splitbrain.experiments.define.spec.sizing import SizeFile
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.workloads import WORKLOADS

MAX_NODES = 10_000
MAX_REPEATS = 100_000
MAX_CLAIMS = 100
MAX_VARIED = 1_000  # most entries in `hunt.vary` and in the lists under `hunt`
MAX_ORDER = 100_000  # steps
NAME = r"^[A-Za-z0-9][A-Za-z0-9._-]{0,79}$"
_Servers: TypeAlias = Annotated[int, msgspec.Meta(le=MAX_NODES)]
OWN_SYSTEM: dict[str, Any] = {
    "use": (str | None, key(default=None, description="a system of your own: path/to/file.py:ClassName")),
    "with_": (dict[str, Any] | None, key(default=None, alias="with", description="its settings")),
    "mutant": (
        str | None,
        key(default=None, description="a deliberately faulty version of the system, to run in its place"),
    ),
}
OWN_WORKLOAD: dict[str, Any] = {
    "use": (
        str | None,
        key(default=None, description="one of your own: path/to/file.py:ClassName"),
    ),
    "with_": (dict[str, Any] | None, key(default=None, alias="with", description="its settings; optional")),
    "service": (
        str | None,
        key(default=None, description="the service that its clients call; by default the first one"),
    ),
}
LISTED_WORKLOAD: dict[str, Any] = {
    "name": (str | None, key(default=None, pattern=NAME)),
    "keyspace": (
        str | None,
        key(
            default=None,
            pattern=NAME,
            description="workloads with the same keyspace share their keys; by default the workload's name",
        ),
    ),
}


class CpuFile(FileModel):
    """The CPU time that a server needs to handle a message. Each core handles one message at a time."""

    message: Duration = key(default=0, description="CPU time for each message", written="0s")
    byte: Duration = key(default=0, description="CPU time for each byte of the encoded message", written="0s")
    request: Duration = key(
        default=0, description="extra CPU time for each request from a client or a service", written="0s"
    )
    cores: int = key(default=1, ge=1, le=1024, description="messages that a server works on at once")

    def model(self) -> CpuModel:
        """The CPU that a fabric simulates."""
        return CpuModel(message_ns=self.message, byte_ns=self.byte, request_ns=self.request, cores=self.cores)


class ClusterFile(FileModel):
    """The keys of `cluster:` that files write differently from the fields of `ClusterSettings`."""

    nodes: int | None = key(default=None, ge=1, le=MAX_NODES, description="the number of servers, all in one region")
    regions: dict[str, _Servers] | None = key(
        default=None,
        description="the number of servers in each region or zone, or a list for one each; replaces `nodes`",
    )
    latency: Latency | None = key(
        default=None, description="the network latency; by default lan, or aws-2025 with regions"
    )
    inside_region: Duration | None = key(
        default=None, description="the round trip inside each region; by default the profile's"
    )
    disk_throughput: Bandwidth | None = key(default=None, description="how fast a sync writes to disk")
    cpu: CpuFile | None = key(default=None, description="CPU time to handle a message; by default none")
    capacity: CapacityFile | None = key(
        default=None,
        description="a file from `splitbrain calibrate`; simulated servers then share one such machine",
    )
    bandwidth: Bandwidth | None = key(
        default=None, description="the speed of each server's network card; by default unlimited"
    )
    density: int | None = key(
        default=None,
        ge=1,
        le=MAX_WHOLE,
        description="servers per worker process on Ray; by default 1, and over 16 servers share 16 processes, or one "
        "per core of a Ray cluster",
    )


CLUSTER_OTHERWISE = (
    "regions",
    "latency",
    "inside_region_rtt_ns",
    "disk_throughput_bytes_s",
    "cpu_message_ns",
    "cpu_byte_ns",
    "cpu_request_ns",
    "cpu_cores",
    "capacity",
    "bandwidth_bits_s",
    "density",
    *ONLY_IN_PLANS,
)
"""Fields of `ClusterSettings` that `ClusterFile` writes differently or lacks. All others are used directly as keys."""


@cache
def cluster_model() -> type[ClusterFile]:
    """The model of `cluster:`, with all its keys."""
    keys: Any = keys_of(ClusterSettings, CLUSTER_OTHERWISE)
    purpose = "Where the nodes are, and the network between them."
    model: type[ClusterFile] = create_model("ClusterFile", keys, base=ClusterFile, about=purpose)
    return model


class ServiceFile(FileModel):
    """One of several services: where its servers are. The keys for its system are added from the tables."""

    nodes: int | None = key(
        default=None, ge=1, le=MAX_NODES, description="the number of its servers, all in one region; by default 1"
    )
    regions: dict[str, _Servers] | None = key(
        default=None, description="its servers in each region or zone; instead of nodes"
    )
    cpu: CpuFile | None = key(default=None, description="its servers' CPU time per message; by default the cluster's")
    groups: int | None = key(
        default=None,
        ge=1,
        le=MAX_WHOLE,
        description="beside raft: many groups over these servers, each with a range of the keys",
    )


PLACED = tuple(fields_of(ServiceFile))
"""Keys of a service that are not about its system."""


class ClaimFile(FileModel):
    """A claim from a text, to be compared with the measurement."""

    id: str = key(pattern=NAME, description="the claim's number, such as C19")
    says: str = key(description="the statement, in short")
    kind: Literal["text", "beyond", "other-inputs"] = key(
        default="text",
        description="text: part of the claim; beyond: a further check; other-inputs: under other assumptions",
    )
    headline: bool = key(default=False, description="whether it decides the claim's headline in `splitbrain claims`")
    metric: str = key(default="", description="the metric that measures it, with labels; with variants, variant.metric")
    figure: Figure | None = key(default=None, description="the claimed value, with its unit")
    at_least: Figure | None = key(default=None, description="a lower bound for every run, instead of `figure`")
    at_most: Figure | None = key(default=None, description="an upper bound for every run, instead of `figure`")
    shown_by: str = key(default="", description="the line of `expect` that tests it, instead of `metric` and `figure`")
    measures: str = key(default="", description="what is measured, in words; by default the metric's name")
    input: str = key(
        default="", description="the settings that determine the value, or that differ from the claim's assumptions"
    )
    within: Share = key(
        default=0.1,
        description="how far the measured median may differ from `figure`",
        written="10%",
    )
    verdict: Literal["holds", "disagrees", "unjudged"] = key(
        default="holds", description="the expected result; any other result fails the file"
    )
    because: str = key(default="", description="why the measurement disagrees")


class OptionsFile(FileModel):
    """The options that every checker with options takes."""

    of: str | None = key(default=None, description="the service whose calls it checks, as in: linearizable of db")


class LinearizableFile(OptionsFile):
    """The options of the linearizability checker."""

    model: str | None = key(default=None, description="the model to check against; by default the workload's model")


class ConsistencyFile(OptionsFile):
    """The options of a checker of transactions."""

    consistency: list[str] | None = key(
        default=None, description="the isolation levels that must hold, by Elle's names; by default strict-serializable"
    )


class WithinFile(OptionsFile):
    """The options of a checker that allows some time."""

    within: Duration = key(description="the checker's time bound")


class CheckFile(FileModel):
    """One checker with its options: see `check_model`."""

    use: str | None = key(default=None, description="a check of your own: path/to/file.py:function")
    any_order: bool | None = key(
        default=None,
        description="with use: the check holds for any delays and wherever a run ends, so it also applies to "
        "interleavings",
    )


class HuntFile(FileModel):
    """Settings for `splitbrain hunt`; a plain run ignores them."""

    vary: dict[str, list[Any]] = key(
        default={}, max_length=MAX_VARIED, description="dotted paths, each with the values from which a run draws one"
    )
    calm: Duration = key(
        default=0,
        description="the recovery phase: the last part of the run, without faults; "
        "added for `liveness` and `stable-leader` if not set",
        written="0s",
    )
    outside: list[Any] = key(
        default=[], max_length=MAX_VARIED, description="faults without a time, one of which may outlast `calm`"
    )
    answers: list[str] = key(
        default=[], max_length=MAX_VARIED, description="conditions that trigger random faults, such as leader changes"
    )
    themes: list[str] = key(
        default=[],
        max_length=MAX_VARIED,
        description="combinations of adversaries, such as topple + reorganise; each run uses one, and no other faults",
    )
    sometimes: list[str] = key(
        default=[],
        description='conditions that some run must meet, such as elections >= 2 or node logs "TEXT"; the hunt reports '
        "those that none met",
    )


class FinalFile(FileModel):
    """The phase after `duration`: all faults are healed, the system gets a wait, then clients read from each server."""

    wait: Duration | None = key(
        default=None,
        description="the idle time before the reads; by default what the system needs to settle, from 10s to 2m",
    )
    timeout: Duration = key(
        default=30 * SECOND, description="how long all final reads may take, with their retries", written="30s"
    )


class OrderStepFile(FileModel):
    """A step of an order, with exactly one of the first eleven keys. A step that is not possible is skipped."""

    deliver: str | None = key(
        default=None, description="a message's type, `call F` or `reply to F`; twice duplicates it"
    )
    drop: str | None = key(default=None, description="as deliver; it does not arrive in the final phase either")
    timer: str | None = key(default=None, description="a timer's name; the clock moves to its deadline")
    request: str | None = key(default=None, description="a client's function, or next for its workload's next call")
    crash: str | None = key(default=None, description="a server, which loses all writes that are not synced")
    start: str | None = key(default=None, description="a server that has crashed")
    stall: str | None = key(default=None, description="a server whose syncs don't end until sync names it")
    sync: str | None = key(default=None, description="a server whose disk was stalled")
    cut: str | None = key(default=None, description="a node whose link with `to` loses all messages, both ways")
    heal: str | None = key(default=None, description="a node whose link with `to` was cut")
    wait: Duration | None = key(default=None, description="time passes, and everything scheduled in it is delayed")
    from_: str | None = key(default=None, alias="from", description="a message's sender; a request's client, else c1")
    to: str | None = key(default=None, description="the receiver of a message or a request; a link's other end")
    nth: int = key(default=1, ge=1, le=MAX_WHOLE, description="which message of this name on this link")
    node: str | None = key(default=None, description="whose timer it is")
    key_: str = key(default="", alias="key", description="a request's key")
    value: Any = key(default=None, description="a request's value")


class ExperimentFile(FileModel):
    """The keys of a file; `file_model` adds those that depend on the tables."""

    name: str = key(pattern=NAME, description="the experiment's name: letters, digits, dots, dashes")
    description: str = key(default="", description="what the experiment shows, in a sentence")
    cluster: ClusterFile = key(description="where the nodes are, and the network between them")
    system: Any = key(default=None, description="the system that runs on the servers")
    services: Any = key(default=None, description="several systems that call one another; replaces `system`")
    workload: Any = key(default=None, description="what the clients do")
    duration: Duration = key(description="how long the run lasts, without a final phase")
    warm_up: Duration = key(
        default=0,
        description="the first part of the run, which metrics leave out",
        written="0s",
    )
    final: FinalFile | None = key(
        default=None, description="a phase after `duration` that heals all faults, waits, and reads all keys"
    )
    seed: Seeds = key(
        default=(1,),
        description="the first run's seed, or a list with one for each run",
        written=1,
    )
    repeat: int = key(default=1, ge=1, le=MAX_REPEATS, description="the number of runs, with consecutive seeds")
    chaos: Any = key(default=[], description="the faults, and when they happen")
    max_affected: AFFECTED = key(
        default=None,
        description="the most servers that may be down at once; by default a minority for random steps and rollouts",
    )
    order: list[OrderStepFile] | None = key(
        default=None,
        max_length=MAX_ORDER,
        description="an interleaving, as hunts write it: every event of the run, in place of `chaos` and latencies; "
        "the run ends with it",
    )
    order_after: int | None = key(
        default=None,
        ge=0,
        le=MAX_WHOLE,
        description="how many simulator events run normally, with `chaos`, before `order` takes over",
    )
    check: list[Any] = key(
        default=[], description="checkers that the run must pass; your own as path/to/file.py:function"
    )
    metrics: list[str] = key(default=[], description="metrics of your own, each as path/to/file.py:function")
    expect: list[str] = key(default=[], description="conditions on the metrics and checks")
    crash_points: Literal["all"] | None = key(
        default=None, description="repeat and check the run once for each disk write, with a crash at that write"
    )
    record: RecordLevel = key(
        default="events", description="how much is recorded; each level includes the earlier ones"
    )
    hunt: HuntFile = key(default=HuntFile(), description="what a hunt varies, and what it must cover")
    claim: list[ClaimFile] = key(
        default=[], max_length=MAX_CLAIMS, description="published claims that the experiment tests"
    )
    size: SizeFile | None = key(
        default=None, description="the resources needed, as formulas that `splitbrain size` prints"
    )
    safe_with_any_timing: bool | None = key(
        default=None,
        description="whether safety is independent of timing, so that an interleaving may fire any pending timer; by "
        "default the classes decide",
    )

    @classmethod
    def model_validate(cls, value: Any) -> Self:
        """Parse a whole file, with the products that it names. Raises Unreadable with all errors."""
        return super().model_validate(pasted(value) if isinstance(value, dict) else value)


@cache
def check_model() -> type[FileModel]:
    """One checker with its options, of those that take any."""
    timed = [name for name, checker in CHECKERS.items() if checker.within_ns is not None]
    within = choice(lambda: WithinFile)
    options = {"linearizable": choice(lambda: LinearizableFile), **dict.fromkeys(timed, within)}
    options |= dict.fromkeys(("list-append", "rw-register"), choice(lambda: ConsistencyFile))
    return _one_of("Check", options, base=CheckFile)


@cache
def file_model() -> type[ExperimentFile]:
    """The model of the whole file, with all known systems, workloads and faults."""
    systems = {name: choice(partial(_system_model, name)) for name in SYSTEMS}
    system = _one_of("System", systems, OWN_SYSTEM)
    in_service = systems | {"raft": RaftOfService(systems["raft"], systems["multi-raft"])}
    service = _one_of("Service", in_service, OWN_SYSTEM, base=ServiceFile)
    kinds = {name: choice(partial(_workload_model, name)) for name in WORKLOADS}
    workload = _one_of("Workload", kinds, OWN_WORKLOAD)
    named = _one_of("NamedWorkload", kinds, OWN_WORKLOAD | LISTED_WORKLOAD)
    workloads = OneOf(
        lambda value: not isinstance(value, list),
        Prepared(_nest_user_settings, _by_name(workload)),
        ListOf(Prepared(_nest_user_settings, kind_of(named))),
    )
    steps = Limited(ListOf(Part(step_model)), Limits(max_length=MAX_STEPS))
    chaos = Prepared(by_mix, kind_of(chaos_model(step_model())))
    check = OneOf(lambda value: isinstance(value, str), kind_of(str), Part(check_model))
    kinds_of_keys: dict[str, Kind] = {
        "cluster": Part(cluster_model),
        "system": _by_name(system),
        "services": MappingOf(Prepared(groups_apart, _by_name(service))),
        "workload": workloads,
        "chaos": OneOf(lambda value: not isinstance(value, list), chaos, steps),
        "check": ListOf(check),
    }
    base = fields_of(ExperimentFile)
    keys = {name: (Annotated[Any, kind], base[name].key) for name, kind in kinds_of_keys.items()}
    keys["cluster"] = (keys["cluster"][0], base["cluster"].key._replace(default=cluster_model()()))
    model: type[ExperimentFile] = create_model("Experiment", keys, base=ExperimentFile)
    return model


@cache
def _system_model(name: str) -> type[FileModel]:
    model = settings_model(SYSTEMS[name].settings_type)
    if not (like := like_key(name)):
        return model
    with_like: type[FileModel] = create_model(model.__name__, like, base=model, about=model.__doc__)
    return with_like


def _workload_model(name: str) -> type[FileModel]:
    return settings_model(WORKLOADS[name])


def _one_of(
    name: str,
    choices: Mapping[str, Kind],
    more: Mapping[str, Any] | None = None,
    base: type[FileModel] = FileModel,
) -> type[FileModel]:
    """A model with a key for each choice, plus the keys in `more`. Later checks require exactly one choice."""
    fields = {f"{choice}_": (Annotated[Any, kind], key(default=None, alias=choice)) for choice, kind in choices.items()}
    model: type[FileModel] = create_model(name, {**(more or {}), **fields}, base=base)
    return model


def _by_name(model: type[FileModel]) -> Kind:
    """The model, or just the name of a choice whose settings all have defaults: `system: raft`."""
    return Prepared(long_choice, kind_of(model))


class RaftOfService(Kind):
    """Raft's settings. The schema also allows those of multi-raft, which `groups_apart` moves away before reading."""

    def __init__(self, alone: Kind, groups: Kind) -> None:
        self.alone = alone
        self.groups = groups

    def read(self, value: Any, path: Path, wrong: list[Mistake]) -> Any:
        return self.alone.read(value, path, wrong)

    def schema(self, parts: Parts) -> Schema:
        return {"anyOf": [self.alone.schema(parts), self.groups.schema(parts)]}


def groups_apart(value: Any) -> Any:
    """Expand {groups: 32, raft: {replicas: 3}} to the separate system {multi-raft: {groups: 32, replicas: 3}}."""
    settings = value.get("raft") or {} if isinstance(value, dict) and "raft" in value else None
    if not isinstance(settings, dict) or value.get("groups") is None:
        return value
    rest = {key: inner for key, inner in value.items() if key not in ("groups", "raft")}
    return rest | {"multi-raft": {"groups": value["groups"], **settings}}


def checks_of(file: ExperimentFile) -> dict[str, dict[str, Any]]:
    """Checker -> its options, in the order of the file."""
    checks: dict[str, dict[str, Any]] = {}
    for line in file.check:
        if place := own_place(line):
            checks[function_name(place)] = {"use": place} if line == place else line.model_dump(exclude_none=True)
        elif isinstance(line, str):
            checks.setdefault(line, {})
        else:
            for name, options in line.model_dump(exclude_none=True).items():
                if isinstance(options, dict):  # else `any_order` without `use`, which is reported elsewhere
                    service = options.pop("of", None)
                    checks[f"{name} of {service}" if service else name] = options
    return checks


def own_place(line: str | CheckFile) -> str | None:
    """The `path/to/file.py:function` in an entry of `check`; None for a built-in checker."""
    if isinstance(line, str):
        return line if ":" in line or ".py" in line else None
    return line.use


def function_name(place: str) -> str:
    """The name of an own check or metric, which is that of its function."""
    return place.rpartition(":")[2]


def built_in_checks(file: ExperimentFile) -> dict[str, dict[str, Any]]:
    """`checks_of` without the user's own."""
    return {name: options for name, options in checks_of(file).items() if "use" not in options}


def _nest_user_settings(value: Any) -> Any:
    """Expand {use: bank.py:Transfers, clients: 5} to {use: ..., with: {clients: 5}}; only that class knows its keys."""
    if not isinstance(value, dict) or "use" not in value:
        return value
    settings = {key: inner for key, inner in value.items() if key not in ("use", "with", "service", *LISTED_WORKLOAD)}
    given = value.get("with") or {}
    if not settings or not isinstance(given, dict):
        return value
    return {key: inner for key, inner in value.items() if key not in settings} | {"with": given | settings}
