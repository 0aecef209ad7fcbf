"""Finds the cause of a result: reruns the same seed without each fault in turn, and reports the differences.

A block of the schedule is left out as a whole, and then each of its members by itself. If two steps each suffice for a
harm, leaving out one changes nothing. So the steps that seemed harmless are also left out together.
"""

import tempfile
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from pathlib import Path

import msgspec

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.tools.search.counterexample.counts import are_alike
from splitbrain.experiments.tools.search.counterexample.differences import (
    Difference,
    count_differences,
    differences,
    failures,
    results_of,
)
from splitbrain.experiments.tools.search.counterexample.omissions import (
    Omissions,
    Place,
    has_members,
    name_of,
    number_of,
    title_and_labels,
)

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
    is_harmless: bool = False  # it caused nothing, prevented nothing, and is in no `Together`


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


def why(plan: Plan, watch: Callable[[str], None]) -> Why:
    """Run a plan on the simulator: as it is, without each step, without all that seem harmless, and without all.

    Raises: KeyboardInterrupt; an interrupted run can't be compared with the others.
    """
    with tempfile.TemporaryDirectory(prefix="splitbrain-why-") as folder:

        def rerun(changed: Plan, label: str) -> Run:
            watch(label)
            summary = execute(changed, Path(folder), group="why", watch=lambda _: None).summary
            if summary.interrupted:
                raise KeyboardInterrupt
            return Run(changed, summary)

        return why_of(Omissions(plan, rerun))


def why_of(runs: Omissions) -> Why:
    """As `why`, for a caller who makes the runs."""
    of_steps = {place: _differences(runs, (), [place]) for place in runs.steps}
    _, fault_free = runs.without(runs.outermost)
    together = _groups(runs, of_steps)
    grouped = [place for place in runs.steps if any(_name(runs, place) in group.steps for group in together)]
    removed = [_removed(runs, place, of_steps[place], grouped) for place in runs.steps]
    _, baseline = runs.whole
    failed = failures(baseline)
    explained = {label for removal in removed for label in removal.violations}
    without_any = [label for label in failed if label in failures(fault_free)]
    unexplained = [label for label in failed if label not in explained and label not in without_any]
    return Why(failed=failed, faults=removed, without_any=without_any, unexplained=unexplained, together=together)


def _name(runs: Omissions, place: Place) -> str:
    return name_of(runs.steps[place], *place)


def _differences(runs: Omissions, fewer: Collection[Place], more: Collection[Place]) -> list[Difference]:
    """All that is worse without some steps than without more of them."""
    found = differences(runs.without(fewer), runs.without(more))
    return [*found, *count_differences(runs.counts(fewer), runs.counts(more))]


def _groups(runs: Omissions, of_steps: Mapping[Place, list[Difference]]) -> list[Together]:
    """What the steps that seemed harmless caused together, and then those that seemed so only for some main harm."""
    innermost = [place for place in of_steps if not has_members(place, of_steps)]
    groups = []
    if group := _together(runs, [place for place in innermost if not _stated(of_steps[place])]):
        groups.append(group)

    # A step with a small effect of its own, such as an election, may still be one of several that suffice for a harm.
    harms_by_places: dict[tuple[Place, ...], list[str]] = {}
    for harm in _differences(runs, (), runs.outermost):
        if harm.is_main and not (group and harm.name in group.harms):
            places = tuple(place for place in innermost if not _size_in(of_steps[place], harm))
            harms_by_places.setdefault(places, []).append(harm.name)
    for places, names in harms_by_places.items():
        if group := _together(runs, places, names):
            groups.append(group)
    return groups


def _stated(found: Iterable[Difference]) -> list[Difference]:
    return [difference for difference in found if difference.is_stated]


def _size_in(found: Iterable[Difference], harm: Difference) -> float:
    """How much of a harm's figure some differences have; 0 if none is about it."""
    return sum(other.size for other in found if other.name == harm.name)


def _together(runs: Omissions, places: Sequence[Place], names: Collection[str] | None = None) -> Together | None:
    """Leave out several steps, and then put back each alone. None unless that helps with any or the named harms."""
    if len(places) < 2:
        return None
    found = [harm for harm in _differences(runs, (), places) if names is None or harm.name in names]
    if not _stated(found):
        return None
    suffice = {}
    for place in places:
        alone = _differences(runs, [other for other in places if other != place], places)
        if harms := [harm.name for harm in _stated(found) if _size_in(alone, harm) > SUFFICIENT * harm.size]:
            suffice[_name(runs, place)] = harms
    return Together(
        **msgspec.structs.asdict(_caused(found, is_of_several=True)),
        steps=[_name(runs, place) for place in places],
        suffice=suffice,
        harms=[harm.name for harm in _stated(found)],
    )


def _removed(runs: Omissions, place: Place, found: Sequence[Difference], grouped: Collection[Place]) -> Removed:
    step = runs.steps[place]
    title, labels = title_and_labels(runs.whole, step)
    is_blamed = _stated(found) or place in grouped or has_members(place, grouped)
    return Removed(
        **msgspec.structs.asdict(_caused(found, is_of_several=False)),
        step=name_of(step, *place),
        fault=step.name,
        number=number_of(place),
        title=title,
        labels=labels,
        is_harmless=not is_blamed and _changes_nothing(runs, place),
    )


def _changes_nothing(runs: Omissions, place: Place) -> bool:
    """Whether the row without a step is about that of all steps. It may be worse, if the step prevents a harm."""
    results = dict(results_of(runs.whole))
    has_same_results = all(results.get(name, word) == word for name, word in results_of(runs.without([place])))
    return has_same_results and are_alike(runs.counts(()), runs.counts([place]))


def _caused(found: Sequence[Difference], *, is_of_several: bool) -> Caused:
    def values(kind: str) -> dict[str, dict[str, float | None]]:
        return {harm.name: {"with": harm.value, "without": harm.value_without} for harm in found if harm.kind == kind}

    return Caused(
        caused=[harm.line(is_of_several=is_of_several) for harm in _stated(found)],
        violations=[harm.name for harm in found if harm.kind == "failure"],
        metrics=values("metric"),
        losses=values("loss"),
    )
