"""A plan: one run of an experiment with every default filled in. `plan.json` in a run folder is one.

`experiments/define/spec` validates a file, and `unfold.py` makes one plan for each variant, repeat and seed.
A plan holds all that a fabric and the checkers need; running it again repeats the run.
"""

from collections.abc import Mapping
from typing import Annotated, Any, Literal, TypeAlias

import msgspec

from splitbrain.chaos.final_phase import FinalSettings
from splitbrain.chaos.schedule import Steady, Step
from splitbrain.cluster.fabric_table import FABRIC_TABLE, SIMULATOR
from splitbrain.cluster.journal import RecordLevel
from splitbrain.cluster.models.cpu import CpuModel
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.settings import ClusterSettings
from splitbrain.cluster.topology import ALONE
from splitbrain.experiments.define.revision import FIRST_REVISION, REVISION_KEY, too_new
from splitbrain.experiments.define.scenario import ScenarioPlan
from splitbrain.experiments.text.decoding import decode_json

FORMAT = 1
Revision: TypeAlias = Annotated[int, msgspec.Meta(ge=FIRST_REVISION)]


class PartPlan(msgspec.Struct, frozen=True, kw_only=True):
    """A system or a workload by name, with all its settings (field -> value, times in ns)."""

    name: str
    settings: dict[str, Any]


class WorkloadPlan(PartPlan, frozen=True, kw_only=True, omit_defaults=True):
    """A workload: what it is called in this experiment, its kind (`name`) and its settings."""

    called: str
    service: str = ""  # the service that its clients call; "": the first service
    keyspace: str = ""  # workloads with the same one share their keys; "": `called`

    @property
    def effective_keyspace(self) -> str:
        """Its keyspace, which is its own name unless the file gives one."""
        return self.keyspace or self.called

    @property
    def phase_rates(self) -> list[tuple[int, float]]:
        """When each of its phases begins, in ns, and its requests a second. The last phase has no end."""
        rates, from_ns = [], 0
        for phase in self.settings.get("phases") or ():
            rates.append((from_ns, phase["rate"]))
            from_ns += phase["for_ns"]
        return rates


class ServicePlan(msgspec.Struct, frozen=True, kw_only=True):
    """One of several services, which call one another."""

    name: str
    system: PartPlan
    servers: int  # how many; their regions are consecutive in the cluster's plan
    cpu: CpuModel | None = None  # of each server; None: the cluster's


class LikePlan(msgspec.Struct, frozen=True, kw_only=True):
    """Which of a plan's settings came from a product. It is for screens only: the plan has all values."""

    path: str  # of the key, such as system.dynamo.like
    product: str
    inherited: tuple[str, ...]  # paths as in `parameters_of`


class ClaimPlan(msgspec.Struct, frozen=True, kw_only=True):
    """A claim to verify: a value for the median of the group's runs, bounds for each run, or an expectation."""

    id: str
    says: str
    metric: str = ""  # as an expectation would name it
    figure: str = ""  # with its unit
    shown_by: str = ""  # an expectation, instead of `metric` and `figure`
    within: float = 0.1
    verdict: Literal["holds", "disagrees", "unjudged"] = "holds"  # the verdict that the file expects
    because: str = ""
    at_least: str = ""  # with its unit; one bound or both, instead of `figure`
    at_most: str = ""
    kind: Literal["text", "beyond", "other-inputs"] = "text"
    headline: bool = False  # whether it decides the headline of its claim
    measures: str = ""  # the quantity that the value measures
    input: str = ""  # the settings that determine the value, or that differ from the text's

    @property
    def figures(self) -> tuple[str, ...]:
        """`figure`, or the lower and upper bounds; empty with `shown_by`."""
        return tuple(filter(None, (self.figure, self.at_least, self.at_most)))


class Plan(msgspec.Struct, frozen=True, kw_only=True):
    """Everything that defines one run."""

    format: int = FORMAT
    revision: Revision = msgspec.field(default=FIRST_REVISION, name=REVISION_KEY)  # of the emulator that made the plan
    experiment: str
    description: str = ""
    variant: str | None = None
    matrix: dict[str, Any] = {}  # its point in the file's matrix: dotted path -> value as written
    params: dict[str, Any] = {}  # how this run differs from the file's base: dotted path -> value as written
    fabric: str = SIMULATOR  # its name in FABRIC_TABLE
    seed: int
    place: int = 0  # index among the runs of its file: variants in the file's order, each with all its seeds
    duration_ns: int
    warm_up_ns: int = 0
    final: FinalSettings | None = None  # the phase after `duration_ns`
    cluster: ClusterSettings
    system: PartPlan  # with several services, that of the first
    services: tuple[ServicePlan, ...] = ()  # where there are several; see `parts`
    workloads: tuple[WorkloadPlan, ...]
    chaos: tuple[Step, ...] = ()
    order: tuple[OrderStep, ...] | None = None  # in place of the workloads' timing, the latencies and `chaos`
    order_after: int | None = None  # the steps of the timed run before the order; None: it begins with the run
    steady_state: Steady | None = None
    stop_when: tuple[str, ...] = ()  # conditions that end the run early
    left_out: tuple[str, ...] = ()  # faults of mixes that the system can't do or does not claim to survive
    clipped: tuple[str, ...] = ()  # faults of mixes that were weakened to fit: what, from where to where, and why
    check: tuple[str, ...] = ()  # names in CHECKERS, and the user's own, whose options have `use`
    check_options: dict[str, dict[str, Any]] = {}  # by checker, as the file gives them
    metrics: dict[str, str] = {}  # the user's own: name -> path/to/file.py:function
    meters: dict[str, Literal["counter", "gauge"]] = {}  # those that the code of its systems names
    expect: tuple[str, ...] = ()  # lines that this run is judged by
    record: RecordLevel = "events"
    crash_points: Literal["all"] | None = None  # on the simulator: one more run per disk write, crashing there
    claims: tuple[ClaimPlan, ...] = ()
    group_expect: tuple[str, ...] = ()  # lines that compare variants or count runs: the whole group is judged by them
    safe_with_any_timing: bool | msgspec.UnsetType = msgspec.UNSET  # unset: the systems' classes decide
    fits_density: bool | msgspec.UnsetType = msgspec.UNSET  # on a Ray cluster, its cores decide; unset: they don't
    scenario: ScenarioPlan | msgspec.UnsetType = msgspec.UNSET  # read it with `scenario_of`
    roles_of: str | msgspec.UnsetType = msgspec.UNSET  # the service that a role without `of` means; unset: any
    likes: tuple[LikePlan, ...] | msgspec.UnsetType = msgspec.UNSET  # unset: the file has no `like`
    unlisted_checks: tuple[str, ...] | msgspec.UnsetType = msgspec.UNSET  # those in `check` for the user's invariants

    @property
    def title(self) -> str:
        return title_of(self.experiment, self.variant, self.matrix)

    @property
    def begins_with_order(self) -> bool:
        return self.order is not None and self.order_after is None

    @property
    def own_checks(self) -> dict[str, str]:
        """The user's own checks: name -> path/to/file.py:function."""
        return {name: options["use"] for name, options in self.check_options.items() if "use" in options}

    @property
    def own_functions(self) -> tuple[str, ...]:
        """The `path/to/file.py:function` of each own check and metric."""
        return (*self.own_checks.values(), *self.metrics.values())

    @property
    def parts(self) -> tuple[ServicePlan, ...]:
        """The services; a plan with one system has one, called n."""
        return self.services or (ServicePlan(name=ALONE, system=self.system, servers=len(self.cluster.regions)),)


class _Defaults(msgspec.Struct):
    defaults: int = FIRST_REVISION


def encode(plan: Plan) -> bytes:
    """The plan as indented JSON, keys in a fixed order."""
    return msgspec.json.format(msgspec.json.encode(plan), indent=2) + b"\n"


def decode(data: bytes) -> Plan:
    """Read a plan back. Raises msgspec.ValidationError if it isn't one, or has a newer format or revision."""
    if message := too_new(decode_json(data, _Defaults).defaults):
        raise msgspec.ValidationError(message)
    plan = decode_json(data, Plan)
    if plan.format > FORMAT:
        raise msgspec.ValidationError(f"format {plan.format} is newer than this splitbrain's ({FORMAT})")
    if plan.fabric not in FABRIC_TABLE:
        raise msgspec.ValidationError(f"there is no fabric {plan.fabric!r}; there are {', '.join(FABRIC_TABLE)}")
    return plan


def title_of(experiment: str, variant: str | None, matrix: Mapping[str, Any]) -> str:
    """What distinguishes a run from others of its store, apart from its seed and fabric."""
    return " ".join(filter(None, (experiment, variant, matrix_label(matrix))))


def matrix_label(matrix: Mapping[str, Any]) -> str:
    """A short label for a point of a file's matrix, such as pre_vote=true clients=8."""
    return " ".join(f"{last_word(path)}={plain_text(value)}" for path, value in matrix.items())


def point_name(plan: Plan) -> str:
    """A short label for a plan's variant and its point in the matrix."""
    return " ".join(filter(None, (plan.variant, matrix_label(plan.matrix)))) or plan.experiment


def last_word(path: str) -> str:
    """The short form of a setting's path; with the service's name if there are several."""
    parts = path.split(".")
    return f"{parts[1]}.{parts[-1]}" if parts[0] == "services" and len(parts) > 2 else parts[-1]


def plain_text(value: Any) -> str:
    """A value as a file would write it."""
    return str(value).lower() if isinstance(value, bool) or value is None else str(value)
