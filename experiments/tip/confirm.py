"""Confirms a tipping point on Ray: one run below it and one above it, with real processes in real time."""

from pathlib import Path
from typing import NamedTuple

import msgspec

from splitbrain.cluster.fabric import unwatched
from splitbrain.cluster.failures import FabricError
from splitbrain.experiments.run.batch import Batch, run_batch
from splitbrain.experiments.run.execute import new_group
from splitbrain.experiments.tip.probes import Probe
from splitbrain.experiments.tip.served import is_back, is_well, served
from splitbrain.experiments.tip.tipping import Tipping

APART = 7  # steps of size, about a factor of 2, because a busy machine shifts a tipping point


class Confirmed(NamedTuple):
    """What a size of the trigger did on both fabrics."""

    size: str
    simulated: bool  # whether the service came back, in a run of the file's length
    on_ray: bool
    run: str  # the folder


def confirm(tipping: Tipping, place: int, store: Path) -> list[Confirmed]:
    """Run the first case with a size on each side of its tipping point, and without the trigger.

    Args:
        place: of the first size after which the service does not come back.

    Raises: FabricError, StoreError, KeyboardInterrupt.
    """
    last = len(tipping.trigger.sizes) - 1
    sides = sorted({max(0, place - APART), min(last, place + APART)})
    probes = {side: Probe(tipping.plan(0, side), tipping.stretches[0]) for side in (None, *sides)}
    simulated = tipping.probes.answers(probes)
    plans = [msgspec.structs.replace(probe.plan, fabric="ray") for probe in probes.values()]
    batch = Batch(plans=plans, store=store, group=new_group())
    found = []
    for _, ended in run_batch(batch, unwatched):
        if not isinstance(ended, Exception) and ended.summary.interrupted:
            raise KeyboardInterrupt
        if isinstance(ended, Exception) or ended.recording is None or ended.summary.failed is not None:
            raise FabricError(f"a run was lost: {ended if isinstance(ended, Exception) else ended.summary.failed}")
        found.append((served(ended.plan, ended.recording, tipping.stretches[0]), ended.path))
    (calm, _), *others = found
    if not is_well(calm):
        raise FabricError("on Ray clients are not served even without the trigger; is the machine too small or busy?")
    return [
        Confirmed(tipping.trigger.sizes[side], is_back(simulated[side], simulated[None]), is_back(now, calm), str(path))
        for side, (now, path) in zip(sides, others, strict=True)
    ]
