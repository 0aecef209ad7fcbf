"""Builds dashboards and annotations for Grafana's HTTP API. Uids are derived from names, so they are stable."""

import math
import re
import time
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from hashlib import blake2b
from html import escape
from itertools import count
from typing import Any, TypeAlias

from splitbrain.experiments.define.plan import Plan, point_name
from splitbrain.experiments.measure.recording import FaultRecord
from splitbrain.experiments.results.meters.about import point_label
from splitbrain.experiments.text.node_ranges import short_lists
from splitbrain.experiments.text.printable import printable
from splitbrain.experiments.views.exporters.grafana.panels import Panel, Query, panel_json, panels_of
from splitbrain.experiments.views.exporters.grafana.promql import ANY_AGE, MAX_LOOKBACK_S, Scope, named
from splitbrain.experiments.views.exporters.grafana.selection import SOURCE, annotation_queries, variables

SOURCE_UID, FOLDER_UID = "splitbrain-prometheus", "splitbrain"
TAG = "splitbrain"
LEAST_VERSION = (9, 0)  # the oldest Grafana with `folderUid` in dashboards and `dashboardUID` in annotations
SCHEMA_VERSION = 36  # of the dashboard's JSON, Grafana 9.0's
MARGIN_MS = 5_000  # the least time shown before and after the runs
MARGIN_SHARE = 0.05  # of the runs' duration; Grafana rounds the end of a query down to a multiple of its step
LIVE_MARGIN_MINUTES = 3
REFRESH = "5s"  # the shortest that Grafana allows by default
MAX_SCRAPE_INTERVAL_S = 60
MAX_STATS_IN_ROW = 8
ROWS_PER_LINE = 0.55  # of text; a row of the grid takes 38 px
UID_LENGTH = 40  # the longest uid that Grafana allows
Fields: TypeAlias = dict[str, Any]


def dashboard_uid(experiment: str) -> str:
    """The uid of an experiment's dashboard: readable, and unique however long the name is."""
    slug = re.sub(r"[^a-z0-9]+", "-", experiment.lower()).strip("-")
    digest = blake2b(experiment.encode(), digest_size=4).hexdigest()
    return f"sb-{slug[: UID_LENGTH - len('sb--') - len(digest)]}-{digest}"


def data_source(prometheus_url: str) -> Fields:
    """The data source that points Grafana to Prometheus."""
    return {
        "uid": SOURCE_UID,
        "name": "splitbrain",
        "type": "prometheus",
        "access": "proxy",
        "url": prometheus_url,
        "isDefault": False,
        "jsonData": {"httpMethod": "POST", "timeInterval": "1s"},
    }


def folder() -> Fields:
    """The folder that holds all of splitbrain's dashboards."""
    return {"uid": FOLDER_UID, "title": "splitbrain"}


def dashboard(
    plans: Sequence[Plan],
    *,
    from_ms: int,
    to_ms: int | None,
    panels: Sequence[Panel] | None = None,
    scope: Scope | None = None,
    groups: Sequence[str] = (),
    source: Fields | None = None,
    has_annotations: bool = True,
) -> Fields:
    """The dashboard of an experiment.

    Args:
        plans: the plans of the runs to push, all of one experiment.
        from_ms, to_ms: the period that the runs cover, in ms since 1970. Without an end it goes up to now.
        panels: by default, all panels over time that such runs may have data for.
        groups: the groups that are selected at first; by default all.
        source: the data source that is selected at first; by default splitbrain's own.
        has_annotations: whether Grafana stores an annotation for each fault. If not, faults are read from the samples.
    """
    scope = scope or scope_of(plans, longest_ms=(to_ms or from_ms) - from_ms)
    shown = [_in_scope(panel, scope) for panel in (panels_of(plans) if panels is None else panels)]
    selected = [plan for plan in plans if not scope.first_points or point_label(plan) in scope.first_points]
    return {
        "uid": dashboard_uid(plans[0].experiment),
        "title": plans[0].experiment,
        "description": printable(plans[0].description),
        "tags": [TAG],
        "schemaVersion": SCHEMA_VERSION,
        "timezone": "utc",
        "editable": True,
        **(_up_to_now(plans, from_ms) if to_ms is None else _period(from_ms, to_ms)),
        "templating": {"list": variables(plans[0].experiment, scope, groups, source or data_source(""))},
        "annotations": {"list": annotation_queries(scope, are_stored=has_annotations)},
        "panels": list(_laid_out(shown, values=len({point_name(plan) for plan in selected}))),
    }


def scope_of(plans: Sequence[Plan], *, longest_ms: int, push: str = "", is_live: bool = False) -> Scope:
    """The scope for these plans' runs, of which the longest lasted `longest_ms` so far."""
    longest_s = max(longest_ms // 1000, *(plan.duration_ns // 10**9 for plan in plans))
    labels = {"variant": any(plan.variant for plan in plans), "matrix": any(plan.matrix for plan in plans)}
    return Scope(
        push,
        lookback_s=min(longest_s + MAX_SCRAPE_INTERVAL_S, MAX_LOOKBACK_S),
        variant_labels=tuple(label for label, is_used in labels.items() if is_used),
        has_repeats=is_live or len({(point_name(plan), plan.seed) for plan in plans}) < len(plans),
    )


def _period(from_ms: int, to_ms: int) -> Fields:
    margin_ms = max(MARGIN_MS, round(MARGIN_SHARE * (to_ms - from_ms)))
    return {"time": {"from": _iso(from_ms - margin_ms), "to": _iso(to_ms + margin_ms)}}


def _up_to_now(plans: Sequence[Plan], from_ms: int) -> Fields:
    """A range that moves with the time, and still holds the runs some minutes after their end."""
    length_s = time.time() - from_ms / 1000 + max(plan.duration_ns for plan in plans) / 1e9
    return {"time": {"from": f"now-{round(length_s / 60) + LIVE_MARGIN_MINUTES}m", "to": "now"}, "refresh": REFRESH}


def _in_scope(panel: Panel, scope: Scope) -> Panel:
    """A panel that reads the scope's series, and names their runs by variant and seed."""
    queries = []
    for expression, legend in panel.queries:
        window = "[$__range]" if panel.kind == "stat" else ANY_AGE
        joined = named(expression, window) if "{{run}}" in legend else expression
        queries.append(Query(scope.narrowed(joined), legend.replace("{{run}}", scope.run_legend)))
    return panel._replace(queries=tuple(queries))


def _laid_out(panels: Sequence[Panel], *, values: int) -> Iterator[Fields]:
    """The stat panels, with room for `values` lines each, then texts, and below them the others in two columns."""
    stats, numbers = [panel for panel in panels if panel.kind == "stat"], count(1)
    rows, height = math.ceil(len(stats) / MAX_STATS_IN_ROW), min(3 + values, 12)
    columns = math.ceil(len(stats) / max(rows, 1))
    for index, panel in enumerate(stats):
        row, column = divmod(index, columns)
        left, right = (24 * edge // min(columns, len(stats) - row * columns) for edge in (column, column + 1))
        yield panel_json(panel, next(numbers), source=SOURCE, at=(left, row * height), size=(right - left, height))
    top = rows * height
    for panel in (panel for panel in panels if panel.kind == "text"):
        height = 2 + math.ceil(ROWS_PER_LINE * len(panel.text.splitlines()))
        yield panel_json(panel, next(numbers), source=SOURCE, at=(0, top), size=(24, height))
        top += height
    for index, panel in enumerate(panel for panel in panels if panel.kind not in ("stat", "text")):
        yield panel_json(panel, next(numbers), source=SOURCE, at=(12 * (index % 2), top + 8 * (index // 2)))


def annotation(fault: FaultRecord, run: str, uid: str, *, start_ns: int, end_ns: int, run_name: str = "") -> Fields:
    """The annotation that marks the period in which a fault was active.

    Args:
        start_ns: the wall time of the run's start.
        end_ns: the end time for a fault that was never healed, since the run's start.
        run_name: the run's variant and seed, which precede the text.
    """
    healed_ns = fault.healed_ns if fault.healed_ns is not None else max(end_ns, fault.injected_ns)
    text = ": ".join(filter(None, (run_name, f"{fault.fault} {short_lists(fault.detail)}".strip())))
    return {
        "dashboardUID": uid,
        "time": (start_ns + fault.injected_ns) // 1_000_000,
        "timeEnd": (start_ns + healed_ns) // 1_000_000,
        "tags": sorted({TAG, run, f"run:{run}", f"fault:{fault.number}", fault.fault}),
        "text": escape(printable(text), quote=False),  # Grafana renders it as HTML
    }


def _iso(time_ms: int) -> str:
    return datetime.fromtimestamp(time_ms / 1000, UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")
