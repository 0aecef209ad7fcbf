"""Reads stored runs, so that their periods can be counted."""

from collections.abc import Callable, Sequence
from functools import lru_cache, partial
from pathlib import Path

from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.harms.evidence.stored import stored_evidence
from splitbrain.experiments.results.harms.runs import Run, calm_runs
from splitbrain.experiments.results.periods.run import CountedRun
from splitbrain.experiments.results.store import StoreError, Summary

HELD_CALM_RUNS = 32  # whose requests stay in memory, since all scenarios of a design and seed share one


def counted_run(run: Run, read_calm: Callable[[], Evidence | None] | None = None) -> CountedRun | None:
    """None if the run has no history, or ended within its warm-up. Raises StoreError if its requests are lost."""
    if run.summary.impact is None:
        return None
    evidence = _evidence_of(run.summary)
    if evidence.facts.span.length_ns <= 0:
        return None
    counted = CountedRun(run.plan, evidence.facts, partial(_evidence_of, run.summary), read_calm, run.summary)
    counted.evidence = evidence
    return counted


def _evidence_of(summary: Summary) -> Evidence:
    evidence = stored_evidence(Path(summary.dir))
    if evidence is None:
        raise StoreError(f"the requests of run {summary.run} can't be read")
    return evidence


class RunReader:
    """Reads some runs, each beside its calm run if that is among them."""

    def __init__(self, runs: Sequence[Run]) -> None:
        self._calm_by_run = {run.summary.run: calm for run, calm in zip(runs, calm_runs(runs), strict=True)}
        self._calm_evidence = lru_cache(HELD_CALM_RUNS)(stored_evidence)
        self.unreadable: set[str] = set()  # the ids of the runs whose requests turned out to be lost

    def read(self, run: Run) -> CountedRun | None:
        """None as for `counted_run`, and if the run's requests are lost."""
        calm = self._calm_by_run.get(run.summary.run)
        try:
            return counted_run(run, partial(self._calm_evidence, Path(calm.summary.dir)) if calm else None)
        except StoreError:
            self.unreadable.add(run.summary.run)
            return None
