"""Finds the cause of a result: reruns the same seed without each fault in turn, and reports the differences.

A block of the schedule is left out as a whole, and then each of its members by itself. If two steps each suffice for a
harm, leaving out one changes nothing. So the steps that seemed harmless are also left out together.

Each step of a schedule has its own random stream, so removing a step changes only its own consequences.
"""

import tempfile
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import TypeAlias

import msgspec

from splitbrain.chaos.schedule import every_step
from splitbrain.experiments.define.plan import Plan, Step
from splitbrain.experiments.results.harms.cells.matching import matched_rows, steps_by_key
from splitbrain.experiments.results.harms.cells.words import some
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.harms.table.step_titles import titles_of
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.tools.search.counterexample.differences import REPORTED_METRICS as REPORTED_METRICS
from splitbrain.experiments.tools.search.counterexample.differences import Difference, differences, failures

Place: TypeAlias = tuple[int, ...]
"""A step's index in the schedule, then in its block, and so on."""

SUFFICIENT = 0.5  # a step suffices for a harm if more than this share of the harm returns with it


class Caused(msgspec.Struct, frozen=True, kw_only=True):
    """The difference that removing some faults makes."""

    caused: list[str]  # in words; empty if nothing changes
    violations: list[str]  # the checks and expectations that fail with them and not without them
    metrics: dict[str, dict[str, float | None]]  # name -> with them, without them
    losses: dict[str, dict[str, float | None]] = {}  # the same for counts such as `lost writes`


class Removed(Caused, frozen=True, kw_only=True):
    """The difference that removing one fault makes."""

    step: str  # its label, or its fault and its position in the schedule
    fault: str
    number: str = ""  # that position, such as 2 or 2.1
    title: str = ""  # as in the run's table
    labels: tuple[str, ...] = ()  # of its first injections, as in `FaultEffect`
    is_harmless: bool = False  # it caused nothing, and is in no `Together`


class Together(Caused, frozen=True, kw_only=True):
    """The difference that removing several faults makes, although removing only one of them makes little or none."""

    steps: list[str]  # as `Removed.step`
    suffice: dict[str, list[str]]  # step -> the names of the harms that it brings without the others, if any
    harms: list[str]  # the names of all harms in `caused`


class Why(msgspec.Struct, frozen=True, kw_only=True):
    """The effects of each fault."""

    failed: list[str]  # the checks and expectations that the run failed
    faults: list[Removed]
    without_any: list[str]  # those that fail without any fault at all
    unexplained: list[str]  # failures that remain without any single fault, but not without all faults
    together: list[Together] = []

    def labels_behind_losses(self) -> set[str]:
        """The `labels` of the steps that lost writes, or that suffice for that."""
        steps = {fault.step for fault in self.faults if fault.losses}
        for group in self.together:
            steps.update(step for step, harms in group.suffice.items() if group.losses.keys() & harms)
        return {label for fault in self.faults if fault.step in steps for label in fault.labels}


class _Runs:
    """The runs of a plan without some of its steps. Each schedule runs once."""

    def __init__(self, plan: Plan, folder: Path, watch: Callable[[str], None]) -> None:
        self.plan, self.folder, self.watch = plan, folder, watch
        self.steps = dict(steps_within(plan.chaos))
        self.names = {place: name_of(step, *place) for place, step in self.steps.items()}
        self.done: list[Run] = []
        self.whole = self.without((), "with all faults")

    def without(self, places: Collection[Place], label: str = "") -> Run:
        """The run without these steps. Raises KeyboardInterrupt."""
        plan = msgspec.structs.replace(self.plan, chaos=without_all(self.plan.chaos, places))
        for known, summary in self.done:
            if known.chaos == plan.chaos:
                return Run(known, summary)
        self.watch(label or f"without {self._text_of(places)}")
        summary = execute(plan, self.folder, group="why", watch=lambda _: None).summary
        if summary.interrupted:
            raise KeyboardInterrupt
        self.done.append(Run(plan, summary))
        return Run(plan, summary)

    def without_any(self) -> Run:
        """The run without faults."""
        return self.without([place for place in self.names if len(place) == 1], "without any fault")

    def _text_of(self, places: Collection[Place]) -> str:
        """`step 2 (n1 killed)`, `steps 1 and 2`."""
        if len(places) > 1:
            return f"steps {some(list(map(_number, places)))}"
        (place,) = places
        title, _ = _in_table(self.whole, self.steps[place])
        return step_text(_number(place), title)


def why(plan: Plan, watch: Callable[[str], None]) -> Why:
    """Run a plan on the simulator: as it is, without each step, without all that seem harmless, and without all.

    Raises: KeyboardInterrupt; an interrupted run can't be compared with the others.
    """
    with tempfile.TemporaryDirectory(prefix="splitbrain-why-") as folder:
        runs = _Runs(msgspec.structs.replace(plan, fabric="sim"), Path(folder), watch)
        of_steps = {place: differences(runs.whole, runs.without([place])) for place in runs.names}
        _, fault_free = runs.without_any()
        together = _groups(runs, of_steps)
    grouped = [place for place, name in runs.names.items() if any(name in group.steps for group in together)]
    removed = [_removed(runs.whole, place, step, of_steps[place], grouped) for place, step in runs.steps.items()]
    _, baseline = runs.whole
    failed = failures(baseline)
    explained = {label for removal in removed for label in removal.violations}
    without_any = [label for label in failed if label in failures(fault_free)]
    unexplained = [label for label in failed if label not in explained and label not in without_any]
    return Why(failed=failed, faults=removed, without_any=without_any, unexplained=unexplained, together=together)


def _groups(runs: _Runs, of_steps: Mapping[Place, list[Difference]]) -> list[Together]:
    """What the steps that seemed harmless caused together, and then those that seemed so only for some main harm."""
    innermost = [place for place in of_steps if not _has_members(place, of_steps)]
    groups = []
    if group := _together(runs, [place for place in innermost if not _stated(of_steps[place])]):
        groups.append(group)

    # A step with a small effect of its own, such as an election, may still be one of several that suffice for a harm.
    harms_by_places: dict[tuple[Place, ...], list[str]] = {}
    for harm in differences(runs.whole, runs.without_any()):
        if harm.is_main and not (group and harm.name in group.harms):
            places = tuple(place for place in innermost if not _size_in(of_steps[place], harm))
            harms_by_places.setdefault(places, []).append(harm.name)
    for places, names in harms_by_places.items():
        if group := _together(runs, places, names):
            groups.append(group)
    return groups


def _has_members(place: Place, places: Iterable[Place]) -> bool:
    """Whether some of the places lie within the block at a place."""
    return any(other != place and other[: len(place)] == place for other in places)


def _stated(found: Iterable[Difference]) -> list[Difference]:
    return [difference for difference in found if difference.is_stated]


def _size_in(found: Iterable[Difference], harm: Difference) -> float:
    """How much of a harm's figure some differences have; 0 if none is about it."""
    return sum(other.size for other in found if other.name == harm.name)


def _together(runs: _Runs, places: Sequence[Place], names: Collection[str] | None = None) -> Together | None:
    """Leave out several steps, and then put back each alone. None unless that helps with any or the named harms."""
    if len(places) < 2:
        return None
    rest = runs.without(places)
    found = [harm for harm in differences(runs.whole, rest) if names is None or harm.name in names]
    if not _stated(found):
        return None
    suffice = {}
    for place in places:
        alone = differences(runs.without([other for other in places if other != place]), rest)
        if harms := [harm.name for harm in _stated(found) if _size_in(alone, harm) > SUFFICIENT * harm.size]:
            suffice[runs.names[place]] = harms
    return Together(
        **msgspec.structs.asdict(_caused(found, is_of_several=True)),
        steps=[runs.names[place] for place in places],
        suffice=suffice,
        harms=[harm.name for harm in _stated(found)],
    )


def _removed(run: Run, place: Place, step: Step, found: Sequence[Difference], grouped: Collection[Place]) -> Removed:
    title, labels = _in_table(run, step)
    return Removed(
        **msgspec.structs.asdict(_caused(found, is_of_several=False)),
        step=name_of(step, *place),
        fault=step.name,
        number=_number(place),
        title=title,
        labels=labels,
        is_harmless=not _stated(found) and place not in grouped and not _has_members(place, grouped),
    )


def _caused(found: Sequence[Difference], *, is_of_several: bool) -> Caused:
    def values(kind: str) -> dict[str, dict[str, float | None]]:
        return {harm.name: {"with": harm.value, "without": harm.value_without} for harm in found if harm.kind == kind}

    return Caused(
        caused=[harm.line(is_of_several=is_of_several) for harm in _stated(found)],
        violations=[harm.name for harm in found if harm.kind == "failure"],
        metrics=values("metric"),
        losses=values("loss"),
    )


def _in_table(run: Run, step: Step) -> tuple[str, tuple[str, ...]]:
    """A step's title, and the labels of its first injections. One that has no row is called by its name."""
    plan, _ = run
    own = list(every_step([step]))
    keys = {key for key, written in steps_by_key(plan.chaos).items() if any(written is member for member in own)}
    rows = [match[0] for match in matched_rows([run])]
    injected = tuple(dict.fromkeys(entry for row in rows for entry in row.row.steps if entry.key in keys))
    labels = tuple(label for entry in injected for label in entry.labels)
    if not injected or (step.label and step.children):
        return step.label or step.name.replace("_", " "), labels
    own_row = rows[0]._replace(row=msgspec.structs.replace(rows[0].row, steps=injected))
    (title,) = titles_of([{0: own_row}])
    return title, labels


def steps_within(steps: Sequence[Step], above: Place = ()) -> Iterator[tuple[Place, Step]]:
    """Yield (place, step) for each step, a block before its members. Waits break nothing and are left out.

    A block's only member is not listed separately.
    """
    for at, step in enumerate(steps):
        members = step.children
        if step.fault is not None or members:
            yield (*above, at), step
        if len(members) > 1:
            yield from steps_within(members, (*above, at))


def without(steps: tuple[Step, ...], path: Place) -> tuple[Step, ...]:
    """The steps without the one at this path. In a sequence a wait replaces it, so later steps keep their times."""
    at, below = path[0], path[1:]
    step = steps[at]
    kept: tuple[Step, ...] = ()
    if below and not step.together:
        gone = step.children[below[0]]
        if len(below) == 1 and (gone.for_ns is not None or step.one_of):  # a shorter `one_of` would draw other steps
            waited = Step(wait_ns=gone.for_ns or 0, shortest_ns=gone.shortest_ns, key=gone.key)
            members = (*step.children[: below[0]], waited, *step.children[below[0] + 1 :])
        else:
            members = without(step.children, below)
        kept = (msgspec.structs.replace(step, **{step.name: members}),)
    elif below:
        kept = (msgspec.structs.replace(step, together=without(step.together, below)),)
    if kept and not kept[0].children:  # a block without members can't run
        kept = (msgspec.structs.replace(kept[0], wait_ns=step.for_ns or 0, for_ns=None),)
    return (*steps[:at], *kept, *steps[at + 1 :])


def without_all(steps: tuple[Step, ...], places: Iterable[Place]) -> tuple[Step, ...]:
    """The steps without those at these places, of which none may lie within another."""
    for place in sorted(places, reverse=True):  # so that the places before it stay valid
        steps = without(steps, place)
    return steps


def name_of(step: Step, *path: int) -> str:
    """A step's name: its label, or else its fault and its position in the schedule, such as 2 or 2.1."""
    return step.label or f"{step.name} (step {_number(path)})"


def step_text(number: str, title: str) -> str:
    """How the screen names a step: `step 2 (n1 killed)`."""
    return f"step {number} ({title})"


def _number(place: Place) -> str:
    return ".".join(str(at + 1) for at in place)
