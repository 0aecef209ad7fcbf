"""Confirms a breaking point on Ray: one run on each side of it, with real processes in real time."""

from pathlib import Path

from splitbrain.experiments.tools.capacity.tip.confirm import Confirmation, run_on_ray
from splitbrain.experiments.tools.capacity.tip.limits.breaking import LimitSearch
from splitbrain.experiments.tools.capacity.tip.limits.ranges import DOUBLING
from splitbrain.experiments.tools.capacity.tip.limits.runs import misses_of, result_of


def confirm(search: LimitSearch, store: Path, *, design: int, place: int) -> list[Confirmation]:
    """Run a design with its first seed at about half and twice its breaking point, which a busy machine shifts.

    Args:
        place: the index of the mildest size at which it fails.

    Raises: FabricError, StoreError, KeyboardInterrupt.
    """
    sizes = search.trigger.sizes
    sides = sorted({max(0, place - DOUBLING), min(len(sizes) - 1, place + DOUBLING)})
    plans = {side: search.plans(design, side)[0] for side in sides}
    simulated = search.probes.answers({side: search.question(plan, side) for side, plan in plans.items()})
    search.probes.finish()
    confirmations = []
    for side, ended in zip(sides, run_on_ray(list(plans.values()), store, search.file.folders), strict=True):
        holds_simulated = not misses_of([plans[side]], [simulated[side]])
        holds_on_ray = not misses_of([ended.plan], [result_of(ended.plan, ended.summary)])
        confirmations.append(Confirmation(sizes[side], holds_simulated, holds_on_ray, str(ended.path)))
    return confirmations
