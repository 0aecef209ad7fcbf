"""Finds the stored runs of a sweep, and names its groups."""

from collections.abc import Container, Sequence
from functools import cached_property
from hashlib import blake2b
from itertools import count
from pathlib import Path

import msgspec
from msgspec.structs import replace

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.programs import with_clock
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.index import entries


class PlanIndex:
    """The plans of a sweep, by the run that they describe."""

    def __init__(self, plans: Sequence[Plan]) -> None:
        self._plans = plans

    @cached_property
    def _indexes(self) -> dict[bytes, int]:
        """A run stores the clock that it used in place of `auto`."""
        return {_identity(with_clock(plan, "virtual")): index for index, plan in enumerate(self._plans)}

    def index_of(self, run: StoredRun) -> int | None:
        """The index of a run's plan, if the sweep has it."""
        return self._indexes.get(_identity(run.plan))

    def complete_runs(self, group: str, store: Path) -> dict[int, StoredRun]:
        """The runs of a group that need not be made again, by their plan's index. Raises StoreError."""
        stored = (open_run(store / entry.folder) for entry in entries(store) if entry.group == group)
        return {index: run for run in stored if run.state == "complete" and (index := self.index_of(run)) is not None}


def _identity(plan: Plan) -> bytes:
    """Without the texts that change no run: the description and scenarios' titles."""
    scenario = plan.scenario and replace(plan.scenario, title="", left_out=())
    bare = replace(plan, description="", scenario=scenario)
    return msgspec.json.encode(bare, order="deterministic")


def repetitions(name: str, taken: Container[str]) -> list[str]:
    """The names that a sweep gets each time it runs anew: those that are taken, and then the first free one."""
    names = [name]
    while names[-1] in taken:
        names.append(f"s{blake2b(names[-1].encode(), digest_size=4).hexdigest()}")
    return names


def next_group(name: str, taken: Container[str]) -> str:
    """The id of a new group of a sweep that has had one."""
    return next(group for number in count(2) if (group := f"{name}-{number}") not in taken)
