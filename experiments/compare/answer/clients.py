"""Warnings that a comparison may describe the clients, and not the systems.

A *layout* is each region's share of the users, such as `{"eu": 0.6, "us": 0.4}`.
"""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.compare.sides.pairing import ComparableSide, by_point
from splitbrain.experiments.compare.sides.parameters import Difference
from splitbrain.experiments.define.plan.layout import users_by_region
from splitbrain.experiments.measure.metrics.client_waits import clients_ran_out_in
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.text.amounts import share_text
from splitbrain.experiments.text.lists import listed

LEAST_SHIFT = 0.02  # layouts differ if some share does by this much; less may come from rounding numbers of clients


def client_warnings(sides: Sequence[ComparableSide], differs: Sequence[Difference]) -> Iterator[str]:
    """A warning each if a side's clients ran out, and if the sides' clients are placed or routed differently."""
    metrics_by_title = {}
    for side, runs in sides:
        metrics_by_title[side.title] = [run.summary.metrics for run in runs if run.summary]
    if shortage := clients_ran_out_in(metrics_by_title):
        yield shortage
    if moved := _moved_users(sides, differs):
        yield moved
    routings = [difference for difference in differs if _workload_key(difference.path) == "routing"]
    if routings:
        paths = listed([routing.path for routing in routings])
        yield f"the designs' clients differ in {paths}, so a change need not come from the system"


def _moved_users(sides: Sequence[ComparableSide], differs: Sequence[Difference]) -> str:
    """A warning if some side's users are not in the regions of the baseline's, in the same shares; or empty."""
    baseline, *others = sides
    baseline_layouts = _layouts(baseline.runs)
    moved = []
    for side, runs in others:
        layouts = _layouts(runs)
        if not all(_is_among(layout, baseline_layouts) for layout in layouts):
            moved.append(f"{side.title} has {_layouts_text(layouts)}")
    if not moved:
        return ""
    places = "; ".join([f"{baseline.side.title} has {_layouts_text(baseline_layouts)}", *moved])
    if paths := [difference.path for difference in differs if _workload_key(difference.path) == "client_regions"]:
        return f"the designs' clients differ in {listed(paths)}, so a change need not come from the system: {places}"
    if any(difference.path.startswith("cluster.") for difference in differs):
        return f"the users moved with the servers: {places}. Set client_regions to compare the same users"
    return f"the designs' clients are in different regions, so a change need not come from the system: {places}"


def _layouts(runs: Sequence[StoredRun]) -> list[dict[str, float]]:
    """The users' shares by region, at each variant or matrix point of a side."""
    return [users_by_region(point.runs[0].plan) for point in by_point(runs)]


def _is_among(layout: dict[str, float], layouts: Sequence[dict[str, float]]) -> bool:
    return any(_are_alike(layout, other) for other in layouts)


def _are_alike(layout: dict[str, float], other: dict[str, float]) -> bool:
    return all(abs(layout.get(region, 0) - other.get(region, 0)) < LEAST_SHIFT for region in layout | other)


def _layouts_text(layouts: Sequence[dict[str, float]]) -> str:
    """Such as `60% in eu and 40% in us or 100% in eu`."""
    texts = []
    for layout in layouts:
        shares = [f"{share_text(share)} in {region}" for region, share in layout.items()]
        texts.append(listed(shares or ["none"]))
    return " or ".join(dict.fromkeys(texts))


def _workload_key(path: str) -> str:
    """`routing` for `workload.kv.routing`; empty for a path that is no setting of a workload."""
    parts = path.split(".")
    return parts[2] if parts[0] == "workload" and len(parts) > 2 else ""
