"""The columns for what a design costs without a fault: its median latencies, and a closed loop's throughput.

The JSON has them, and so does the table of designs that ran without faults, which `--sort` can order by them.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from statistics import median

from splitbrain.experiments.results.harms.cells.words import are_apart, usual_range_text, usual_users_by_name
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.harms import Impact
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.amounts import amount_text
from splitbrain.experiments.views.blocks.block import BLANK, Column, Entry, Group
from splitbrain.experiments.views.blocks.user_sets import named_user_sets

USUAL_LATENCY = "usual_latency"
USUAL_THROUGHPUT = "usual_throughput"
TITLE = "usual latency"


def usual_groups(designs: Sequence[Sequence[Run]]) -> Iterator[Group]:
    """The groups of some designs, from the usual values in the summaries of their runs."""
    impacts = list(map(_usual_impact, designs))
    yield from _latency_groups(impacts)
    yield from _throughput_groups(impacts)


def _usual_impact(runs: Sequence[Run]) -> Impact:
    """A design's users, with the medians over its runs of their latencies and throughputs without faults."""
    waits_ms: dict[UserGroup, list[float]] = {}
    rates_ops_s: dict[str, list[float]] = {}
    lagging_runs = Counter(group for run in runs for group in run.impact.lagging_users)
    for run in runs:
        for group, wait_ms in run.impact.usual_waits_ms:
            waits_ms.setdefault(group, []).append(wait_ms)
        for workload, rate_ops_s in run.impact.usual_throughputs_ops_s.items():
            rates_ops_s.setdefault(workload, []).append(rate_ops_s)
    mostly_lagging = [group for group, count in lagging_runs.items() if 2 * count >= len(waits_ms[group])]
    return Impact(
        users=tuple(dict.fromkeys(group for run in runs for group in run.impact.users)),
        usual_waits_ms=tuple((group, median(by_run)) for group, by_run in waits_ms.items()),
        usual_throughputs_ops_s={workload: median(by_run) for workload, by_run in rates_ops_s.items()},
        lagging_users=tuple(mostly_lagging),
    )


def _latency_groups(designs: Sequence[Impact]) -> Iterator[Group]:
    """The median latency, with a column for each set of users whose latencies are close in every design.

    The narrower form has a column for each kind of request, with a range over the regions. It is the only form if the
    sets are too many. `designs` has what each design's users get without a fault.
    """
    waits_ms = [dict(design.usual_waits_ms) for design in designs]
    everyone = {group for of_design in waits_ms for group in of_design}
    if not everyone:
        return

    def are_alike(group: UserGroup, other: UserGroup) -> bool:
        with_both = (of_design for of_design in waits_ms if group in of_design and other in of_design)
        return not any(are_apart([of_design[group], of_design[other]]) for of_design in with_both)

    user_sets = named_user_sets(everyone, are_alike)
    if user_sets is None:
        yield _by_kind_of_request(designs)
        return
    columns = []
    for name, user_set in user_sets.items():
        columns.append(Column(name, tuple(_entry(design, user_set) for design in designs)))
    group = Group(USUAL_LATENCY, TITLE, tuple(columns))
    if len(columns) > 1:
        group = group._replace(narrower=_by_kind_of_request(designs), prefers_band=True, is_by_users=True)
    yield group


def _by_kind_of_request(designs: Sequence[Impact]) -> Group:
    """A column for each function or workload, as in a cell: `reads`, `writes`."""
    users = [usual_users_by_name(design) for design in designs]
    columns = []
    for name in dict.fromkeys(name for of_design in users for name in of_design):
        entries = (_entry(design, of_design.get(name, ())) for design, of_design in zip(designs, users, strict=True))
        columns.append(Column(name, tuple(entries)))
    return Group(USUAL_LATENCY, TITLE, tuple(columns), is_by_users=True)


def _entry(design: Impact, users: Collection[UserGroup]) -> Entry:
    """The range of some users' median latencies. Its number, by which a table is sorted, is the highest of them."""
    waits_ms = [wait_ms for group, wait_ms in design.usual_waits_ms if group in users]
    return Entry(usual_range_text(design, users), max(waits_ms)) if waits_ms else BLANK


def _throughput_groups(designs: Sequence[Impact]) -> Iterator[Group]:
    """A column for each workload that is a closed loop: its clients wait for each answer before they send again."""
    rates_ops_s = [design.usual_throughputs_ops_s for design in designs]
    workloads = list(dict.fromkeys(workload for of_design in rates_ops_s for workload in of_design))
    has_several_workloads = len({group.workload for design in designs for group in design.users}) > 1
    columns = []
    for workload in workloads:
        entries = (_rate_entry(of_design.get(workload)) for of_design in rates_ops_s)
        columns.append(Column(workload if has_several_workloads else "", tuple(entries)))
    if columns:
        yield Group(USUAL_THROUGHPUT, "throughput", tuple(columns))


def _rate_entry(rate_ops_s: float | None) -> Entry:
    return BLANK if rate_ops_s is None else Entry(amount_text(rate_ops_s, "ops/s"), rate_ops_s)
