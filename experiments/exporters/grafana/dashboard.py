"""Builds dashboards and annotations for Grafana's HTTP API. Uids are derived from names, so they are stable."""

import re
from collections.abc import Sequence
from hashlib import blake2b
from html import escape
from typing import Any, TypeAlias

from splitbrain.experiments.exporters.grafana.panels import Panel, panel_json, panels_of
from splitbrain.experiments.exporters.openmetrics import escaped
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.printable import printable
from splitbrain.experiments.recording import FaultRecord

SOURCE_UID, FOLDER_UID = "splitbrain-prometheus", "splitbrain"
TAG = "splitbrain"
LEAST_VERSION = (9, 0)  # the oldest Grafana with `folderUid` in dashboards and `dashboardUID` in annotations
SCHEMA_VERSION = 36  # of the dashboard's JSON, Grafana 9.0's
MARGIN_MS = 5_000  # the least time shown before and after the runs
MARGIN_SHARE = 0.05  # of the runs' duration; Grafana rounds the end of a query down to a multiple of its step
SHOWN_FAULTS = 1_000_000  # Grafana hides the annotations beyond its query's limit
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


def dashboard(plans: Sequence[Plan], *, from_ms: int, to_ms: int, panels: Sequence[Panel] | None = None) -> Fields:
    """The dashboard of an experiment.

    Args:
        plans: the plans of the runs to push, all of one experiment.
        from_ms, to_ms: the period that the runs cover, in ms since 1970.
        panels: by default, all panels that such runs may have data for.
    """
    margin_ms = max(MARGIN_MS, round(MARGIN_SHARE * (to_ms - from_ms)))
    placed = [
        panel_json(panel, number + 1, source=SOURCE_UID, at=(12 * (number % 2), 8 * (number // 2)))
        for number, panel in enumerate(panels_of(plans) if panels is None else panels)
    ]
    return {
        "uid": dashboard_uid(plans[0].experiment),
        "title": plans[0].experiment,
        "description": printable(plans[0].description),
        "tags": [TAG],
        "schemaVersion": SCHEMA_VERSION,
        "timezone": "utc",
        "editable": True,
        "time": {"from": _iso(from_ms - margin_ms), "to": _iso(to_ms + margin_ms)},
        "templating": {"list": [_variable("run", plans[0].experiment), _variable("node", plans[0].experiment)]},
        "annotations": {"list": [_faults_shown()]},
        "panels": placed,
    }


def annotation(fault: FaultRecord, run: str, uid: str, *, start_ns: int, end_ns: int) -> Fields:
    """The annotation that marks the period in which a fault was active.

    Args:
        start_ns: the wall time of the run's start.
        end_ns: the end time for a fault that was never healed, since the run's start.
    """
    healed_ns = fault.healed_ns if fault.healed_ns is not None else max(end_ns, fault.injected_ns)
    return {
        "dashboardUID": uid,
        "time": (start_ns + fault.injected_ns) // 1_000_000,
        "timeEnd": (start_ns + healed_ns) // 1_000_000,
        "tags": sorted({TAG, f"run:{run}", f"fault:{fault.number}", fault.fault}),
        "text": escape(printable(f"{fault.fault} {fault.detail}".strip()), quote=False),  # Grafana renders it as HTML
    }


def _variable(label: str, experiment: str) -> Fields:
    """A dashboard variable over the values of a label, with all of them selected by default."""
    if label == "run":
        query = f'label_values(splitbrain_run_info{{experiment="{escaped(experiment)}"}}, run)'
    else:
        query = 'label_values(splitbrain_node_up{run=~"$run"}, node)'
    return {
        "name": label,
        "label": label,
        "type": "query",
        "datasource": {"type": "prometheus", "uid": SOURCE_UID},
        "definition": query,
        "query": {"query": query, "refId": f"{label}-values"},
        "refresh": 2,  # when the time range changes
        "sort": 1,
        "multi": True,
        "includeAll": True,
        "current": {"text": ["All"], "value": ["$__all"]},
    }


def _faults_shown() -> Fields:
    return {
        "name": "faults",
        "datasource": {"type": "grafana", "uid": "-- Grafana --"},
        "enable": True,
        "iconColor": "red",
        "target": {"type": "dashboard", "limit": SHOWN_FAULTS, "matchAny": False, "tags": []},
        "type": "dashboard",
        "builtIn": 1,
    }


def _iso(time_ms: int) -> str:
    import datetime

    moment = datetime.datetime.fromtimestamp(time_ms / 1000, datetime.UTC)
    return moment.strftime("%Y-%m-%dT%H:%M:%S.") + f"{time_ms % 1000:03d}Z"
