"""The dashboard's panels: each a title, a kind and queries in PromQL over `splitbrain.experiments.exporters.families`.

`$run` and `$node` are the dashboard's variables. A dashboard has the panels for which its runs have metrics.
"""

from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

from splitbrain.experiments.plan import Plan

RUN = 'run=~"$run"'
NODE = f'{RUN}, node=~"$node"'
WINDOW = "[$__rate_interval]"
BUCKETS = f"splitbrain_operation_latency_seconds_bucket{{{RUN}}}{WINDOW}"


class Query(NamedTuple):
    """A PromQL expression and what its curves are called."""

    expression: str
    legend: str


class State(NamedTuple):
    """What a value means, and its colour by one of Grafana's names."""

    value: int
    word: str
    colour: str


class Panel(NamedTuple):
    """One panel; `shown` says whether it has anything to show for a run of this plan."""

    title: str
    unit: str
    queries: tuple[Query, ...]
    kind: str = "timeseries"
    wide: bool = False
    shown: Callable[[Plan], bool] = lambda _: True
    states: tuple[State, ...] = ()  # without them Grafana paints the largest value red


def _has_roles(plan: Plan) -> bool:
    return any(part.system.name in ("raft", "bully", "multi_raft") for part in plan.parts)


def _is_raft(plan: Plan) -> bool:
    return any(part.system.name == "raft" for part in plan.parts)


def _has_services(plan: Plan) -> bool:
    return len(plan.parts) > 1


def _has_cpu(plan: Plan) -> bool:
    return plan.cluster.cpu_message_ns is not None or any(part.cpu is not None for part in plan.parts)


def _has_chaos(plan: Plan) -> bool:
    return bool(plan.chaos)


def _quantile(share: str) -> Query:
    return Query(f"histogram_quantile({share}, sum by (run, le) (rate({BUCKETS})))", f"{{{{run}}}} p{share[2:]}")


PANELS: tuple[Panel, ...] = (
    Panel(
        "Throughput by outcome",
        "ops",
        (Query(f"sum by (run, outcome) (rate(splitbrain_operations_total{{{RUN}}}{WINDOW}))", "{{run}} {{outcome}}"),),
    ),
    Panel("Latency", "s", (_quantile("0.50"), _quantile("0.90"), _quantile("0.99"))),
    Panel(
        "Answered share by region",
        "percentunit",
        (
            Query(
                f"sum by (run, region) (rate(splitbrain_operation_latency_seconds_count{{{RUN}}}{WINDOW}))"
                f" / sum by (run, region) (rate(splitbrain_operations_total{{{RUN}}}{WINDOW}))",
                "{{run}} {{region}}",
            ),
        ),
    ),
    Panel(
        "Throughput by operation and region",
        "ops",
        (
            Query(
                f"sum by (run, op, region) (rate(splitbrain_operations_total{{{RUN}}}{WINDOW}))",
                "{{run}} {{op}} {{region}}",
            ),
        ),
    ),
    Panel(
        "Requests by service and caller",
        "ops",
        (
            Query(
                f"sum by (run, service, caller) (rate(splitbrain_requests_total{{{RUN}}}{WINDOW}))",
                "{{run}} {{caller}} to {{service}}",
            ),
        ),
        shown=_has_services,
    ),
    Panel(
        "Latency by service, p99",
        "s",
        (
            Query(
                "histogram_quantile(0.99, sum by (run, service, le) "
                f"(rate(splitbrain_request_latency_seconds_bucket{{{RUN}}}{WINDOW})))",
                "{{run}} {{service}}",
            ),
        ),
        shown=_has_services,
    ),
    Panel(
        "Faults at work",
        "short",
        (Query(f"splitbrain_faults_active{{{RUN}}}", "{{run}} {{fault}}"),),
        shown=_has_chaos,
    ),
    Panel(
        "Nodes",
        "short",
        (Query(f"splitbrain_node_up{{{NODE}}}", "{{run}} {{node}}"),),
        kind="state-timeline",
        states=(State(1, "up", "green"), State(0, "down", "red")),
    ),
    Panel(
        "Leaders",
        "short",
        (Query(f'splitbrain_node_role{{{NODE}, role="leader"}}', "{{run}} {{node}}"),),
        kind="state-timeline",
        states=(State(1, "leads", "blue"), State(0, " ", "transparent")),
        shown=_has_roles,
    ),
    Panel(
        "Terms",
        "short",
        (Query(f"splitbrain_node_term{{{NODE}}}", "{{run}} {{node}}"),),
        shown=_has_roles,
    ),
    Panel(
        "Commit index",
        "short",
        (Query(f"splitbrain_node_commit_index{{{NODE}}}", "{{run}} {{node}}"),),
        shown=_is_raft,
    ),
    Panel(
        "Share of the modelled CPU's time",
        "percentunit",
        (
            Query(
                f"splitbrain_node_cpu_busy_seconds_total{{{NODE}}} / on (run) group_left "
                f"splitbrain_run_elapsed_seconds{{{RUN}}}",
                "{{run}} {{node}}",
            ),
        ),
        shown=_has_cpu,
    ),
    Panel(
        "Messages, all so far",
        "short",
        (Query(f"splitbrain_messages_total{{{RUN}}}", "{{run}} {{fate}}"),),
    ),
    Panel(
        "Runs",
        "short",
        (Query(f"splitbrain_run_info{{{RUN}}}", ""),),
        kind="table",
    ),
)


def panels_of(plans: Iterable[Plan]) -> list[Panel]:
    """The panels that have something to show for one of these plans at least."""
    known = list(plans)
    return [panel for panel in PANELS if any(panel.shown(plan) for plan in known)]


def written(panel: Panel, number: int, *, source: str, at: tuple[int, int]) -> dict[str, Any]:
    """A panel as a dashboard's JSON has it.

    Args:
        source: the uid of the data source.
        at: its position, in grid columns (of 24) and rows.
    """
    data_source = {"type": "prometheus", "uid": source}
    targets = [
        {
            "refId": chr(ord("A") + place),
            "datasource": data_source,
            "expr": query.expression,
            "legendFormat": query.legend,
            **({"format": "table", "instant": True} if panel.kind == "table" else {"range": True}),
        }
        for place, query in enumerate(panel.queries)
    ]
    return {
        "id": number,
        "type": panel.kind,
        "title": panel.title,
        "datasource": data_source,
        "gridPos": {"x": at[0], "y": at[1], "w": 12, "h": 8},
        "fieldConfig": {"defaults": {"unit": panel.unit, "mappings": _mappings(panel)}, "overrides": []},
        "targets": targets,
    }


def _mappings(panel: Panel) -> list[dict[str, Any]]:
    """Grafana's value mappings: a word and a colour in the place of a number."""
    options = {str(state.value): {"text": state.word, "color": state.colour} for state in panel.states}
    return [{"type": "value", "options": options}] if options else []
