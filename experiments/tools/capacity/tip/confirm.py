"""Confirms a tipping point on Ray: one run below it and one above it, with real processes in real time."""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

import msgspec

from splitbrain.cluster.fabric import unwatched
from splitbrain.cluster.failures import FabricError
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.unlisted_checks import with_listed_checks_only
from splitbrain.experiments.define.spec.load import read_extended
from splitbrain.experiments.run.batch import Batch, run_batch
from splitbrain.experiments.run.execute import Finished, new_group
from splitbrain.experiments.tools.capacity.tip.probes import Probe
from splitbrain.experiments.tools.capacity.tip.recovery import has_recovered, is_healthy, served
from splitbrain.experiments.tools.capacity.tip.tipping import TippingSearch

APART = 7  # distance from the tipping point, in sizes: about a factor of 2, since a busy machine shifts the point


class Confirmation(NamedTuple):
    """Whether the service recovered from one trigger size, or met its expectations, on the simulator and on Ray."""

    size: str
    simulated: bool  # in a run of the file's duration
    on_ray: bool | None  # None: the result is unknown
    run: str  # the folder of the Ray run


def confirm(tipping: TippingSearch, place: int, store: Path) -> list[Confirmation]:
    """Run the first case with a size on each side of its tipping point, and without the trigger.

    Args:
        place: the index of the first size from which the service does not recover.

    Raises: FabricError, StoreError, KeyboardInterrupt.
    """
    last = len(tipping.trigger.sizes) - 1
    sides = sorted({max(0, place - APART), min(last, place + APART)})
    probes = {side: Probe(tipping.plan(0, side), tipping.stretches[0]) for side in (None, *sides)}
    simulated = tipping.probes.answers(probes)
    tipping.probes.finish()
    results = []
    for ended in run_on_ray([probe.plan for probe in probes.values()], store, read_extended(tipping.path).folders):
        assert ended.recording is not None
        results.append((served(ended.plan, ended.recording, tipping.stretches[0]), ended.path))
    (baseline, _), *others = results
    if not is_healthy(baseline):
        raise FabricError(
            "on Ray, requests are not answered on time even without the trigger; is the machine too small or busy?"
        )
    return [
        Confirmation(
            tipping.trigger.sizes[side],
            has_recovered(simulated[side], simulated[None]),
            has_recovered(counts, baseline),
            str(path),
        )
        for side, (counts, path) in zip(sides, others, strict=True)
    ]


def run_on_ray(plans: Sequence[Plan], store: Path, folders: Sequence[Path]) -> Iterator[Finished]:
    """Run plans of the simulator on Ray, in their order. Raises FabricError, StoreError, KeyboardInterrupt."""
    on_ray = [msgspec.structs.replace(with_listed_checks_only(plan), fabric="ray") for plan in plans]
    # One worker, since overloaded runs must not overlap.
    batch = Batch(plans=on_ray, store=store, group=new_group(), folders=folders, workers=1)
    for _, ended in run_batch(batch, unwatched):
        if not isinstance(ended, Exception) and ended.summary.interrupted:
            raise KeyboardInterrupt
        if isinstance(ended, Exception) or ended.recording is None or ended.summary.failed is not None:
            raise FabricError(f"a run was lost: {ended if isinstance(ended, Exception) else ended.summary.failed}")
        yield ended
