"""A dashboard's variables, each of which narrows the choices of the next, and the annotations that follow them."""

from collections.abc import Mapping, Sequence
from typing import Any

from splitbrain.experiments.views.exporters.grafana.panels import MIN_INTERVAL
from splitbrain.experiments.views.exporters.grafana.promql import RUN, Scope, latest, named, per_second, quoted

SOURCE = "${datasource}"
SHOWN_FAULTS = 1_000_000  # Grafana hides the annotations beyond its query's limit
_PROMETHEUS = {"type": "prometheus", "uid": SOURCE}
_GRAFANA = {"type": "grafana", "uid": "-- Grafana --"}


def variables(experiment: str, scope: Scope, groups: Sequence[str], source: Mapping[str, Any]) -> list[dict[str, Any]]:
    """The variables for the data source, the runs and the nodes. `groups` and `source` are selected at first."""
    current = {"text": source["name"], "value": source["uid"]} if source["uid"] else {}
    chain = [
        {
            "name": "datasource",
            "label": "data source",
            "type": "datasource",
            "query": source["type"],
            "current": current,
        }
    ]
    matchers = f"experiment={quoted(experiment)}, push={quoted(scope.push)}"
    for label in (*(() if scope.push else ("group",)), *scope.variant_labels, "seed"):
        chosen = {"group": groups, "matrix": scope.first_points}.get(label, ())
        chain.append(_variable(label, f"splitbrain_run_info{{{matchers}}}", chosen) | {"allValue": ".*"})
        matchers += f', {label}=~"${label}"'
    run = _variable("run", f"splitbrain_run_info{{{matchers}}}")  # its All is the runs that the others leave
    node = _variable("node", scope.narrowed(f"splitbrain_node_up{{{RUN}}}")) | {"allValue": ".*"}
    return [*chain, run, node]


def selected_source(dashboard: Mapping[str, Any]) -> str:
    """The uid or the name of the data source that a dashboard was saved with; empty if it has none."""
    found = [each for each in dashboard.get("templating", {}).get("list", ()) if each.get("name") == "datasource"]
    return str((found[0].get("current") or {}).get("value", "")) if found else ""


def _variable(label: str, series: str, chosen: Sequence[str] = ()) -> dict[str, Any]:
    query = f"label_values({series}, {label})"
    return {
        "name": label,
        "label": label,
        "type": "query",
        "datasource": _PROMETHEUS,
        "definition": query,
        "query": {"query": query, "refId": f"{label}-values"},
        "refresh": 2,  # when the time range changes, as it does at each refresh if it ends now
        "sort": 3 if label == "seed" else 1,  # by number, by alphabet
        "multi": True,
        "includeAll": True,
        "current": {"text": list(chosen) or ["All"], "value": list(chosen) or ["$__all"]},
    }


def annotation_queries(scope: Scope, *, are_stored: bool) -> list[dict[str, Any]]:
    """The faults of the selected runs: from Grafana's stored annotations, or else from the samples."""
    # Grafana adds this query to a dashboard that lacks it, and it shows the faults of all runs.
    built_in = {"name": "all annotations", "builtIn": 1, "enable": False, **_stored("dashboard", [])}
    # Grafana splits `run:$run` into `run:a` and `b`, so the tag is the bare id.
    faults = _stored("tags", ["$run"]) if are_stored else _sampled(scope)
    return [{"name": "faults", "enable": True, **faults}, built_in]


def _stored(kind: str, tags: list[str]) -> dict[str, Any]:
    target = {"type": kind, "limit": SHOWN_FAULTS, "matchAny": True, "tags": tags}
    return {"datasource": _GRAFANA, "iconColor": "red", "type": kind, "target": target}


def _sampled(scope: Scope) -> dict[str, Any]:
    """A fault that begins and ends between two samples shows only in the counter."""
    active = latest(f"splitbrain_faults_active{{{RUN}}}")
    injected = per_second(f"splitbrain_faults_injected_total{{{RUN}}}")
    return {
        "datasource": _PROMETHEUS,
        "iconColor": "red",
        "expr": scope.narrowed(named(f"{active} > 0 or {injected} > 0")),
        "step": MIN_INTERVAL,
        "titleFormat": "{{fault}}",
        "textFormat": scope.run_legend,
    }
