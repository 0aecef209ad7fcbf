"""A whole run of each kind, with its record, verdicts and metrics, takes work in proportion to its duration."""

from functools import partial
from pathlib import Path

import pytest
from msgspec.structs import replace
from support.command import ROOT
from support.growth import grown, lines_run

from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.schedule import Step
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import workload_of
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.run.execute import execute

KINDS = sorted((ROOT / "experiments" / "catalog").glob("hunt-*.yaml"))
BUSY = ("hunt-transactions",)
"""Its first variant runs too many lines to count. The last is so slow that it needs longer to reach a steady rate."""
BY_NATURE = ("/replicated_types/", "/versions/", "final_state/transfers.py: outcomes")
"""A value that grows is read and merged whole; each transfer of unknown outcome doubles the possible balances."""


def lasting(plan: Plan, busy_ns: int) -> Plan:
    """The plan with partitions at a steady rate for this long, and then its last reads.

    It has three crashes whatever its length, since each restart reads the whole log.
    """
    settle_ns = max(getattr(workload_of(part), "settle_ns", 0) for part in plan.workloads)
    faults = (("crash", "nodes", busy_ns * 3 // 10), ("partition", "isolate", 1300 * MS))
    chaos = tuple(
        Step(fault=name, settings={key: ["random"]}, every_ns=every_ns, for_ns=500 * MS, count=busy_ns // every_ns)
        for name, key, every_ns in faults
    )
    return replace(plan, duration_ns=busy_ns + settle_ns, warm_up_ns=0, chaos=chaos, stop_when=(), steady_state=None)


@pytest.mark.slow
@pytest.mark.parametrize("path", KINDS, ids=lambda path: path.stem)
def test_no_function_that_matters_grows_with_the_square_of_the_duration(path: Path, tmp_path: Path):
    """Four times the duration. A function matters if it runs a fiftieth of all lines."""
    variant, durations_s = (-1, (16, 64)) if path.stem in BUSY else (0, (4, 16))
    plan = unfold(load_spec(path), fabric="sim")[variant]
    run = partial(execute, store=tmp_path, group="g", watch=lambda _: None)
    run(lasting(plan, 2 * SECOND))  # imports
    small, large = (lines_run(partial(run, lasting(plan, seconds * SECOND))) for seconds in durations_s)
    found = grown(small, large, times=10, least=large.total() // 50)
    assert {name: lines for name, lines in found.items() if not any(part in name for part in BY_NATURE)} == {}
