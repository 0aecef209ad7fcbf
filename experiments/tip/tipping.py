"""The whole search: for each case and seed, the smallest trigger after which the service does not come back."""

from collections.abc import Callable, Collection, Mapping, Sequence
from functools import partial
from pathlib import Path
from statistics import median_low
from typing import NamedTuple, TypeAlias

import msgspec

from splitbrain.experiments.bad_request import BadRequest
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.spec import overrides
from splitbrain.experiments.spec.load import read_extended
from splitbrain.experiments.tip import search
from splitbrain.experiments.tip.cases import Case, cases_of, plan_of
from splitbrain.experiments.tip.outcome import Outcome, Tipped, first_tipping
from splitbrain.experiments.tip.probes import Answer, Probe, Probes
from splitbrain.experiments.tip.search import Search
from splitbrain.experiments.tip.served import is_back, is_well
from splitbrain.experiments.tip.trigger import Stretch, Trigger, judged_stretch, step_in, trigger_of

LONGER = 4  # times as long after the trigger, to see whether the service comes back late, or collapses late
RUNS_OF_FIRST, RUNS_OF_OTHERS = 18, 11  # approximate runs per case for the first seed, and for each other one
_RISE = 3  # steps of size: more than chance moves a tipping point with more time
_MOST_OPERATIONS = 1_000_000  # of a run that is more than LONGER times as long
_Key: TypeAlias = tuple[int, int]  # a case and a seed


class Question(NamedTuple):
    """One run of a search."""

    case: int
    seed: int
    place: int | None  # of the trigger's size; None: without the trigger
    times: int = 1  # how many times as long as the file's run it goes on after the largest trigger


class Tipping:
    """Searches the tipping points of all cases side by side, each round with a run for each of them."""

    def __init__(
        self, path: Path, cases: Sequence[Case], trigger: Trigger, seeds: Sequence[int], probes: Probes
    ) -> None:
        """Raises: BadRequest if a run is too short to judge."""
        self.path, self.cases, self.trigger, self.seeds, self.probes = path, cases, trigger, seeds, probes
        largest = [plan_of(case, path, {trigger.path: trigger.sizes[-1]}) for case in cases]
        self.stretches = [judged_stretch(plan, trigger) for plan in largest]
        self.tried: dict[_Key, dict[int, dict[int, bool]]] = {}  # by `Question.times`: place -> whether it tips
        self.down: dict[int, tuple[int, int]] = {}  # by case: see `Tipped.down_in`

    def plan(self, case: int, place: int | None) -> Plan:
        """The plan of a case with a size of the trigger, and the first seed; None: without the trigger."""
        return self._probe(Question(case, self.seeds[0], place)).plan

    def about(self, *, every_size: bool) -> int:
        """The estimated number of runs."""
        each = RUNS_OF_FIRST + RUNS_OF_OTHERS * (len(self.seeds) - 1)
        return len(self.cases) * (len(self.seeds) * len(self.trigger.sizes) * 3 // 2 if every_size else each)

    def find(self, *, every_size: bool = False) -> Outcome:
        """The tipping point of each case.

        Runs of the file's length find a first point, and LONGER ones check it, several times if it keeps rising.

        Args:
            every_size: try all of them, including those that the search would skip.

        Raises: BadRequest, StoreError, KeyboardInterrupt.
        """
        sizes = len(self.trigger.sizes)
        self.tried, self.down = {(case, seed): {} for case in range(len(self.cases)) for seed in self.seeds}, {}
        keys = self._well(self.tried, 1)
        if every_size:
            self._together({key: search.every_size(sizes) for key in keys})
        else:
            self._search(keys)
        for times in (LONGER, LONGER**2, LONGER**3):
            before = {key: _latest(self.tried[key]) for key in self._well(keys, times)}
            searches = {key: search.with_more_time(one, sizes, every_size=every_size) for key, one in before.items()}
            keys = [key for key in self._together(searches, times) if self._needs_more_time(key, times)]
        return Outcome(
            experiment=self.plan(0, None).experiment,
            trigger=self.trigger.path,
            fault=self.trigger.fault,
            sizes=self.trigger.sizes,
            seeds=tuple(self.seeds),
            cases=tuple(map(self._tipped, range(len(self.cases)))),
            runs=len(self.probes.used),
        )

    def _needs_more_time(self, key: _Key, times: int) -> bool:
        """Whether the service may only be slow to recover, and a LONGER run would still fit into memory."""
        place = first_tipping(self.tried[key][times], len(self.trigger.sizes))
        if place == len(self.trigger.sizes):
            return False
        since_ns, until_ns = self._stretch(key[0], times * LONGER)
        calm = self._answers({key: Question(*key, None, times)})[key]
        if sum(one.asked for one in calm.values()) * until_ns / (until_ns - since_ns) > _MOST_OPERATIONS:
            return False
        # At the smallest size no rise can be seen yet.
        return self._rise(key) > 0 or place == 0 if times == LONGER else self._rise(key) >= _RISE

    def _rise(self, key: _Key) -> int:
        """By how many sizes the longest runs moved the point up."""
        *_, before, after = (first_tipping(one, len(self.trigger.sizes)) for one in self.tried[key].values())
        return after - before

    def _tipped(self, number: int) -> Tipped:
        """The result of a case, from its runs."""
        case, sizes = self.cases[number], len(self.trigger.sizes)
        named = partial(Tipped, name=case.name, variant=case.variant, changes=case.changes, is_single=case.is_single)
        if number in self.down:
            return named(places=(), tried=(), is_down=True, down_in=self.down[number])
        runs = [self.tried[number, seed] for seed in self.seeds]
        tried = tuple(one[1] for one in runs)
        longer = tuple(_latest({times: found for times, found in one.items() if times > 1}) for one in runs)
        is_late = any(any(one.values()) for one in tried) and not any(any(one.values()) for one in longer)
        return named(
            places=tuple(first_tipping(one, sizes) for one in (tried if is_late else longer)),
            tried=tried,
            longer=longer,
            is_rising=median_low(self._rise((number, seed)) for seed in self.seeds) >= _RISE and not is_late,
            longest_ns=tuple(self._stretch(number, max(one)).until_ns for one in runs),
            is_late=is_late,
        )

    def _well(self, keys: Collection[_Key], times: int) -> list[_Key]:
        """The keys of those cases whose clients are served without the trigger. The other cases are noted as down.

        Raises: BadRequest if there are no operations to judge by.
        """
        for (case, seed), calm in self._answers({key: Question(*key, None, times) for key in keys}).items():
            since_ns, until_ns = self._stretch(case, times)
            if all(one.by_rate and not one.asked for one in calm.values()):
                raise BadRequest(
                    f"no operation starts between {since_ns / 1e9:g} s and {until_ns / 1e9:g} s, where recovery is "
                    "measured; give the workload a higher rate, also in its last phase"
                )
            if not is_well(calm):
                self.down.setdefault(case, (seed, until_ns))
        return [key for key in keys if key[0] not in self.down]

    def _search(self, keys: Collection[_Key]) -> None:
        """Search with runs of the file's length: the first seed from the smallest size, the others from its point."""
        first, sizes = self.seeds[0], len(self.trigger.sizes)
        found = self._together({key: search.first_that_tips(sizes) for key in keys if key[1] == first})
        found |= self._together({key: search.near(found[key[0], first], sizes) for key in keys if key[1] != first})
        self._together({key: search.between(sizes - 2, sizes) for key in keys})  # the largest size
        shares = {seed: (number + 1) / (len(self.seeds) + 1) for number, seed in enumerate(self.seeds)}
        self._together({key: search.looked_at(place, sizes, shares[key[1]]) for key, place in found.items()})

    def _stretch(self, case: int, times: int) -> Stretch:
        """The end of a run that goes on so many times as long; equally wide for all."""
        since_ns, until_ns = self.stretches[case]
        more_ns = 2 * (until_ns - since_ns) * (times - 1)
        return Stretch(since_ns + more_ns, until_ns + more_ns)

    def _probe(self, one: Question) -> Probe:
        """The run that `splitbrain run` makes with this seed, duration and size, except that it never stops early."""
        stretch, size = self._stretch(one.case, one.times), self.trigger.sizes[-1 if one.place is None else one.place]
        sets = {self.trigger.path: size, "seed": str(one.seed), "duration": f"{stretch.until_ns}ns"}
        plan = plan_of(self.cases[one.case], self.path, sets)
        step = step_in(plan, self.trigger)
        label = (step.label or self.trigger.path) if step.fault and one.place is not None else ""
        kept = (other for other in plan.chaos if other is not step or one.place is not None)
        chaos = tuple(msgspec.structs.replace(step, label=label) if label and it is step else it for it in kept)
        return Probe(msgspec.structs.replace(plan, chaos=chaos, stop_when=()), stretch, label)

    def _answers(self, asked: Mapping[_Key, Question]) -> dict[_Key, Answer]:
        return self.probes.answers({key: self._probe(one) for key, one in asked.items()})

    def _together(self, searches: Mapping[_Key, Search], times: int = 1) -> dict[_Key, int]:
        """Carry out searches side by side: in each round every one of them has a run."""
        found: dict[_Key, int] = {}
        wanted: dict[_Key, int] = {}
        calm = self._answers({key: Question(*key, None, times) for key in searches})

        def go_on(key: _Key, tips: bool | None) -> None:
            try:
                wanted[key] = next(searches[key]) if tips is None else searches[key].send(tips)
            except StopIteration as end:
                found[key] = end.value
                wanted.pop(key, None)

        for key in searches:
            go_on(key, None)
        while wanted:
            answers = self._answers({key: Question(*key, place, times) for key, place in wanted.items()})
            for key, now in answers.items():
                tips = not is_back(now, calm[key])
                self.tried[key].setdefault(times, {})[wanted[key]] = tips
                go_on(key, tips)
        return found


def _latest(runs: Mapping[int, dict[int, bool]]) -> dict[int, bool]:
    """Place -> whether it tips, by the longest runs so far. What tipped only in shorter ones is left out."""
    return {place: False for one in runs.values() for place, tips in one.items() if not tips} | runs[max(runs)]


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
