"""Simulates plans in a temporary store, each only once."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from msgspec.structs import replace

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.plan import encode
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.run.batch import Batch, run_batch
from splitbrain.experiments.text.plurals import counted


@dataclass
class Reruns:
    """Runs plans, and remembers how each ended."""

    store: Path  # the caller removes it
    jobs: int | None  # None: one for each core
    watch: Callable[[str], None]  # gets a line for each batch
    _ended: dict[bytes, Run | Exception] = field(default_factory=dict)

    def of(self, plans: Sequence[Plan], label: str) -> list[Run | Exception]:
        """For each plan its run, or the error that ended it. Raises KeyboardInterrupt."""
        keys = list(map(_key_of, plans))
        new = {key: plan for key, plan in zip(keys, plans, strict=True) if key not in self._ended}
        if new:
            self.watch(f"{label} ({counted(len(new), 'run')})")
            self._ended |= zip(new, self._run(list(new.values())), strict=True)
        return [self._ended[key] for key in keys]

    def digest_of(self, plan: Plan) -> str | None:
        """The digest of a plan's run; None unless it has been made."""
        ended = self._ended.get(_key_of(plan))
        return ended.summary.digest if isinstance(ended, Run) else None

    def _run(self, plans: Sequence[Plan]) -> list[Run | Exception]:
        batch = Batch(
            plans=plans, store=self.store, group="why", workers=self.jobs, keep_going=True, keeps_recordings=False
        )
        runs: dict[int, Run | Exception] = {}
        for index, ended in run_batch(batch, lambda *_: None):
            if not isinstance(ended, Exception) and ended.summary.interrupted:
                raise KeyboardInterrupt
            runs[index] = ended if isinstance(ended, Exception) else Run(ended.plan, ended.summary)
        return [runs[index] for index in range(len(plans))]


def _key_of(plan: Plan) -> bytes:
    """Without two fields that only say where a plan came from, since plans that differ in them give the same run."""
    return encode(replace(plan, place=0, params={}))
