"""The whole search: for each case and seed, the smallest trigger after which the service does not recover."""

from collections.abc import Callable, Collection, Mapping, Sequence
from functools import partial
from pathlib import Path
from statistics import median_low
from typing import NamedTuple, TypeAlias

import msgspec

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.spec.load import read_extended, with_overrides
from splitbrain.experiments.results.store.inputs import inputs_of_plans
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.capacity.tip import search
from splitbrain.experiments.tools.capacity.tip.cases import Case, cases_of, plan_of
from splitbrain.experiments.tools.capacity.tip.outcome import CaseResult, Outcome, first_tipping
from splitbrain.experiments.tools.capacity.tip.probes import Probe, ProbeResult, Probes
from splitbrain.experiments.tools.capacity.tip.recovery import has_recovered, is_healthy
from splitbrain.experiments.tools.capacity.tip.search import Search
from splitbrain.experiments.tools.capacity.tip.sizes import is_share
from splitbrain.experiments.tools.capacity.tip.trigger import Trigger, Window, recovery_window, step_in, trigger_of

LONGER = 4  # factor by which a run is extended after the trigger, to detect a late recovery or a late collapse
RUNS_OF_FIRST, RUNS_OF_OTHERS = 18, 11  # approximate runs per case for the first seed, and for each other one
_RISE = 3  # in sizes: if longer runs move a tipping point up this far, it is not by chance
_MOST_OPERATIONS = 1_000_000  # limit for runs that are extended by more than LONGER
_Key: TypeAlias = tuple[int, int]  # a case and a seed


class SearchRun(NamedTuple):
    """Identifies one run of a search."""

    case: int
    seed: int
    place: int | None  # index of the trigger's size; None: without the trigger
    times: int = 1  # factor by which the time after the largest trigger is extended


class TippingSearch:
    """Searches for the tipping points of all cases in lockstep, with one run per search in each round."""

    def __init__(
        self, path: Path, cases: Sequence[Case], trigger: Trigger, seeds: Sequence[int], probes: Probes
    ) -> None:
        """Raises: BadRequest if a run is too short to judge."""
        self.path, self.cases, self.trigger, self.seeds, self.probes = path, cases, trigger, seeds, probes
        largest = [plan_of(case, path, {trigger.path: trigger.sizes[-1]}) for case in cases]
        self.stretches = [recovery_window(plan, trigger) for plan in largest]
        self.tried: dict[_Key, dict[int, dict[int, bool]]] = {}  # by `times`: size index -> whether it tips
        self.down: dict[int, tuple[int, int]] = {}  # by case: the seed and duration in ns that show it down

    def plan(self, case: int, place: int | None) -> Plan:
        """The plan of a case with the first seed and the trigger size at index `place`; None omits the trigger."""
        return self._probe(SearchRun(case, self.seeds[0], place)).plan

    def about(self, *, every_size: bool) -> int:
        """The estimated number of runs."""
        each = RUNS_OF_FIRST + RUNS_OF_OTHERS * (len(self.seeds) - 1)
        return len(self.cases) * (len(self.seeds) * len(self.trigger.sizes) * 3 // 2 if every_size else each)

    def find(self, *, every_size: bool = False) -> Outcome:
        """The tipping point of each case.

        Runs of the file's length find a first point, and runs LONGER times as long verify it, repeatedly if it keeps
        rising.

        Args:
            every_size: try all of them, including those that the search would skip.

        Raises: BadRequest, StoreError, KeyboardInterrupt.
        """
        sizes = len(self.trigger.sizes)
        self.tried, self.down = {(case, seed): {} for case in range(len(self.cases)) for seed in self.seeds}, {}
        keys = self._healthy(self.tried, 1)
        if every_size:
            self._run_searches({key: search.every_size(sizes) for key in keys})
        else:
            self._search(keys)
        for times in (LONGER, LONGER**2, LONGER**3):
            before = {key: _latest(self.tried[key]) for key in self._healthy(keys, times)}
            searches = {
                key: search.with_more_time(tried, sizes, every_size=every_size) for key, tried in before.items()
            }
            keys = [key for key in self._run_searches(searches, times) if self._needs_more_time(key, times)]
        self.probes.finish()
        return Outcome(
            experiment=self.plan(0, None).experiment,
            trigger=self.trigger.path,
            fault=self.trigger.fault,
            sizes=self.trigger.sizes,
            seeds=tuple(self.seeds),
            cases=tuple(map(self._case_result, range(len(self.cases)))),
            runs=len(self.probes.used),
        )

    def _needs_more_time(self, key: _Key, times: int) -> bool:
        """Whether the service may only be slow to recover, and the next longer run would still fit in memory."""
        index = first_tipping(self.tried[key][times], len(self.trigger.sizes))
        if index == len(self.trigger.sizes):
            return False
        since_ns, until_ns = self._stretch(key[0], times * LONGER)
        baseline = self._measure({key: SearchRun(*key, None, times)})[key]
        if sum(counts.asked for counts in baseline.values()) * until_ns / (until_ns - since_ns) > _MOST_OPERATIONS:
            return False
        # At the smallest size no rise can be seen yet.
        return self._rise(key) > 0 or index == 0 if times == LONGER else self._rise(key) >= _RISE

    def _rise(self, key: _Key) -> int:
        """By how many sizes the longest runs moved the point up."""
        *_, before, after = (first_tipping(tried, len(self.trigger.sizes)) for tried in self.tried[key].values())
        return after - before

    def _case_result(self, number: int) -> CaseResult:
        """The result of a case, from its runs."""
        case, sizes = self.cases[number], len(self.trigger.sizes)
        result = partial(
            CaseResult, name=case.name, variant=case.variant, changes=case.changes, is_single=case.is_single
        )
        if number in self.down:
            return result(places=(), tried=(), is_down=True, down_in=self.down[number])
        runs = [self.tried[number, seed] for seed in self.seeds]
        tried = tuple(results[1] for results in runs)
        longer = tuple(
            _latest({times: by_index for times, by_index in results.items() if times > 1}) for results in runs
        )
        is_late = any(any(results.values()) for results in tried) and not any(
            any(results.values()) for results in longer
        )
        return result(
            places=tuple(first_tipping(results, sizes) for results in (tried if is_late else longer)),
            tried=tried,
            longer=longer,
            is_rising=median_low(self._rise((number, seed)) for seed in self.seeds) >= _RISE and not is_late,
            longest_ns=tuple(self._stretch(number, max(results)).until_ns for results in runs),
            is_late=is_late,
        )

    def _healthy(self, keys: Collection[_Key], times: int) -> list[_Key]:
        """Keep the keys of cases that serve their clients without the trigger, and record the other cases as down.

        Raises: BadRequest if there are no operations to judge by.
        """
        for (case, seed), baseline in self._measure({key: SearchRun(*key, None, times) for key in keys}).items():
            since_ns, until_ns = self._stretch(case, times)
            if all(counts.by_rate and not counts.asked for counts in baseline.values()):
                raise BadRequest(
                    f"no operation starts between {since_ns / 1e9:g} s and {until_ns / 1e9:g} s, where recovery is "
                    "measured; give the workload a higher rate, also in its last phase"
                )
            if not is_healthy(baseline):
                self.down.setdefault(case, (seed, until_ns))
        return [key for key in keys if key[0] not in self.down]

    def _search(self, keys: Collection[_Key]) -> None:
        """Search with runs of the file's length: the first seed from the smallest size, the others from its point.

        A search from another seed's point takes a larger size for a worse one, which a share need not be.
        """
        first, sizes = self.seeds[0], len(self.trigger.sizes)
        from_smallest = [key for key in keys if key[1] == first or is_share(self.trigger.sizes[0])]
        points = self._run_searches({key: search.first_that_tips(self.trigger.sizes) for key in from_smallest})
        points |= self._run_searches(
            {key: search.near(points[key[0], first], sizes) for key in keys if key not in points}
        )
        self._run_searches({key: search.between(sizes - 2, sizes) for key in keys})  # the largest size
        shares = {seed: (number + 1) / (len(self.seeds) + 1) for number, seed in enumerate(self.seeds)}
        self._run_searches({key: search.spot_check(index, sizes, shares[key[1]]) for key, index in points.items()})

    def _stretch(self, case: int, times: int) -> Window:
        """The measured window at the end of a run extended `times`-fold. Its width does not depend on `times`."""
        since_ns, until_ns = self.stretches[case]
        more_ns = 2 * (until_ns - since_ns) * (times - 1)
        return Window(since_ns + more_ns, until_ns + more_ns)

    def _probe(self, run: SearchRun) -> Probe:
        """The run that `splitbrain run` makes with this seed, duration and size, except that it never stops early."""
        stretch, size = self._stretch(run.case, run.times), self.trigger.sizes[-1 if run.place is None else run.place]
        sets = {self.trigger.path: size, "seed": str(run.seed), "duration": f"{stretch.until_ns}ns"}
        plan = plan_of(self.cases[run.case], self.path, sets)
        step = step_in(plan, self.trigger)
        label = (step.label or self.trigger.path) if step.fault and run.place is not None else ""
        kept = (other for other in plan.chaos if other is not step or run.place is not None)
        chaos = tuple(
            msgspec.structs.replace(step, label=label) if label and other_step is step else other_step
            for other_step in kept
        )
        # A small trigger may well meet nothing. If the largest does, every size would seem to be survived.
        step_place = str(plan.chaos.index(step)) if run.place == len(self.trigger.sizes) - 1 else None
        return Probe(msgspec.structs.replace(plan, chaos=chaos, stop_when=()), stretch, label, step_place)

    def _measure(self, runs: Mapping[_Key, SearchRun]) -> dict[_Key, ProbeResult]:
        return self.probes.answers({key: self._probe(run) for key, run in runs.items()})

    def _run_searches(self, searches: Mapping[_Key, Search], times: int = 1) -> dict[_Key, int]:
        """Drive searches in lockstep, with one run for each in every round. Returns the index that each ends with."""
        baselines = self._measure({key: SearchRun(*key, None, times) for key in searches})

        def tipping(pending: Mapping[_Key, int]) -> dict[_Key, bool]:
            answers = self._measure({key: SearchRun(*key, index, times) for key, index in pending.items()})
            results = {key: not has_recovered(counts, baselines[key]) for key, counts in answers.items()}
            for key, tips in results.items():
                self.tried[key].setdefault(times, {})[pending[key]] = tips
            return results

        return search.in_lockstep(searches, tipping)


def _latest(runs: Mapping[int, dict[int, bool]]) -> dict[int, bool]:
    """Size index -> whether it tips, in the longest runs so far. Sizes that tipped only earlier are omitted."""
    return {index: False for tried in runs.values() for index, tips in tried.items() if not tips} | runs[max(runs)]


def tipping_of(
    path: Path,
    store: Path,
    *,
    trigger: str | None,
    seeds: int,
    sets: Mapping[str, str],
    combined: bool,
    told: Callable[[int], None],
) -> TippingSearch:
    """Prepare the search for an experiment file.

    Args:
        trigger: see `trigger_of`.
        seeds: how many, from the file's first on.
        sets: dotted path -> value, overriding the file.
        combined: see `cases_of`.
        told: called after each run, with the number of runs so far.

    Raises: InvalidFile, BadRequest, StoreError.
    """
    tree = read_extended(path)
    varied = trigger_of(with_overrides(tree, sets), trigger)
    cases = cases_of(tree, path, {varied.path: varied.sizes[-1]}, sets=sets, combined=combined)
    plan, *others = (plan_of(case, path, {}) for case in cases)
    probes = Probes(store, plan.experiment, told, inputs_of_plans([plan, *others], tree.folders, store))
    return TippingSearch(path, cases, varied, range(plan.seed, plan.seed + seeds), probes)
