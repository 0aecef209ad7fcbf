"""Made-up tables of users, with the noise of real ones.

A seed has its own arrivals, five a second in each group. A fault lasts 5 s, and one begins every 15 s. It may hit the
leader: then nobody is served for 1 to 2 s.
"""

from itertools import product
from typing import NamedTuple
from unittest.mock import patch

import numpy as np
from support.stores.compared_runs import stored

from splitbrain.experiments.compare import Runs, compare_sides, tested
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.requests import Group, Requests
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.measure.users.windows import FaultSpan

S = 10**9


class Harm(NamedTuple):
    """What one group suffers in one window of 5 s, or in all: `slow` doubles its waits, `down` fails it for 2 s."""

    kind: str
    region: int
    function: str
    window: int | None


def table(seed, harms=(), *, regions=("r0", "r1"), faults=1, hits=1 / 3, step="crash", delay_s=0):
    luck, end_s, requests = np.random.default_rng(seed), 5 + 15 * faults, {}
    begins_s = 5 + 15 * np.arange(faults) + delay_s
    outages = [(at_s, at_s + luck.uniform(1, 2)) for at_s in begins_s if luck.random() < hits]
    for (index, region), function in product(enumerate(regions), ("read", "write")):
        due = np.sort(luck.uniform(0, end_s, luck.poisson(5 * end_s)))
        wait, stale = (0.003 + 0.035 * index) * luck.lognormal(0, 0.2, len(due)), np.zeros(len(due), bool)
        answered = luck.random(len(due)) > 0.001
        for begin_s, until_s in outages:
            answered &= (due < begin_s) | (due >= until_s)
        for kind, _, _, window in (harm for harm in harms if harm[1:3] == (index, function)):
            inside = due >= 0 if window is None else (due - delay_s) // 5 == window
            wait[inside] *= 2 if kind == "slow" else 1
            stale |= inside & answered & (kind == "stale")
            answered &= ~(inside & ((due - delay_s) % 5 >= 3) & (kind == "down"))
        times_ns = ((times * S).astype(np.int64) for times in (due, due + wait))
        sizes = np.ones(len(due), np.int32)
        requests[Group(region, "register", function)] = Requests(
            *times_ns, sizes, answered, answered, stale, 1 - answered, np.full(len(due), "")
        )
    spans = [FaultSpan(step, count, Span(int(at * S), int((at + 5) * S))) for count, at in enumerate(begins_s, 1)]
    return Table(Span(0, end_s * S), spans, requests, ())


def compared(a, b, *, first=0, metrics=({}, {}), **more):
    """Compare two lists of tables. The seeds of the second begin at `first`."""
    sides = [
        Runs(name, [stored(start + seed, {"latency_p50_ms": 1.0, **own}, **more) for seed in range(len(tables))])
        for name, tables, start, own in zip(("old", "new"), (a, b), (0, first), metrics, strict=True)
    ]
    ids = (run.origin.run for side in sides for run in side.runs)
    with patch.object(tested, "tables_of", return_value=(dict(zip(ids, (*a, *b), strict=True)), [])):
        return compare_sides(sides, with_shift=False)
