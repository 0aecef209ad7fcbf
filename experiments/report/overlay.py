"""The variants of a group over time on one axis: the data of each run, and the frames that `overlay.js` draws into."""

from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np

from splitbrain.experiments.compare.sides import Runs, by_point
from splitbrain.experiments.plan.plan import matrix_label
from splitbrain.experiments.recording.fault_details import shown_detail
from splitbrain.experiments.report import breaks, charts, meter_lines, series
from splitbrain.experiments.report.markup import Markup, h
from splitbrain.experiments.report.source import Source
from splitbrain.experiments.report.tally import has_failed_check
from splitbrain.experiments.report.words import duration
from splitbrain.experiments.store import StoredRun

BINS = 60  # the most over the longest run; finer ones would hold too few operations to compare
LINES = 6  # the most variants in one chart
CHOSEN_LINES = 12  # the most sides in one chart, where the user has chosen them
FAULTS = 100  # the most of one run that are drawn
CHARTS = {
    "answered": ("Throughput", "operations answered a second"),
    "p50": ("Median latency", "of the answered operations"),
    "p99": ("p99 latency", "the slowest operation, where a bin holds fewer than 100"),
    "errors": ("Errors", "operations a second that got no answer or an error, or were never sent"),
}
Timeline = dict[str, Any]


def bin_width_ns(runs: Sequence[StoredRun]) -> int:
    """The width of the bins that all runs of a group share."""
    return series.bins_for(max(run.plan.duration_ns for run in runs), BINS).width_ns


def timeline(source: Source, width_ns: int) -> Timeline:
    """One run's lines, faults and failed checks. Times are in ns, latencies in ms, and the other lines per second.

    The lines end with the last whole bin in which clients began operations.
    """
    run, operations = source.recording, source.operations()
    bins = series.Bins(width_ns, run.end_ns // width_ns + 1)
    counts = series.binned(operations, [], bins)
    unsent = np.bincount(bins.of(np.array([one.intended_ns for one in run.abandoned], np.int64)), minlength=bins.bins)
    intended = np.sum([counts["ok"], counts["fail"], counts["info"], unsent], axis=0)
    answered = np.array(counts["answered"])
    lines = {
        "answered": (answered * 1e9 / width_ns).round(2).tolist(),
        "errors": ((intended - answered) * 1e9 / width_ns).round(2).tolist(),
        "p50": counts["p50"],
        "p99": [longest if p99 is None else p99 for p99, longest in zip(counts["p99"], counts["max"], strict=True)],
    }
    end_ns = source.plan.duration_ns if source.stored.state == "complete" else min(run.end_ns, source.plan.duration_ns)
    faults = [
        {
            "fault": fault.fault,
            "detail": breaks.shortened(shown_detail(fault)),
            "from": fault.injected_ns,
            "to": run.end_ns if fault.healed_ns is None else fault.healed_ns,
        }
        for fault in run.faults[:FAULTS]
    ]
    meters = meter_lines.drawn(source, bins)
    return {
        "seed": str(source.plan.seed),  # as a number, JavaScript would round a large one
        "end": end_ns,
        "warmUp": run.warm_up_ns,
        "lines": {name: values[: end_ns // width_ns] for name, values in lines.items()},
        "meters": meters["lines"],
        "moreMeters": meters["more"],
        "faults": faults,
        "moreFaults": len(run.faults) - len(faults),
        **breaks.drawn(source),
    }


def data(runs: Sequence[StoredRun], timelines: Mapping[str, Timeline], pages: Mapping[str, str]) -> dict[str, Any]:
    """What the script draws: sets of variants, of which it shows one at a time.

    Args:
        timelines: by the id of a run; a large group has only some.
    """
    points = [point for point in by_point(runs) if any(run.origin.run in timelines for run in point.runs)]
    has_variants = len({run.plan.variant for run in runs}) > 1
    by_setting: dict[str, list[Runs]] = {}
    for point in points:
        plan = point.runs[0].plan
        name = plan.variant if has_variants and plan.variant else point.name
        by_setting.setdefault(matrix_label(plan.matrix) if has_variants else "", []).append(Runs(name, point.runs))
    return {"width": bin_width_ns(runs), "sets": _sets(by_setting, timelines, pages, most=LINES)}


def data_of_sides(sides: Sequence[Runs], timelines: Mapping[str, Timeline], pages: Mapping[str, str]) -> dict[str, Any]:
    """Like `data`, for any sides. Their seeds may differ, so the script begins with all seeds."""
    drawn = [side for side in sides if any(run.origin.run in timelines for run in side.runs)]
    sets = [chart | {"mixed": True} for chart in _sets({"": drawn}, timelines, pages, most=CHOSEN_LINES)]
    return {"width": bin_width_ns([run for side in sides for run in side.runs]), "sets": sets}


def _sets(
    by_setting: Mapping[str, Sequence[Runs]], timelines: Mapping[str, Timeline], pages: Mapping[str, str], *, most: int
) -> list[dict[str, Any]]:
    sets = []
    for setting, members in by_setting.items():
        for first in range(0, len(members), most):
            some = members[first : first + most]
            span = f"{some[0].name} to {some[-1].name}" if len(members) > most else ""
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
    about = f"An operation counts at the time when it was meant to start, in bins of {duration(bin_width_ns(runs))}. "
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
    return h(
        "div",
        h("h2", "Over time"),
        h("p", about, cls="lead"),
        h("noscript", h("p", "The charts need JavaScript: open this file in a browser.", cls="empty")),
        h("div", h("div", data_part="choices"), h("div", data_part="zoom"), cls="tools"),
        h("p", cls="said", data_part="shown", role="status"),
        h("div", h("div", cls="legend", data_part="legend"), frames, cls="panels", id="overlay"),
    )
