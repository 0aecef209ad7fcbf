"""The table of `show` on what users saw in steady state, and during and after each fault."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import product

from rich.console import Console

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.measure.metrics.phases import STEADY, faults_among
from splitbrain.experiments.results.overview.cell import Row
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.overview.metric_cells import metric_cell
from splitbrain.experiments.results.overview.readings import ANSWERED, DOWNTIME, P50, THROUGHPUT
from splitbrain.experiments.results.overview.results import named_metrics
from splitbrain.experiments.results.overview.user_rows import MOST_FUNCTIONS
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.tables.grid import by_column
from splitbrain.experiments.views.terminal.fitting import print_lines

MOST_ROWS = 36  # with more, regions share a row, and then the faults with the least downtime are left out


def print_phases(out: Console, variants: Mapping[str, Sequence[Summary]], plans: Sequence[Plan]) -> None:
    """Print a row for each phase, variant and region; nothing without faults or requests."""
    runs = [run for of_variant in variants.values() for run in of_variant]
    groups = {group for run in runs if run.users for pool in run.users.pools for group in pool.groups}
    faults = list(faults_among(list(dict.fromkeys(name for run in runs for name in run.metrics))))
    if not faults or not groups:
        return
    kept = sorted(faults, key=lambda fault: -_downtime_ms(fault, runs))[: max(1, MOST_ROWS // (2 * len(variants)))]
    phases = [STEADY, *((stage, fault) for fault in faults if fault in kept for stage in ("during", "after"))]
    regions = sorted({group.region for group in groups})
    if len(regions) == 1 or len(phases) * len(variants) * len(regions) > MOST_ROWS:
        regions = [""]
    columns = list(_columns(runs, plans, sorted({group.function for group in groups if group.function})))
    columns = [name for name in columns if _is_measured(name, phases, runs)]
    rows = []
    for phase in phases:
        of_phase = []
        for variant, region in product(variants, regions):
            place = (("region", region),) if region else ()
            names = (str(MetricName(metric, (*place, *labels, phase))) for metric, labels in columns)
            cells = [metric_cell(name, variants[variant]) for name in names]
            if any(cell.value for cell in cells):
                of_phase.append(("  " + f"{variant if len(variants) > 1 else ''} {region}".strip(), cells))
        if of_phase:
            title = "steady state" if phase == STEADY else " ".join(phase)
            rows += [(title, of_phase[0][1])] if len(variants) * len(regions) == 1 else [(title, []), *of_phase]
    heads = [with_margin(title_of(str(name)), name.metric, plans) for name in columns]
    print_lines(out, by_column("phase", heads, [Row("", title, tuple(cells)) for title, cells in rows], out.width))
    if left_out := len(faults) - len(kept):
        out.print(f"and {counted(left_out, 'more fault')}; see show --labels")
    out.print()


def _downtime_ms(fault: str, runs: Sequence[Summary]) -> float:
    names = [str(MetricName(DOWNTIME, ((stage, fault),))) for stage in ("during", "after")]
    return sum(run.metrics.get(name, 0) for run in runs for name in names)


def _is_measured(name: MetricName, phases: Sequence[tuple[str, str]], runs: Sequence[Summary]) -> bool:
    return any(str(name._replace(labels=(*name.labels, phase))) in run.metrics for phase in phases for run in runs)


def _columns(runs: Sequence[Summary], plans: Sequence[Plan], functions: Sequence[str]) -> Iterator[MetricName]:
    is_closed = any(run.users and run.users.closed_loops for run in runs)
    yield MetricName(THROUGHPUT if is_closed else ANSWERED)
    if any(MetricName.parse(name).metric == DOWNTIME for name in named_metrics(plans)):
        yield MetricName(DOWNTIME)
    yield from (MetricName(P50).with_labels(op=function) for function in functions[:MOST_FUNCTIONS])
