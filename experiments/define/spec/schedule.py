"""The model of a file's schedule: the keys of a step. `splitbrain.chaos.schedule` defines their meaning.

A step names exactly one fault, or a block of steps, or a wait. Steps nest, so the model is recursive.
"""

from collections.abc import Callable, Iterator
from functools import cache, partial
from typing import Annotated, Any

from splitbrain.actors.settings import Unit
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.schedule import MINORITY, Limit, Step
from splitbrain.cluster.control import DuringCall
from splitbrain.experiments.define.spec import quantities
from splitbrain.experiments.define.spec.fields import UNIT_TYPES, Duration, keys_of, read_as, settings_model
from splitbrain.experiments.define.spec.file_model import FileModel, Part, create_model, fields_of, key, kind_of
from splitbrain.experiments.define.spec.kinds import Kind, Limits, ListOf, Maybe, OneOf, Prepared, Text, Words
from splitbrain.experiments.define.spec.messages import shown
from splitbrain.experiments.define.spec.problem import Path
from splitbrain.experiments.define.spec.short_forms import NESTING

MAX_STEPS = 10_000
NAME = r"^[A-Za-z0-9][A-Za-z0-9._-]{0,79}$"
BLOCKS = (*NESTING, "wait")
JITTER = "jitter"  # with a time as its value this key is the jitter of `every`; otherwise it is the fault


class RandomTimes(FileModel):
    """When a step happens at random: exponential times, drawn from the seed."""

    between: Duration = key(description="the mean time from a heal to the next injection")
    heal: Duration | None = key(
        default=None, description="the mean time until it heals; instead of for, also on a block"
    )


class TimeRange(int):
    """A range such as 1s..3s. As a number it is its upper end in ns, which is what limits apply to."""

    least_ns: int


def children_of(path: Path, step: Any) -> Iterator[tuple[Path, Any]]:
    """The steps directly inside a block, with their paths; none for any other step."""
    for block in NESTING:
        for index, child in enumerate(getattr(step, block) or ()):
            yield (*path, block, index), child


def earliest_ns(time_ns: int) -> int:
    """A time, or the lower end of a range."""
    return time_ns.least_ns if isinstance(time_ns, TimeRange) else time_ns


def first_time_ns(step: Any) -> int | None:
    """The earliest time of a top-level step; None if only the run shows it."""
    return next((earliest_ns(time_ns) for time_ns in (step.at, step.start, step.every) if time_ns is not None), None)


def _after(value: Any) -> str | tuple[str, ...] | None:
    if value is None or isinstance(value, str):
        return value
    if not isinstance(value, list) or not value or not all(isinstance(name, str) for name in value):
        raise ValueError(f"{shown(value)} names no steps; write a step's name, or several as in [cut, deploy]")
    return tuple(value)


def _sync(value: Any) -> Any:
    if value != "sync":
        raise ValueError(f"{shown(value)} is not sync; name a system call as in during: {{call: rename}}")
    return value


def _time_or_range(value: Any) -> int:
    if not isinstance(value, str) or ".." not in value:
        return quantities.duration_ns(value)
    least_ns, most_ns = quantities.duration_range_ns(value)
    if least_ns > most_ns:
        raise ValueError("the range ends before it begins; write the smaller time first")
    if least_ns == most_ns:
        return most_ns
    times = TimeRange(most_ns)
    times.least_ns = least_ns
    return times


def _until(value: Any) -> int | str | None:
    """Parse `until`: a time, or else a condition, which `schedule_checks` validates later."""
    if isinstance(value, str) and not value[:1].isdigit():
        return " ".join(value.split())
    return None if value is None else quantities.duration_ns(value)


def _affected(value: Any) -> Any:
    if (beyond := Limits(le=quantities.MAX_WHOLE).out_of_range(value)) is not None:
        raise ValueError(beyond)
    if value in (None, "all", MINORITY) or (isinstance(value, int) and not isinstance(value, bool) and value >= 1):
        return value
    raise ValueError(f"{shown(value)} is not a limit; write a number of servers, minority or all")


AFTER: Any = read_as(
    _after,
    {
        "anyOf": [{"type": ["string", "null"]}, {"type": "array", "items": {"type": "string"}, "minItems": 1}],
        "examples": ["cut"],
        "description": "a step's name, or a list of them",
    },
)
UNTIL: Any = read_as(
    _until, {"type": "string", "examples": ["30s", "leader changes"], "description": "a time, or a condition"}
)
AFFECTED: Any = read_as(
    _affected,
    {
        "anyOf": [{"type": "integer", "minimum": 1, "maximum": quantities.MAX_WHOLE}, {"enum": [MINORITY, "all"]}],
        "description": "a whole number, minority or all",
    },
)
TIME_OR_RANGE: Any = read_as(_time_or_range, kind_of(UNIT_TYPES[Unit.DURATION_RANGE]).schema({}))
SYNC = Text(_sync, Words(("sync",)).schema({}))
DURING: Any = Annotated[
    Any, Maybe(OneOf(lambda value: isinstance(value, dict), Part(lambda: settings_model(DuringCall)), SYNC))
]
TEXT = str | None

STEP_OTHERWISE = (
    "fault",
    "settings",
    "label",
    "key",
    "at_ns",
    "for_ns",
    "wait_ns",
    "shortest_ns",
    "jitter_ns",
    "between_ns",
    "heal_ns",
    "after",
    "until_ns",
    "until",
    "max_affected",
    "sequence",
    "together",
    "one_of",
    "during",
)
"""Fields of a `Step` that a file writes differently. All other fields are used directly as keys."""

STEP_KEYS: dict[str, Any] = {
    "name": (
        TEXT,
        key(default=None, pattern=NAME, description="a name by which other steps and the results refer to this step"),
    ),
    "at": (TIME_OR_RANGE | None, key(default=None, description="inject the fault once, at this time")),
    "for_": (
        TIME_OR_RANGE | None,
        key(default=None, alias="for", description="heal the fault after this long; by default at the end of the run"),
    ),
    "wait": (TIME_OR_RANGE | None, key(default=None, description="do nothing for this long")),
    "after": (
        AFTER,
        key(default=None, description="inject the fault whenever this step, or all of these steps, have ended"),
    ),
    **keys_of(Step, STEP_OTHERWISE),
    "during": (
        DURING,
        key(
            default=None,
            description="inject the fault only during a disk sync of its nodes, or just before a system call: {call: "
            "rename}",
        ),
    ),
    "random": (
        RandomTimes | None,
        key(
            default=None,
            description="inject the fault at random times: {between: 20s, heal: 3s} are the mean times to an "
            "injection and to its heal",
        ),
    ),
    "until": (
        UNTIL,
        key(default=None, description="heal the fault at this time of the run, or when this condition becomes true"),
    ),
    "max_affected": (
        AFFECTED,
        key(default=None, description="the most servers that may be down at once; by default the file's limit"),
    ),
    "fault": (TEXT, key(default=None, description="a fault of your own: path/to/file.py:ClassName")),
    "with_": (dict[str, Any] | None, key(default=None, alias="with", description="the settings of your fault")),
}


MORE_STEP_KEYS = {
    "jitter": ("a time such as 150ms or 2s", "jitter: 2s", "with every: delay each injection by up to this, at random"),
    "sequence": (
        "a list of steps",
        "sequence: [{wait: 1s}, {crash: {nodes: n1}, for: 2s}]",
        "run these steps one after another",
    ),
    "together": (
        "a list of steps",
        "together: [{wait: 3s}, {pause: {nodes: n1}}]",
        "run these steps at once, until all have ended",
    ),
    "one_of": (
        "a list of steps",
        "one_of: [{pause: {nodes: n1}}, {surge: {factor: 3}}]",
        "run one of these steps, chosen at random each time",
    ),
}
"""Key -> (allowed values, example, purpose), for the keys that the model of a step adds to STEP_KEYS."""


@cache
def step_model() -> type[FileModel]:
    """The model of a step, with all known faults."""
    fields: dict[str, tuple[Any, Any]] = {}
    for name in FAULTS:
        settings = choice(partial(_fault_model, name))
        if name == JITTER:
            settings = OneOf(lambda value: isinstance(value, str), kind_of(Duration), settings)
        fields[f"{name}_"] = (Annotated[Any, settings], key(default=None, alias=name))
    steps = Annotated[Any, Maybe(ListOf(Part(step_model)))]
    blocks = {"sequence": "steps one after another", "together": "steps at once", "one_of": "steps, one of them drawn"}
    for block, description in blocks.items():
        fields[block] = (steps, key(default=None, min_length=1, max_length=MAX_STEPS, description=description))
    model: type[FileModel] = create_model("Step", STEP_KEYS | fields)
    return model


def _fault_model(name: str) -> type[FileModel]:
    """The model of a fault's settings. Built on demand, since most files use few faults."""
    return settings_model(FAULTS[name])


def choice(model: Callable[[], type[FileModel]]) -> Kind:
    """The `Kind` for the settings under a name from a table; without a value, all have their defaults."""
    return Prepared(lambda value: {} if value is None else value, Maybe(Part(model)))


def jitter_of(step: Any) -> int | None:
    """The largest delay that `jitter` adds to the times of `every`, in ns; None if it is not set."""
    value = getattr(step, f"{JITTER}_")
    return value if isinstance(value, int) else None


def servers_of(limit: int | str | None, servers: int) -> Limit | None:
    """A value of `max_affected` as a plan has it; None if it is not set."""
    if isinstance(limit, str):
        return servers if limit == "all" else MINORITY
    return limit


class SteadyFile(FileModel):
    """The condition that must hold before chaos starts."""

    condition: str = key(description="such as: leader elected")
    timeout: Duration = key(default=10_000_000_000, written="10s", description="how long to wait for it")


def _steady(value: Any) -> Any:
    return {"condition": value} if isinstance(value, str) else value


class ChaosFile(FileModel):
    """The steps, and the settings for all of them."""

    steps: list[Any] = key(default=[], max_length=MAX_STEPS, description="the faults, and when they happen")
    mixes: list[str] = key(
        default=[], max_length=MAX_STEPS, description="built-in schedules; see `splitbrain list mixes`"
    )
    steady_state: Annotated[SteadyFile | None, Prepared(_steady, Maybe(Part(lambda: SteadyFile)))] = key(
        default=None,
        description="a condition that must hold before faults start; if it is met late, all steps are delayed",
    )
    stop_when: list[str] = key(default=[], description="conditions that heal all faults and end the run early")
    beyond_fault_model: bool = key(
        default=False, description="also inject faults that the system does not claim to tolerate"
    )


def chaos_model(step: type[FileModel]) -> type[FileModel]:
    """The model of `chaos:` as a mapping: steps, mixes and the settings for all of them."""
    steps: Any = list[step]  # type: ignore[valid-type]
    declared = fields_of(ChaosFile)["steps"].key
    model: type[FileModel] = create_model("Chaos", {"steps": (steps, declared)}, base=ChaosFile)
    return model


@cache
def mix_model() -> type[FileModel]:
    """The model of a file in chaos/mixes."""
    steps: Any = list[step_model()]  # type: ignore[misc]
    model: type[FileModel] = create_model("Mix", {"description": (str, key()), "steps": (steps, key())})
    return model


def by_mix(value: Any) -> Any:
    """Expand the short form `chaos: partitions` to a mapping with that mix."""
    return {"mixes": [value]} if isinstance(value, str) else value
