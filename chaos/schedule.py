"""A schedule: steps, each with a trigger, an action and a duration.

The action is one fault, several steps in `sequence` or `together`, `one_of` several steps, or a `wait`.
A top-level step starts at a time, at intervals, at random, when a condition is observed, or after another step. A step
inside a block starts when its turn comes.
A fault lasts `for` a time, `until` a time or a condition, or else to the end of the run.
"""

from collections.abc import Iterable, Iterator
from random import Random
from typing import Annotated, Any, Final, Literal, NamedTuple, TypeAlias

import msgspec
from msgspec import Meta

from splitbrain.actors.draws import exponential, one_of
from splitbrain.actors.settings import MS, SECOND, DurationNs, Share, settings_from, targets_in
from splitbrain.chaos.fault import Fault
from splitbrain.cluster.control import DuringCall
from splitbrain.cluster.fault_description import Wording
from splitbrain.cluster.streams import stream
from splitbrain.cluster.user_class import short_name

NEVER_NS = 1 << 62
BLOCKS = ("sequence", "together", "one_of")  # the fields of a step that hold steps

Limit: TypeAlias = int | Literal["minority"]
"""How many servers may be down at once: a number of all servers, or a minority of each service."""
MINORITY: Final = "minority"


class Step(msgspec.Struct, frozen=True, omit_defaults=True):
    """One step, as a plan stores it and the controller executes it.

    Most fields are keys of the file: documents take a key's description from the comment behind its field, and its
    values from the field's type. `splitbrain.experiments.define.spec.schedule` has the keys that differ.
    At most one of `at_ns`, `every_ns`, `between_ns`, `when`, `after` is set; none: when its turn comes.

    A sweep recognises its plans by their bytes, so a default must be left out either always or never. A float needs a
    default factory for that: msgspec omits only the default object itself, and a decoded float is another object.
    """

    fault: str | None = None  # its name in FAULTS, or path/to/file.py:ClassName; None: a block or a wait
    settings: Any = {}  # the fault's settings as a dict, as in a plan; or the `Fault` itself
    at_ns: DurationNs | None = None  # inject it once, at this time
    every_ns: DurationNs | None = None  # inject it at this interval, first at `start` or after one interval
    for_ns: DurationNs | None = None  # heal it this long after it began; else at the end
    label: str = ""  # its name in the file
    key: str = ""  # names its random streams, so that removing another step changes none; by default its index
    jitter_ns: int = 0  # each time of `at` or `every` is delayed by a random part of this
    count: Annotated[int, Meta(ge=1)] | None = None  # how often (when: 1 by default; random, end: at most)
    between_ns: int | None = None  # random: the mean time from the last heal to the next injection
    heal_ns: int | None = None  # random: the mean time to the heal; in a block: that of the block, if it applies
    when: str | None = None  # inject it when this becomes true: leader changes, each MembersChanged, term > 5, ...
    timeout_ns: DurationNs | None = None  # with when: give up if it is not seen by then
    after: str | tuple[str, ...] | None = None  # inject it whenever the steps of these names have ended
    until_ns: int | None = None  # heal it at this time of the run
    until: str | None = None  # heal it when this condition becomes true
    probability: Share = msgspec.field(default_factory=lambda: 1.0)  # the chance that it happens, drawn each time
    repeat: Annotated[int, Meta(ge=1, le=100_000)] = 1  # how many times in a row the step runs
    max_affected: Limit | None = None  # servers that may be down together with those that this step hits
    allow_empty: bool = False  # whether the run is ok although the step does not happen
    sequence: tuple[Step, ...] = ()
    together: tuple[Step, ...] = ()
    wait_ns: DurationNs | None = None  # do nothing for this long
    start_ns: DurationNs | None = None  # with every: the first injection; with random: none before this time
    end_ns: DurationNs | None = None  # with every or random: no injection at or after this time
    shortest_ns: int | None = None  # the lower end, if `for_ns` or `wait_ns` is the upper end of a range
    during: Literal["sync"] | DuringCall | None = None  # inject it only in a disk sync, or just before a system call
    one_of: tuple[Step, ...] = ()  # one is drawn each time

    @property
    def children(self) -> tuple[Step, ...]:
        """The steps of a block."""
        return (*self.sequence, *self.together, *self.one_of)

    @property
    def name(self) -> str:
        """Its fault's name, or the kind of block."""
        if self.fault:
            return short_name(self.fault)
        return "sequence" if self.sequence else "together" if self.together else "one_of" if self.one_of else "wait"


def every_step(steps: Iterable[Step]) -> Iterator[Step]:
    """The steps, and those inside them."""
    for step in steps:
        yield step
        yield from every_step(step.children)


def names_in(after: str | tuple[str, ...] | None) -> tuple[str, ...]:
    """The names of the steps that an `after` waits for."""
    return (after,) if isinstance(after, str) else after or ()


def fault_of(step: Step) -> Fault | None:
    """The fault of a step, made from its settings; None for a block or a wait.

    Raises: KeyError for an unknown fault, NoSuchClass for a bad path or class, msgspec.ValidationError for
    settings that it doesn't have.
    """
    if step.fault is None:
        return None
    if isinstance(step.settings, Fault):
        return step.settings
    from splitbrain.chaos.user_fault import fault_named  # imported here: reading a plan needs no faults

    return settings_from(step.settings, fault_named(step.fault))


def built_in_fault(step: Step) -> Fault | None:
    """Like `fault_of`, but None for a user's class, which a reader of stored runs must not load."""
    from splitbrain.chaos.faults import FAULTS  # imported here: reading a plan needs no faults

    return fault_of(step) if step.fault in FAULTS else None


def wording_to_record(step: Step, fault: Fault) -> Wording | None:
    """The wording of a user's fault, for the same readers; None for a built-in one."""
    from splitbrain.chaos.faults import FAULTS  # imported here: reading a plan needs no faults
    from splitbrain.chaos.user_fault import declared_wording

    return None if step.fault in FAULTS else declared_wording(type(fault))


class Steady(msgspec.Struct, frozen=True):
    """A condition that must be seen before chaos starts; if it isn't in time there is no chaos in this run."""

    condition: str
    timeout_ns: int = 10 * SECOND


class Occurrence(NamedTuple):
    """One time at which a step is to begin, known before the run."""

    number: int  # counts from 0
    at_ns: int
    for_ns: int | None  # drawn, for a step at random; see `length_ns` for a range


def occurrences(step: Step, *, seed: int, duration_ns: int) -> Iterator[Occurrence]:
    """The times of a step that are known before the run: of `at`, `every` and `random`, in order."""
    end_ns = duration_ns if step.end_ns is None else min(duration_ns, step.end_ns)
    if step.at_ns is not None:
        late_ns = _up_to(step.jitter_ns, stream(seed, "chaos", step.key, "jitter")) if step.jitter_ns else 0
        yield Occurrence(0, step.at_ns + late_ns, step.for_ns)
    elif step.every_ns is not None:
        yield from _every(step, step.every_ns, seed, end_ns)
    elif step.between_ns is not None:
        yield from _at_random(step, step.between_ns, seed, end_ns=end_ns, duration_ns=duration_ns)


def length_ns(step: Step, longest_ns: int | None, *, seed: int, draw: str) -> int | None:
    """How long the step's fault or wait lasts in the occurrence named `draw`: `longest_ns`, unless it has a range."""
    if step.shortest_ns is None or longest_ns is None:
        return longest_ns
    return step.shortest_ns + _up_to(longest_ns - step.shortest_ns, stream(seed, "chaos", step.key, "length", draw))


def for_in_block_ns(step: Step, drawn_ns: int | None) -> int | None:
    """The `for` of a step in a block: its own, or the time to the heal that the block has drawn."""
    return step.for_ns if step.heal_ns is None else drawn_ns


def steps_in_turn(step: Step, *, seed: int, draw: str) -> tuple[Step, ...]:
    """The steps that a block runs one by one in the occurrence named `draw`: its sequence, or the one that it draws."""
    if not step.one_of:
        return step.sequence
    # The first draw's stream has no number, so that a seed in a stored file picks the step that it was stored with.
    number = () if draw == "0" else (draw,)
    return (one_of(stream(seed, "chaos", step.key, "one_of", *number), step.one_of),)


def limit_of(step: Step, *, is_at_random_times: bool) -> Limit | None:
    """The limit on servers that are down, for a step with a fault; None if it happens however many are.

    Without `max_affected`, there is none for an outage whose time and targets the file has chosen.
    """
    from splitbrain.chaos.targets import is_random  # imported here: reading a plan needs no targets

    if step.max_affected is not None:
        return step.max_affected
    fault = fault_of(step)
    if fault is None or is_at_random_times or not fault.takes_down:  # a rollout waits until its next server may stop
        return MINORITY
    words = [word for _, word in targets_in(fault)]
    return None if words and not any(map(is_random, words)) else MINORITY


def _up_to(most_ns: int, rng: Random) -> int:
    """A uniform time from 0 to `most_ns`, in whole milliseconds unless those are too coarse."""
    return rng.randrange(0, most_ns + 1, MS if most_ns >= 10 * MS else 1)


def _every(step: Step, every_ns: int, seed: int, duration_ns: int) -> Iterator[Occurrence]:
    jitter = stream(seed, "chaos", step.key, "jitter")
    first_ns = every_ns if step.start_ns is None else step.start_ns
    for number, time_ns in enumerate(range(first_ns, duration_ns, every_ns)):
        if number == step.count:
            return
        at_ns = time_ns + _whole_ms(jitter.random() * step.jitter_ns)
        if at_ns < duration_ns:
            yield Occurrence(number, at_ns, step.for_ns)


def _at_random(step: Step, between_ns: int, seed: int, *, end_ns: int, duration_ns: int) -> Iterator[Occurrence]:
    """Exponential times between a heal and the next injection, and to the heal (MTBF and MTTR)."""
    draws = stream(seed, "chaos", step.key, "random")
    at_ns, number = step.start_ns or 0, 0
    while number != step.count:
        gap_ns, left_ns = _whole_ms(exponential(draws) * between_ns), end_ns - at_ns
        if number == 0 and not step.allow_empty and between_ns <= left_ns:
            # The step must happen, and in full. A remainder is distributed as a draw that is repeated until it fits.
            gap_ns = _whole_ms(gap_ns % left_ns)
            if 0 < (room_ns := duration_ns - at_ns - (step.for_ns or 0)) < gap_ns:
                gap_ns = _whole_ms(gap_ns % room_ns)
        at_ns += max(MS, gap_ns)
        for_ns = step.for_ns if step.heal_ns is None else max(MS, _whole_ms(exponential(draws) * step.heal_ns))
        if at_ns >= end_ns:
            return
        yield Occurrence(number, at_ns, for_ns)
        at_ns += for_ns or 0
        number += 1


def _whole_ms(time_ns: float) -> int:
    """Drawn times are whole milliseconds, which people can read and write into a file."""
    return int(time_ns) // MS * MS


def keyed(steps: tuple[Step, ...], prefix: str = "") -> tuple[Step, ...]:
    """The steps, ready to run: each with its `Fault` object, and with a key, by default its index in the schedule.

    Raises: the same errors as `fault_of`.
    """
    return tuple(map(_with_fault, with_keys(steps, prefix)))


def with_keys(steps: tuple[Step, ...], prefix: str = "") -> tuple[Step, ...]:
    """The steps with only their keys. Unlike `keyed`, this loads no user's class."""
    return tuple(_with_key(step, step.key or f"{prefix}{index}") for index, step in enumerate(steps))


def _with_key(step: Step, key: str) -> Step:
    blocks = {block: with_keys(getattr(step, block), f"{key}.") for block in BLOCKS}
    return msgspec.structs.replace(step, key=key, **blocks)


def _with_fault(step: Step) -> Step:
    blocks = {block: tuple(map(_with_fault, getattr(step, block))) for block in BLOCKS}
    settings: Any = fault_of(step) or {}
    return msgspec.structs.replace(step, settings=settings, **blocks)
