"""The whole search: for each design, the mildest size of the trigger at which `splitbrain run` would not be ok."""

from collections.abc import Callable, Mapping
from pathlib import Path

from msgspec.structs import replace

from splitbrain.experiments.define.plan import Plan, point_name
from splitbrain.experiments.define.plan.short_names import short_names
from splitbrain.experiments.results.store.inputs import inputs_of_plans
from splitbrain.experiments.tools.capacity.tip import search
from splitbrain.experiments.tools.capacity.tip.limits.designs import Design, DesignFile
from splitbrain.experiments.tools.capacity.tip.limits.outcome import Limit, Limits
from splitbrain.experiments.tools.capacity.tip.limits.ranges import DOUBLING
from splitbrain.experiments.tools.capacity.tip.limits.runs import JudgedRun, Miss, RunResult, misses_of
from splitbrain.experiments.tools.capacity.tip.limits.trigger import Trigger, has_trigger, path_of, trigger_of
from splitbrain.experiments.tools.capacity.tip.probes import Probes
from splitbrain.experiments.tools.capacity.tip.search import Search

BISECTED = 3  # about how many sizes are tried between two doublings


class LimitSearch:
    """Searches for the breaking points of all designs together. In every round, a design tries a single size."""

    def __init__(self, file: DesignFile, store: Path, *, trigger: str | None, told: Callable[[int], None]) -> None:
        """Args:
        trigger: a path, with or without a range: chaos.0.for=100ms..10s. None: the length of the longest fault.
        told: called after each run, with the number of runs so far.

        Raises: InvalidFile, BadRequest, StoreError.
        """
        path, range_text = path_of(file, trigger), (trigger or "").partition("=")[2]
        all_designs = file.designs(without_axis=path)
        self.file = file
        self.designs = [design for design in all_designs if has_trigger(design, all_designs, path)]
        self.trigger = trigger_of(file, self.designs, path=path, range_text=range_text)
        self._without_trigger = [design for design in all_designs if not has_trigger(design, all_designs, path)]
        self._tried: list[dict[int, tuple[Miss, ...]]] = [{} for _ in self.designs]
        self._weakest_seed = [0 for _ in self.designs]  # the index of the seed whose run was the last to fail
        inputs = inputs_of_plans(file.plans, file.folders, store)
        name = f"{file.plans[0].experiment}.expect"
        self.probes: Probes[RunResult] = Probes(store, name, told, inputs, answer_type=RunResult)
        self.seeds = tuple(plan.seed for plan in self.plans(0, 0))

    def plans(self, design: int, index: int) -> list[Plan]:
        """The plans of a design at a size, one for each seed."""
        return self.file.plans_of(self.designs[design], self._sets(design, index))

    def run_command(self, design: int, index: int) -> str:
        """The command that runs those plans."""
        return self.file.run_command(self.designs[design], self._sets(design, index))

    def question(self, plan: Plan, index: int) -> JudgedRun:
        """The run of one of those plans."""
        return JudgedRun(plan, f"{self.trigger.path}={self.trigger.sizes[index]}")

    def about(self, *, every_size: bool) -> int:
        """The estimated number of runs."""
        sizes = len(self.trigger.sizes)
        return len(self.designs) * len(self.seeds) * (sizes if every_size else sizes // DOUBLING + BISECTED)

    def find(self, *, every_size: bool = False) -> Limits:
        """The breaking point of each design.

        Args:
            every_size: try all of them, including those that the search would skip.

        Raises: BadRequest, InvalidFile, FabricError, StoreError, KeyboardInterrupt.
        """
        sizes = len(self.trigger.sizes)
        designs = range(len(self.designs))
        searches = {
            design: search.every_size(sizes) if every_size else first_failure(self.trigger) for design in designs
        }
        with self.probes.same_workers(len(self.designs) * len(self.seeds)):
            points = search.in_lockstep(searches, self._failing)
            # One seed may have decided alone, and the others may miss further expectations.
            self._judge({design: index for design, index in points.items() if index < sizes})
        self.probes.finish()
        names = self._names([*self.designs, *self._without_trigger])
        return Limits(
            experiment=self.file.plans[0].experiment,
            trigger=self.trigger.path,
            sizes=self.trigger.sizes,
            seeds=self.seeds,
            limits=tuple(Limit(names[design], self.trigger.sizes, self._tried[design]) for design in designs),
            runs=len(self.probes.used),
            not_searched=tuple(names[len(self.designs) :]),
        )

    def _failing(self, indexes: Mapping[int, int]) -> dict[int, bool]:
        """Whether each design fails at a size. Its weakest seed runs first: if that is not ok, it needs no others."""
        firsts = {}
        for design, index in indexes.items():
            firsts[design] = self.question(self.plans(design, index)[self._weakest_seed[design]], index)
        undecided = {}
        for design, result in self.probes.answers(firsts).items():
            if result.misses:
                self._tried[design][indexes[design]] = result.misses
            else:
                undecided[design] = indexes[design]
        self._judge(undecided)
        return {design: bool(self._tried[design][index]) for design, index in indexes.items()}

    def _judge(self, indexes: Mapping[int, int]) -> None:
        """Run each design at a size with every seed, and note what it misses."""
        questions: dict[tuple[int, int], JudgedRun] = {}  # by design and seed
        for design, index in indexes.items():
            questions |= {(design, plan.seed): self.question(plan, index) for plan in self.plans(design, index)}
        answers = self.probes.answers(questions)
        for design, index in indexes.items():
            plans = self.plans(design, index)
            results = [answers[design, plan.seed] for plan in plans]
            self._tried[design][index] = misses_of(plans, results)
            if failed := [number for number, result in enumerate(results) if result.misses]:
                self._weakest_seed[design] = failed[0]

    def _sets(self, design: int, index: int) -> dict[str, str]:
        return self.file.setting(self.designs[design], self.trigger.path, self.trigger.sizes[index])

    def _names(self, designs: list[Design]) -> list[str]:
        """The names that `run` gives these designs."""
        plans = [replace(self.file.plans[0], variant=design.variant, matrix=design.matrix) for design in designs]
        names = short_names(plans)
        return [names[point_name(plan)] for plan in plans]


def first_failure(trigger: Trigger) -> Search:
    """Search from the mildest size on, since a worse fault does not always do more harm.

    The file's own size is always tried, so that the result never seems to contradict `run`. A search for a load starts
    there: at a low rate a single failed request may miss a limit, which says nothing about capacity.
    """
    sizes = len(trigger.sizes)
    if trigger.starts_in_file and trigger.in_file is not None:
        if (yield trigger.in_file):
            return (yield from search.between(-1, trigger.in_file))
        return (yield from search.first_among([*range(trigger.in_file, sizes - 1, DOUBLING), sizes - 1], sizes))
    found = yield from search.first_among([*range(0, sizes - 1, DOUBLING), sizes - 1], sizes)
    if trigger.in_file is not None and (yield trigger.in_file) and trigger.in_file < found:
        found = yield from search.between(-1, trigger.in_file)
    return found
