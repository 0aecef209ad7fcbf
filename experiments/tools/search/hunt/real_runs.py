"""The seeds of a hunt with real servers, which share one Ray."""

import time
from collections.abc import Callable, Generator, Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from msgspec.structs import replace

from splitbrain.cluster.fabric import FabricError, Progress, fabric_session
from splitbrain.cluster.fabric_table import RAY
from splitbrain.cluster.guard.watchdog import GRACE_S
from splitbrain.cluster.ray_job import joins_cluster
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.plan.real_servers import check_machine
from splitbrain.experiments.run.side_by_side import Machines, Run, side_by_side
from splitbrain.experiments.run.trial import plan_of_drawn
from splitbrain.experiments.tools.search.hunt.attempt import Attempt, Effort
from splitbrain.experiments.tools.search.hunt.real_documents import RealDocuments
from splitbrain.experiments.tools.search.hunt.search import SeedBatch
from splitbrain.experiments.tools.search.hunt.stopped import Stopped
from splitbrain.experiments.tools.search.hunt.target import HuntTarget, drawn_for, try_own, try_seed


class RealRuns(RealDocuments):
    """Runs the seeds of a hunt on Ray."""

    def try_batches(
        self, batches: Iterable[SeedBatch], deadline_s: float | None = None
    ) -> Generator[tuple[int, list[Attempt]]]:
        """The index and the attempts of each batch, as they end. Raises KeyboardInterrupt."""
        return side_by_side(map(self._run_of, batches), address=self._address, most=self._most, deadline_s=deadline_s)

    def _run_of(self, batch: SeedBatch) -> tuple[Plan, Run[list[Attempt]]]:
        (seed,) = batch.seeds
        own = batch.target.own_run(seed)  # in place of the drawn run, which may need other machines
        document = own.document if own else drawn_for(batch.target, seed)

        def run(plan: Plan, watch: Callable[[Progress], None], machines: Machines) -> list[Attempt]:
            if batch.deadline_s is not None and time.monotonic() >= batch.deadline_s + GRACE_S:  # waiting for machines
                return [Attempt(seed=seed, violated={}, stopped=Stopped(seed=seed, by="budget"))]
            if kind_of(plan).can("simulate"):  # an emulated variant of the same file
                return [
                    try_own(batch.target, seed, own, batch.unseen)
                    if own
                    else try_seed(batch.target, seed, batch.unseen)
                ]
            attempt = self._try(plan, watch, machines, document=document, unseen=batch.unseen)
            return [replace(attempt, seed=seed, own=own)]

        return plan_of_drawn(document), run


@contextmanager
def real_runs(target: HuntTarget, effort: Effort, store: Path) -> Iterator[RealRuns | None]:
    """One Ray for all runs of a hunt; None if it has no servers in real time. Raises FabricError."""
    spaces = (space for space in target.swarm.spaces if space.system_kind.has_containers)
    plans = [plan_of_drawn(space.base | {"seed": 0}) for space in spaces]
    check_machine(plans, effort.address)
    if joins_cluster(effort.address):
        _check_repeats_here([plan for plan in plans if kind_of(plan).can("simulate")])
    if all(kind_of(plan).can("simulate") for plan in plans):
        yield None
        return
    with fabric_session(RAY, effort.address):
        yield RealRuns(store, effort.address, effort.jobs, folders=target.swarm.folders)


def _check_repeats_here(plans: list[Plan]) -> None:
    try:
        check_machine(plans)
    except FabricError as error:
        raise FabricError(
            "a hunt in virtual time repeats and shrinks runs on its own machine, so start it on the cluster's head or "
            f"with `ray job submit`. This machine can't run them: {error}"
        ) from error
