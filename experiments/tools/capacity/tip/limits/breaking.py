"""The whole search: for each design, the mildest size of the trigger at which it fails."""

from collections.abc import Callable, Iterable, Mapping
from pathlib import Path

from msgspec.structs import replace

from splitbrain.experiments.define.plan import Plan, point_name
from splitbrain.experiments.define.plan.short_names import short_names
from splitbrain.experiments.results.store.inputs import inputs_of_plans
from splitbrain.experiments.tools.capacity.tip.limits.designs import Design, DesignFile
from splitbrain.experiments.tools.capacity.tip.limits.order import first_pass, next_index
from splitbrain.experiments.tools.capacity.tip.limits.outcome import Limit, Limits
from splitbrain.experiments.tools.capacity.tip.limits.runs import JudgedRun, RunResult, SizeResult, size_result
from splitbrain.experiments.tools.capacity.tip.limits.trigger import has_trigger, path_of, trigger_of
from splitbrain.experiments.tools.capacity.tip.probes import Probes
from splitbrain.experiments.tools.capacity.tip.varied_steps import varied_places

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

    def questions(self, design: int, index: int) -> list[JudgedRun]:
        """The runs of those plans."""
        places = varied_places(self.plans(design, 0)[0], self.plans(design, -1)[0])
        setting = f"{self.trigger.path}={self.trigger.sizes[index]}"
        return [JudgedRun(plan, setting, places) for plan in self.plans(design, index)]

    def about(self, *, every_size: bool) -> int:
        """The estimated number of runs."""
        sizes = len(self.trigger.sizes) if every_size else len(first_pass(self.trigger)) + BISECTED
        return len(self.designs) * len(self.seeds) * sizes

    def find(self, *, every_size: bool = False) -> Limits:
        """The breaking point of each design.

        Args:
            every_size: try all of them, including those that the search would skip.

        Raises: BadRequest, InvalidFile, FabricError, StoreError, KeyboardInterrupt.
        """
        tried: list[dict[int, SizeResult]] = [{} for _ in self.designs]
        with self.probes.same_workers(len(self.designs) * len(self.seeds)):
            while indexes := self._next_round(tried, every_size=every_size):
                for design, result in self._results(indexes).items():
                    tried[design][indexes[design]] = result
        self.probes.finish()
        names = self._names([*self.designs, *self._without_trigger])
        return Limits(
            experiment=self.file.plans[0].experiment,
            trigger=self.trigger.path,
            sizes=self.trigger.sizes,
            seeds=self.seeds,
            limits=tuple(Limit(names[design], self.trigger.sizes, results) for design, results in enumerate(tried)),
            runs=len(self.probes.used),
            not_searched=tuple(names[len(self.designs) :]),
        )

    def _next_round(self, tried: Iterable[Mapping[int, SizeResult]], *, every_size: bool) -> dict[int, int]:
        """The index of the size that each unfinished design tries next."""
        indexes = {}
        for design, results in enumerate(tried):
            if every_size:
                index = len(results) if len(results) < len(self.trigger.sizes) else None
            else:
                index = next_index(self.trigger, {index: result.holds for index, result in results.items()})
            if index is not None:
                indexes[design] = index
        return indexes

    def _results(self, indexes: Mapping[int, int]) -> dict[int, SizeResult]:
        """Run each design at a size with every seed."""
        questions: dict[tuple[int, int], JudgedRun] = {}  # by design and seed
        for design, index in indexes.items():
            questions |= {(design, question.plan.seed): question for question in self.questions(design, index)}
        answers = self.probes.answers(questions)
        results = {}
        for design, index in indexes.items():
            plans = self.plans(design, index)
            results[design] = size_result(plans, [answers[design, plan.seed] for plan in plans])
        return results

    def _sets(self, design: int, index: int) -> dict[str, str]:
        return self.file.setting(self.designs[design], self.trigger.path, self.trigger.sizes[index])

    def _names(self, designs: list[Design]) -> list[str]:
        """The names that `run` gives these designs."""
        plans = [replace(self.file.plans[0], variant=design.variant, matrix=design.matrix) for design in designs]
        names = short_names(plans)
        return [names[point_name(plan)] for plan in plans]
