"""The columns for what a design costs without a fault: its median latencies, and a closed loop's throughput.

The JSON has them, and so does the table of designs that ran without faults, which `--sort` can order by them.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from statistics import median

from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.results.harms.cells.user_names import requests_text
from splitbrain.experiments.results.harms.cells.words import are_apart, range_text
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.amounts import amount_text
from splitbrain.experiments.views.blocks.block import BLANK, Column, Entry, Group
from splitbrain.experiments.views.blocks.user_sets import named_user_sets

USUAL_LATENCY = "usual_latency"
USUAL_THROUGHPUT = "usual_throughput"
TITLE = "usual latency"


class _Usual:
    """What a design's users get without faults, as medians over its runs."""

    def __init__(self, runs: Sequence[Run]) -> None:
        waits_ms: dict[UserGroup, list[float]] = {}
        rates_ops_s: dict[str, list[float]] = {}
        for run in runs:
            for group, wait_ms in run.impact.usual_waits_ms:
                waits_ms.setdefault(group, []).append(wait_ms)
            for workload, rate_ops_s in run.impact.usual_throughputs_ops_s.items():
                rates_ops_s.setdefault(workload, []).append(rate_ops_s)
        self.waits_ms = {group: median(by_run) for group, by_run in waits_ms.items()}
        self.rates_ops_s = {workload: median(by_run) for workload, by_run in rates_ops_s.items()}
        self.workloads = {group.workload for run in runs for group in run.impact.users}
        lagging_runs = Counter(group for run in runs for group in run.impact.lagging_users)
        self._mostly_lagging = {group for group, count in lagging_runs.items() if 2 * count >= len(waits_ms[group])}

    def kind_of_request(self, group: UserGroup) -> str:
        """Its workload if the design has several, or else its function: `reads`."""
        is_named_by_workload = len(self.workloads) > 1 and group.function != DELIVERY
        return group.workload if is_named_by_workload else requests_text(group.function)

    def latency_entry(self, users: Collection[UserGroup]) -> Entry:
        """The range of some users' median latencies. Its number, by which a table is sorted, is the highest of them."""
        waits_ms = [wait_ms for group, wait_ms in self.waits_ms.items() if group in users]
        has_lag = not self._mostly_lagging.isdisjoint(users)
        return Entry(range_text(waits_ms, has_lag=has_lag), max(waits_ms)) if waits_ms else BLANK

    def rate_entry(self, workload: str) -> Entry:
        rate_ops_s = self.rates_ops_s.get(workload)
        return BLANK if rate_ops_s is None else Entry(amount_text(rate_ops_s, "ops/s"), rate_ops_s)


def usual_groups(runs_by_design: Sequence[Sequence[Run]]) -> Iterator[Group]:
    """The groups of some designs, from the usual values in the summaries of their runs."""
    designs = list(map(_Usual, runs_by_design))
    yield from _latency_groups(designs)
    yield from _throughput_groups(designs)


def _latency_groups(designs: Sequence[_Usual]) -> Iterator[Group]:
    """The median latency, with a column for each set of users whose latencies are close in every design.

    The narrower form has a column for each kind of request, with a range over the regions. It is the only form if the
    sets are too many.
    """
    everyone = {group for design in designs for group in design.waits_ms}
    if not everyone:
        return

    def are_alike(group: UserGroup, other: UserGroup) -> bool:
        with_both = (design.waits_ms for design in designs if group in design.waits_ms and other in design.waits_ms)
        return not any(are_apart([waits_ms[group], waits_ms[other]]) for waits_ms in with_both)

    user_sets = named_user_sets(everyone, are_alike)
    if user_sets is None:
        yield _by_kind_of_request(designs)
        return
    columns = []
    for name, user_set in user_sets.items():
        columns.append(Column(name, tuple(design.latency_entry(user_set) for design in designs)))
    group = Group(USUAL_LATENCY, TITLE, tuple(columns))
    if len(columns) > 1:
        group = group._replace(narrower=_by_kind_of_request(designs), prefers_band=True, is_by_users=True)
    yield group


def _by_kind_of_request(designs: Sequence[_Usual]) -> Group:
    """A column for each function or workload, as in a cell: `reads`, `writes`."""
    columns = []
    for kind in dict.fromkeys(design.kind_of_request(group) for design in designs for group in design.waits_ms):
        entries = []
        for design in designs:
            users = [group for group in design.waits_ms if design.kind_of_request(group) == kind]
            entries.append(design.latency_entry(users))
        columns.append(Column(kind, tuple(entries)))
    return Group(USUAL_LATENCY, TITLE, tuple(columns), is_by_users=True)


def _throughput_groups(designs: Sequence[_Usual]) -> Iterator[Group]:
    """A column for each workload that is a closed loop: its clients wait for each answer before they send again."""
    has_several_workloads = len({workload for design in designs for workload in design.workloads}) > 1
    columns = []
    for workload in dict.fromkeys(workload for design in designs for workload in design.rates_ops_s):
        entries = tuple(design.rate_entry(workload) for design in designs)
        columns.append(Column(workload if has_several_workloads else "", entries))
    if columns:
        yield Group(USUAL_THROUGHPUT, "throughput", tuple(columns))
