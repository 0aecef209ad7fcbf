"""Decides which hunted runs of real servers begin with everything on disk.

Many servers don't sync what they write at their first start. Linux writes it back within some 30 s, so only a cluster
that is seconds old can lose it. That is a bug too, but it would fail nearly every run with a loss of power, and hide
all others. So few runs keep the cluster young, and those begin with a loss of power.
"""

from collections.abc import Iterator
from typing import Any

from splitbrain.actors.settings import MS
from splitbrain.cluster.streams import stream
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.counterexample.document_services import SYNC_AT_START, system_settings
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace
from splitbrain.experiments.tools.search.hunt.server_faults import FaultDraws

FIRST_BOOT = "first_boot"  # the scenario, and the cause of the wrong results in its runs
YOUNG_EVERY = 8  # seeds; in turns and not at random, so that a short hunt has one, and not first


def _is_young(seed: int) -> bool:
    return seed % YOUNG_EVERY == YOUNG_EVERY - 1


def draw_start(space: SearchSpace, document: dict[str, Any], seed: int) -> int:
    """Set `sync_at_start` where the file does not. Returns the run's length."""
    for settings in system_settings(document):
        settings.setdefault(SYNC_AT_START, not _is_young(seed))
    return space.duration_ns


def first_boot(space: SearchSpace, seed: int, safety_ns: int, servers: int) -> Iterator[dict[str, Any]]:
    """A young run's loss of power, which ends before the first scenario; nothing if the file has no such fault."""
    if not _is_young(seed) or all(SYNC_AT_START in settings for settings in system_settings(space.base)):
        return
    draws = FaultDraws(list(space.safe), stream(seed, "hunt", "first boot"), safety_ns, servers=servers, elects=False)
    if (kinds := draws.acting_like("power_loss")) and (time_ns := draws.unit_ns // 5 // MS * MS):
        for_all = draws.for_all(kinds)
        step, time = draws.aimed(for_all or kinds, "all" if for_all else "random"), duration_text(time_ns)
        yield {"name": f"{FIRST_BOOT}-0", "at": time, **step, "for": time, "allow_empty": True}
