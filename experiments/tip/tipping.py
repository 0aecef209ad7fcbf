"""The whole search: for each case and seed, the smallest trigger after which the service does not come back."""

from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from splitbrain.experiments.plan import Plan
from splitbrain.experiments.spec import overrides
from splitbrain.experiments.spec.load import read_extended
from splitbrain.experiments.tip import search
from splitbrain.experiments.tip.cases import Case, cases_of, plan_of
from splitbrain.experiments.tip.outcome import Outcome, Tipped
from splitbrain.experiments.tip.probes import Answer, Probe, Probes
from splitbrain.experiments.tip.search import Search
from splitbrain.experiments.tip.served import is_back, is_well
from splitbrain.experiments.tip.trigger import Stretch, Trigger, judged_stretch, step_in, trigger_of

LONGER = 4  # times as long after the trigger, to see whether the service comes back late
RUNS_OF_FIRST, RUNS_OF_OTHERS = 11, 6  # approximate runs per case for the first seed, and for each other one


class Question(NamedTuple):
    """One run of a search."""

    case: int
    seed: int
    place: int | None  # of the trigger's size; None: without the trigger


class Tipping:
    """Searches the tipping points of all cases side by side, each round with a run for each of them."""

    def __init__(
        self, path: Path, cases: Sequence[Case], trigger: Trigger, seeds: Sequence[int], probes: Probes
    ) -> None:
        """Raises: BadRequest if a run is too short to judge."""
        self.path, self.cases, self.trigger, self.seeds, self.probes = path, cases, trigger, seeds, probes
        self.plans: dict[tuple[int, int | None], Plan] = {}
        self.stretches = [judged_stretch(self.plan(case, -1), trigger) for case in range(len(cases))]
        self.calm: dict[tuple[int, int], Answer] = {}  # by case and seed, without the trigger
        self.tried: dict[tuple[int, int], dict[int, bool]] = {}

    def plan(self, case: int, place: int | None) -> Plan:
        """The plan of a case with a size of the trigger; None: without it."""
        if (case, place) not in self.plans:
            size = self.trigger.sizes[-1 if place is None else place]
            plan = plan_of(self.cases[case], self.path, {self.trigger.path: size})
            if place is None:
                step = step_in(plan, self.trigger)
                plan = msgspec.structs.replace(plan, chaos=tuple(one for one in plan.chaos if one is not step))
            self.plans[case, place] = plan
        return self.plans[case, place]

    def about(self, *, every_size: bool) -> int:
        """The estimated number of runs."""
        each = RUNS_OF_FIRST + RUNS_OF_OTHERS * (len(self.seeds) - 1)
        return len(self.cases) * (1 + len(self.seeds) * (1 + len(self.trigger.sizes)) if every_size else each)

    def find(self, *, every_size: bool = False) -> Outcome:
        """The tipping point of each case.

        Args:
            every_size: try all of them, including those that the search would skip.

        Raises: BadRequest, StoreError, KeyboardInterrupt.
        """
        everything = [(case, seed) for case in range(len(self.cases)) for seed in self.seeds]
        self.calm = self._answers({key: Question(*key, None) for key in everything})
        well = [case for case in range(len(self.cases)) if all(is_well(self.calm[case, seed]) for seed in self.seeds)]
        self.tried = {key: {} for key in everything}
        found = self._every_size(well) if every_size else self._searched(well)
        late = self._late({case: found[case, self.seeds[0]] for case in well})
        cases = [
            Tipped(
                name=case.name,
                variant=case.variant,
                changes=case.changes,
                is_single=case.is_single,
                places=tuple(found[number, seed] for seed in self.seeds) if number in well else (),
                tried=tuple(self.tried[number, seed] for seed in self.seeds) if number in well else (),
                is_down=number not in well,
                is_late=number in late,
            )
            for number, case in enumerate(self.cases)
        ]
        return Outcome(
            experiment=self.plan(0, None).experiment,
            trigger=self.trigger.path,
            fault=self.trigger.fault,
            sizes=self.trigger.sizes,
            seeds=tuple(self.seeds),
            cases=tuple(cases),
            runs=len(self.probes.used),
        )

    def _searched(self, cases: Sequence[int]) -> dict[tuple[int, int], int]:
        """The first place that tips, by case and seed: the first seed's by bisection, the others' from there."""
        first, *others = self.seeds
        sizes = len(self.trigger.sizes)
        found = self._together({(case, first): search.first_that_tips(sizes) for case in cases})
        found |= self._together(
            {(case, seed): search.near(found[case, first], sizes) for case in cases for seed in others}
        )
        shares = {seed: (number + 1) / (len(self.seeds) + 1) for number, seed in enumerate(self.seeds)}
        return self._together({key: search.looked_at(place, sizes, shares[key[1]]) for key, place in found.items()})

    def _every_size(self, cases: Sequence[int]) -> dict[tuple[int, int], int]:
        return self._together(
            {(case, seed): search.every_size(len(self.trigger.sizes)) for case in cases for seed in self.seeds}
        )

    def _answers(self, asked: Mapping[Any, Question]) -> dict[Any, Answer]:
        probes = {key: Probe(self._seeded(one), self.stretches[one.case]) for key, one in asked.items()}
        return self.probes.answers(probes)

    def _seeded(self, one: Question) -> Plan:
        return msgspec.structs.replace(self.plan(one.case, one.place), seed=one.seed)

    def _together(self, searches: Mapping[tuple[int, int], Search]) -> dict[tuple[int, int], int]:
        """Carry out searches side by side: in each round every one of them has a run."""
        found: dict[tuple[int, int], int] = {}
        wanted: dict[tuple[int, int], int] = {}

        def go_on(key: tuple[int, int], tips: bool | None) -> None:
            try:
                wanted[key] = next(searches[key]) if tips is None else searches[key].send(tips)
            except StopIteration as end:
                found[key] = end.value
                wanted.pop(key, None)

        for key in searches:
            go_on(key, None)
        while wanted:
            answers = self._answers({key: Question(*key, place) for key, place in wanted.items()})
            for key, now in answers.items():
                tips = not is_back(now, self.calm[key])
                self.tried[key][wanted[key]] = tips
                go_on(key, tips)
        return found

    def _late(self, places: Mapping[int, int]) -> set[int]:
        """The cases that do come back from their first size that tips, if they are given more time."""
        probes = {}
        for case, place in places.items():
            if place < len(self.trigger.sizes):
                plan = self._seeded(Question(case, self.seeds[0], place))
                since_ns, until_ns = self.stretches[case]
                more_ns = 2 * (until_ns - since_ns) * (LONGER - 1)
                longer = msgspec.structs.replace(plan, duration_ns=plan.duration_ns + more_ns)
                probes[case] = Probe(longer, Stretch(since_ns + more_ns, until_ns + more_ns))
        answers = self.probes.answers(probes)
        return {case for case, now in answers.items() if is_back(now, self.calm[case, self.seeds[0]])}


def tipping_of(
    path: Path,
    store: Path,
    *,
    trigger: str | None,
    seeds: int,
    sets: Mapping[str, str],
    combined: bool,
    told: Callable[[int], None],
) -> Tipping:
    """The search over a file.

    Args:
        trigger: see `trigger_of`.
        seeds: how many, from the file's first on.
        sets: dotted path -> value, overriding the file.
        combined: see `cases_of`.
        told: called after each run, with the number of runs so far.

    Raises: InvalidFile, BadRequest, StoreError.
    """
    tree = read_extended(path)
    for where, text in sets.items():
        tree = overrides.merged(tree, overrides.assigned(where, text))
    varied = trigger_of(tree, trigger)
    cases = cases_of(tree, path, {varied.path: varied.sizes[-1]}, combined=combined)
    plan = plan_of(cases[0], path, {})
    return Tipping(path, cases, varied, range(plan.seed, plan.seed + seeds), Probes(store, plan.experiment, told))
