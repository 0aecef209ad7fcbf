"""The sides of a page over time on one axis: the data of each run, and the frames that `overlay.js` draws into."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import product
from typing import Any

from msgspec.structs import replace

from splitbrain.experiments.compare.sides.pairing import Runs, by_point
from splitbrain.experiments.define.plan.plan import point_name
from splitbrain.experiments.define.plan.short_names import short_names
from splitbrain.experiments.measure.recording.command_outcomes import command_ends_ns
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.overview.fault_words import fault_title
from splitbrain.experiments.results.overview.formatting import precise_time
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.source import Source
from splitbrain.experiments.views.report import breaks, charts, meter_lines, series
from splitbrain.experiments.views.report.elements import titled
from splitbrain.experiments.views.report.markup import Markup, h
from splitbrain.experiments.views.report.tally import has_failed_check
from splitbrain.experiments.views.report.waits import waits_of

BINS = 60  # the most over the longest run; finer ones would hold too few operations to compare
LINES = 7  # the most sides in one chart
MOST_REGIONS, MOST_FUNCTIONS = 16, 8  # that have lines of their own
FAULTS = 100  # the most of one run that are drawn
CHARTS = {
    "answered": ("Throughput", "operations answered a second"),
    "p50": ("Latency p50", "unanswered operations count as the slowest"),
    "p99": ("Latency p99", "the slowest operation, where a bin holds fewer than 100"),
    "errors": ("Unanswered", "operations a second that got no response or an error, or were never sent"),
}
Timeline = dict[str, Any]


def bin_width_ns(runs: Sequence[StoredRun]) -> int:
    """The width of the bins that all runs of a group share."""
    return series.bins_for(max(run.plan.duration_ns for run in runs), BINS).width_ns


def timeline(source: Source, table: Table, width_ns: int) -> Timeline:
    """One run's lines, faults and failed checks. Times are in ns, latencies in ms, and the other lines per second.

    The lines end with the last whole bin in which clients began operations.
    """
    run = source.recording
    bins = series.Bins(width_ns, run.end_ns // width_ns + 1)
    end_ns = source.plan.duration_ns if source.stored.state == "complete" else min(run.end_ns, source.plan.duration_ns)
    edges_ns = range(0, end_ns + 1, width_ns)
    ends_ns = command_ends_ns(run)
    faults = [
        {
            "fault": fault.fault,
            "detail": breaks.shortened(fault_title(fault, run)),
            "from": fault.injected_ns,
            "to": ends_ns.get(fault.number, run.fault_end_ns(fault)),
        }
        for fault in run.faults[:FAULTS]
    ]
    meters = meter_lines.drawn(source, bins)
    return {
        "seed": str(source.plan.seed),  # as a number, JavaScript would round a large one
        "end": end_ns,
        "warmUp": run.warm_up_ns,
        "lines": series.lines_of(waits_of(table, table.groups(), edges_ns)),
        "parts": list(_parts(table, edges_ns)),
        "meters": meters["lines"],
        "moreMeters": meters["more"],
        "faults": faults,
        "moreFaults": len(run.faults) - len(faults),
        **breaks.drawn(source),
    }


def _parts(table: Table, edges_ns: range) -> Iterator[dict[str, Any]]:
    """The lines of each region, each function, and each function in a region."""
    regions = sorted({group.region for group in table.groups()})[:MOST_REGIONS]
    functions = sorted({group.function for group in table.groups()} - {""})[:MOST_FUNCTIONS]
    for region, function in product(["", *regions], ["", *functions]):
        if region or function:
            waits = waits_of(table, table.groups(region=region or None, function=function or None), edges_ns)
            yield {"region": region, "function": function, "lines": series.lines_of(waits)}


def data(sides: Sequence[Runs], timelines: Mapping[str, Timeline], pages: Mapping[str, str]) -> dict[str, Any]:
    """What the script draws: sets of sides, of which it shows one at a time.

    Variants under a matrix make a set for each point of the matrix.

    Args:
        timelines: by the id of a run; a large group has only some.
    """
    runs = [run for side in sides for run in side.runs]
    is_by_setting = len({run.plan.variant for run in runs}) > 1 and len(by_point(runs)) == len(sides) > LINES
    by_setting: dict[str, list[Runs]] = {}
    points = [replace(side.runs[0].plan, variant=None) for side in sides]
    names = short_names(points)
    for side, point in zip(sides, points, strict=True):
        if any(run.origin.run in timelines for run in side.runs):
            by_setting.setdefault(names[point_name(point)] if is_by_setting and point.matrix else "", []).append(side)
    return {"width": bin_width_ns(runs), "sets": _sets(by_setting, timelines, pages)}


def _sets(
    by_setting: Mapping[str, Sequence[Runs]], timelines: Mapping[str, Timeline], pages: Mapping[str, str]
) -> list[dict[str, Any]]:
    sets = []
    for setting, members in by_setting.items():
        for first in range(0, len(members), LINES):
            some = members[first : first + LINES]
            span = f"{some[0].name} to {some[-1].name}" if len(members) > LINES else ""
            variants = [_variant(point, timelines, pages) for point in some]
            sets.append({"name": ", ".join(filter(None, (setting, span))), "variants": variants})
    return sets


def _variant(point: Runs, timelines: Mapping[str, Timeline], pages: Mapping[str, str]) -> dict[str, Any]:
    drawn = [
        timelines[run.origin.run] | {"page": pages.get(run.origin.run), "failed": has_failed_check(run)}
        for run in point.runs
        if run.origin.run in timelines
    ]
    return {"name": point.name, "runs": drawn, "whole": len(drawn) == len(point.runs)}


def section(runs: Sequence[StoredRun], timelines: Mapping[str, Timeline]) -> Markup:
    """The frames of the charts."""
    width = precise_time(bin_width_ns(runs))
    about = f"An operation counts at the time when it was meant to start, in bins of {width}. "
    about += "A shaded band is a fault that all shown runs have at that time; hatching is the warm-up."
    if short := sum(not one["lines"]["answered"] for one in timelines.values()):
        about += f" Runs that are shorter than one bin have no line: {short} of {len(timelines)}."
    meanings = {name: line["meaning"] for one in timelines.values() for name, line in one["meters"].items()}
    frames = [
        charts.chart("faults", "Faults", ()) if any(one["faults"] for one in timelines.values()) else None,
        charts.chart("breaks", charts.BREAKS, charts.BREAKS_KEY) if any(map(has_failed_check, runs)) else None,
        charts.unmarked_note(check for one in timelines.values() for check in one["unmarked"]),
        [charts.meter_chart(name, meaning) for name, meaning in meanings.items()],
        charts.more_meters_note(name for one in timelines.values() for name in one["moreMeters"]),
        [charts.explained_chart(name, title, meaning) for name, (title, meaning) in CHARTS.items()],
    ]
    return titled(
        "Over time",
        h("p", about, cls="lead"),
        h("noscript", h("p", "The charts need JavaScript: open this file in a browser.", cls="empty")),
        h("div", h("div", data_part="choices"), h("div", data_part="zoom"), cls="tools"),
        h("p", cls="said", data_part="shown", role="status"),
        charts.panels(h("div", cls="legend", data_part="legend"), frames, name="overlay"),
    )
