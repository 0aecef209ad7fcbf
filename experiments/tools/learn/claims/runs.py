"""The runs that claims need: plans them, and makes a group of them for each experiment."""

from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple, TypeAlias

import msgspec

from splitbrain.cluster.fabric import FabricError, unwatched
from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.results.judge import named_checkers
from splitbrain.experiments.results.judge.claims import variants_claimed
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.summary import Summary
from splitbrain.experiments.run.batch import Batch, run_batch
from splitbrain.experiments.run.execute import Finished, new_group
from splitbrain.experiments.run.request import Changes, plans_of
from splitbrain.experiments.tools.learn.claims.table import Claim

FULL_SEEDS = 8

Runs: TypeAlias = list[tuple[Plan, Summary]]


class Scope(NamedTuple):
    """How much is run for each claim."""

    fabric: str
    seed: int | None = None  # the first seed; None: the file's
    full: bool = False  # all experiments of a claim, and 8 seeds


class Lost(NamedTuple):
    """A run that has no result: its store, its fabric or its process failed."""

    plan: Plan
    error: Exception

    @property
    def why(self) -> str:
        """The cause, in words."""
        return str(self.error) or type(self.error).__name__

    def __str__(self) -> str:
        return f"{self.plan.title} on {self.plan.fabric}, seed {self.plan.seed}: {self.why}"


def plans_for(claim: Claim, scope: Scope) -> dict[str, list[Plan]]:
    """The plans of each experiment of a claim.

    Without `full`, only the variants that statements name are run on Ray, where runs take real time, and in the claim's
    further experiments.
    """
    is_short = FABRIC_TABLE[scope.fabric].is_real_time and not scope.full
    repeat = FULL_SEEDS if scope.full else claim.ray_seeds if is_short else None
    changes = Changes(fabric=scope.fabric, seed=scope.seed, repeat=repeat)
    by_experiment = {}
    for name in claim.experiments if scope.full else (claim.experiment, *claim.also):
        plans = plans_of(name, Path(), changes).plans
        named = _variants_named(plans)
        only_named = named and not scope.full and (is_short or name != claim.experiment)
        by_experiment[name] = [plan for plan in plans if plan.variant in named] if only_named else plans
    return by_experiment


def _variants_named(plans: Sequence[Plan]) -> set[str | None]:
    """The variants that a file's claims are about; empty if one is about all of them."""
    named = [variants_claimed(claim) for claim in dict.fromkeys(claim for plan in plans for claim in plan.claims)]
    return set().union(*named) if all(named) else set()


def needs_another_try(plan: Plan, summary: Summary) -> bool:
    """Whether a run's machine was too small to measure times. A run that shows a violation is kept regardless."""
    if not summary.too_small:
        return False
    broken = {name for name, verdict in summary.verdicts.items() if verdict.valid is False} - set(named_checkers(plan))
    return not broken and all(line.holds is not False for line in summary.expect)


def stored(runs: Runs) -> list[StoredRun]:
    """Open the stored runs. Raises StoreError if one no longer exists."""
    return [open_run(Path(summary.dir)) for _, summary in runs]


def run(
    plans: Sequence[Plan],
    store: Path,
    told: Callable[[Plan, Summary], None],
    on_lost: Callable[[Lost], None] | None = None,
    *,
    on_reused: Callable[[Plan], None] | None = None,
) -> Runs:
    """Run plans, and return the summaries of those that finished.

    A run on Ray is retried once if its machine did not keep up, since a single stall of 0.1 s is enough to spoil it.

    Args:
        told: called once for each plan that finished, after its last run.
        on_lost: called for each other plan; without it the first one raises its error.
        on_reused: if given, equal runs of the store are copied, and it is called for them in place of `told`.

    Raises: KeyboardInterrupt if a run was interrupted. Finished runs stay in the store for the next call.
    """
    results: Runs = []
    late: list[Plan] = []
    batch = Batch(plans=plans, store=store, group=new_group(), keep_going=True, may_reuse=on_reused is not None)
    for plan, done in _each(batch, on_lost):
        if needs_another_try(plan, done.summary):
            late.append(plan)
            continue
        if on_reused and done.is_reused:
            on_reused(plan)
        else:
            told(plan, done.summary)
        results.append((plan, done.summary))
    for plan, done in _each(msgspec.structs.replace(batch, plans=late, group_size=len(plans)), on_lost):
        told(plan, done.summary)
        results.append((plan, done.summary))
    return results


def _each(batch: Batch, on_lost: Callable[[Lost], None] | None) -> Iterator[tuple[Plan, Finished]]:
    plans = batch.plans
    if not plans:
        return
    for index, ended in run_batch(batch, unwatched):
        if isinstance(ended, Finished) and ended.summary.failed is None:
            if ended.summary.interrupted:
                raise KeyboardInterrupt
            yield plans[index], ended
            continue
        error = ended if isinstance(ended, Exception) else FabricError(ended.summary.failed)
        if on_lost is None:
            raise error
        on_lost(Lost(plans[index], error))
