"""The dashboard's panels: each a title, a kind and queries in PromQL over `experiments/results/meters/families.py`.

`$run` and `$node` are the dashboard's variables. A dashboard has the panels for which its runs have metrics.
"""

import re
from collections.abc import Callable, Collection, Iterable
from typing import Any, Literal, NamedTuple

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import InGroup, RoleInGroup
from splitbrain.actors.events.logs import Committed
from splitbrain.actors.message import Event
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import event_types
from splitbrain.experiments.results.meters.families import DUE_FAMILY
from splitbrain.experiments.results.meters.group_meters import MAX_GROUPS
from splitbrain.experiments.text.printable import one_line
from splitbrain.experiments.views.exporters.grafana.class_queries import due_or_ended_share, due_share
from splitbrain.experiments.views.exporters.grafana.promql import ELAPSED, RUN, last, latest, per_second, quoted

NODE = f'{RUN}, node=~"$node"'
BUCKET_SERIES = f"splitbrain_operation_latency_seconds_bucket{{{RUN}}}"
_FIRST_GROUPS = f"at most {MAX_GROUPS} groups of a service"
MAX_METER_PANELS = 8  # of each kind
MIN_INTERVAL = "1s"  # otherwise the data source's scrape interval applies, which is 15s by default
_INSTANT: dict[str, dict[str, Any]] = {"stat": {"instant": True}, "table": {"instant": True, "format": "table"}}
_DISPLAY: dict[str, dict[str, Any]] = {
    "stat": {
        "options": {
            "graphMode": "none",
            "orientation": "horizontal",
            "reduceOptions": {"calcs": ["last"]},
            "textMode": "value_and_name",  # by default Grafana hides the name of a single value
        }
    },
    "table": {"transformations": [{"id": "organize", "options": {"excludeByName": {"Time": True, "Value": True}}}]},
}


class Query(NamedTuple):
    """A PromQL expression, and the legend of its curves. There, `{{run}}` stands for the run's variant and seed."""

    expression: str
    legend: str


class State(NamedTuple):
    """A value of a state timeline, with its label and the Grafana name of its colour."""

    value: int
    word: str
    colour: str


class Panel(NamedTuple):
    """A dashboard panel. `shown` predicts from a plan whether its runs may have data for the panel."""

    title: str
    unit: str
    queries: tuple[Query, ...]
    kind: str = "timeseries"
    wide: bool = False
    shown: Callable[[Plan], bool] = lambda _: True
    states: tuple[State, ...] = ()  # without them Grafana paints the largest value red
    family: str = "splitbrain_run_info"  # a run that exports it has data for the panel
    description: str = ""
    text: str = ""  # of a text panel, which shows it as it is, in a font of fixed width
    if_empty: str = ""  # shown in place of "No data"


def _emits(kind: type[Event]) -> Callable[[Plan], bool]:
    return lambda plan: kind in event_types(plan)


def _has_services(plan: Plan) -> bool:
    return len(plan.parts) > 1


def _has_cpu(plan: Plan) -> bool:
    return plan.cluster.cpu_message_ns is not None or any(part.cpu is not None for part in plan.parts)


def _has_chaos(plan: Plan) -> bool:
    return bool(plan.chaos)


def _rate(counter: str, by: str) -> str:
    return f"sum by (run, {by}) {per_second(f'{counter}{{{RUN}}}')}"


def answered_share(count: Callable[[str], str]) -> str:
    """The answered among all operations, sent or not. `count` makes an expression of a counter's name."""
    sent, unsent = count("splitbrain_operations_total"), count("splitbrain_operations_unsent_total")
    due = f"({sent} + {unsent} or {sent} or {unsent})"  # a counter has no series until it counts something
    return f"({count('splitbrain_operation_latency_seconds_count')} or 0 * {unsent}) / {due}"


def _quantile(share: str) -> tuple[str, str]:
    return f"histogram_quantile({share}, sum by (run, le) {per_second(BUCKET_SERIES)})", f"p{share[2:]}"


def _graph(
    title: str, unit: str, family: str, *curves: tuple[str, str], shown: Callable[[Plan], bool] = lambda _: True
) -> Panel:
    """A panel over time. Each curve is an expression, and what its legend says after the run."""
    queries = tuple(Query(expression, f"{{{{run}}}} {legend}") for expression, legend in curves)
    return Panel(title, unit, queries, shown=shown, family=family)


def _gauge(title: str, family: str, legend: str, *, shown: Callable[[Plan], bool], labels: str = RUN) -> Panel:
    return _graph(title, "short", family, (latest(f"{family}{{{labels}}}"), legend), shown=shown)


def _node_gauge(
    title: str, family: str, *, shown: Callable[[Plan], bool] = lambda _: True, labels: str = NODE
) -> Panel:
    return _gauge(title, family, "{{node}}", shown=shown, labels=labels)


def _timeline(gauge: Panel, *states: State) -> Panel:
    return gauge._replace(kind="state-timeline", states=states)


_USERS = "{{run}} {{workload}} {{op}} {{region}}"
_AS_IN_STRIPS = "The fraction of each client group's requests, by their scheduled time, as in the timelines."
_UNTIL_THE_END = "Until a run has ended, and if it is only scraped, requests count when they end."
_NOT_LIVE = "Known only when a run has ended, and never scraped: use --remote-write."


def _live_class(title: str, name: str, meaning: str) -> Panel:
    """The panel of a class of requests that is known during a run."""
    query, description = Query(due_or_ended_share(name), _USERS), f"{meaning} {_AS_IN_STRIPS} {_UNTIL_THE_END}"
    return Panel(title, "percentunit", (query,), family=DUE_FAMILY, description=description)


def _final_class(title: str, name: str, meaning: str) -> Panel:
    """The panel of a class of requests that only a whole history shows."""
    query, description = Query(due_share(name), _USERS), f"{meaning} {_AS_IN_STRIPS} {_NOT_LIVE}"
    return Panel(title, "percentunit", (query,), family=DUE_FAMILY, description=description, if_empty=_NOT_LIVE)


_GROUP = "{{service}} {{replica_group}}"
_OPERATIONS = "splitbrain_operations"
_REQUEST_LATENCY = "splitbrain_request_latency_seconds"
_CPU_SHARE = (
    f"{latest(f'splitbrain_node_cpu_busy_seconds_total{{{NODE}}}')} / on (run) group_left () "
    f"max by (run) {latest(ELAPSED)}"
)

PANELS: tuple[Panel, ...] = (
    _graph("Throughput by outcome", "ops", _OPERATIONS, (_rate(f"{_OPERATIONS}_total", "outcome"), "{{outcome}}")),
    _graph("Latency", "s", "splitbrain_operation_latency_seconds", *map(_quantile, ("0.50", "0.90", "0.99"))),
    _live_class("Failed requests", "failed", "No response, or an error. The line has a gap while a closed loop waits."),
    _live_class("Refused requests", "refused", "A service responded with a refusal."),
    _final_class("Stale reads", "stale", "The response lacked an acknowledged write."),
    _final_class("Slow requests", "slow", "The response was late, or part of a slowdown."),
    _graph(
        "Availability by region",
        "percentunit",
        _OPERATIONS,
        (answered_share(lambda counter: _rate(counter, "region")), "{{region}}"),
    ),
    _graph(
        "Throughput by operation and region",
        "ops",
        _OPERATIONS,
        (_rate(f"{_OPERATIONS}_total", "op, region"), "{{op}} {{region}}"),
    ),
    _graph(
        "Requests by service and caller",
        "ops",
        "splitbrain_requests",
        (_rate("splitbrain_requests_total", "service, caller"), "{{caller}} to {{service}}"),
        shown=_has_services,
    ),
    _graph(
        "Latency by service, p99",
        "s",
        _REQUEST_LATENCY,
        (f"histogram_quantile(0.99, {_rate(f'{_REQUEST_LATENCY}_bucket', 'service, le')})", "{{service}}"),
        shown=_has_services,
    ),
    _gauge("Active faults", "splitbrain_faults_active", "{{fault}}", shown=_has_chaos),
    _timeline(_node_gauge("Nodes", "splitbrain_node_up"), State(1, "up", "green"), State(0, "down", "red")),
    _timeline(
        _node_gauge("Leaders", "splitbrain_node_role", shown=_emits(RoleChanged), labels=f'{NODE}, role="leader"'),
        State(1, "leads", "blue"),
        State(0, " ", "transparent"),
    ),
    _node_gauge("Terms", "splitbrain_node_term", shown=_emits(RoleChanged)),
    _node_gauge("Commit index", "splitbrain_node_commit_index", shown=_emits(Committed)),
    _node_gauge("Leaders: groups that each node leads", "splitbrain_node_groups_led", shown=_emits(RoleInGroup)),
    _graph(
        "Groups, and those with a leader",
        "short",
        "splitbrain_groups",
        (latest(f"splitbrain_groups{{{RUN}}}"), "{{service}} all so far"),
        (latest(f"splitbrain_groups_led{{{RUN}}}"), "{{service}} with a leader"),
        shown=_emits(RoleInGroup),
    ),
    _gauge("Terms: the largest of all groups", "splitbrain_groups_term_max", "{{service}}", shown=_emits(RoleInGroup)),
    _timeline(
        _gauge(f"Leaders by group ({_FIRST_GROUPS})", "splitbrain_group_leaders", _GROUP, shown=_emits(RoleInGroup)),
        State(1, "one", "blue"),
        State(0, "none", "red"),
        State(2, "two", "orange"),
    ),
    _gauge(f"Terms by group ({_FIRST_GROUPS})", "splitbrain_group_term", _GROUP, shown=_emits(RoleInGroup)),
    _gauge(f"Commit index by group ({_FIRST_GROUPS})", "splitbrain_group_commit_index", _GROUP, shown=_emits(InGroup)),
    _graph(
        "Utilization of the modelled CPU",
        "percentunit",
        "splitbrain_node_cpu_busy_seconds",
        (_CPU_SHARE, "{{node}}"),
        shown=_has_cpu,
    ),
    _graph(
        "Messages, all so far",
        "short",
        "splitbrain_messages",
        (latest(f"splitbrain_messages_total{{{RUN}}}"), "{{fate}}"),
    ),
    Panel("Runs", "short", (Query(last(f"splitbrain_run_info{{{RUN}}}", "[$__range]"), ""),), kind="table"),
)


def panels_of(plans: Iterable[Plan]) -> list[Panel]:
    """The panels that a run of one of these plans may have data for, by the events that its systems declare."""
    all_plans = list(plans)
    return [panel for panel in PANELS if any(panel.shown(plan) for plan in all_plans)]


def panels_with(families: Collection[str]) -> list[Panel]:
    """The panels that have data, for runs that export metrics of these families."""
    return [panel for panel in PANELS if panel.family in families]


def meter_panels(kind: Literal["counter", "gauge"], names: Collection[str]) -> list[Panel]:
    """The panels of `node.count` or `node.gauge`: one for each name, or one for all if there are many or none."""

    def panel(title: str, labels: str, legend: str) -> Panel:
        if kind == "gauge":
            return Panel(f"{title} over time", "short", (Query(latest(f"splitbrain_own_gauge{{{labels}}}"), legend),))
        rate = per_second(f"splitbrain_own_counter_total{{{labels}}}")
        return Panel(f"{title} per second", "short", (Query(rate, legend),))

    if not 0 < len(names) <= MAX_METER_PANELS:
        return [panel(f"Own {kind}s", NODE, "{{run}} {{node}} {{name}}")]
    return [panel(name, f"{NODE}, name={quoted(name)}", "{{run}} {{node}}") for name in sorted(names)]


def panel_json(
    panel: Panel, number: int, *, source: str, at: tuple[int, int], size: tuple[int, int] = (12, 8)
) -> dict[str, Any]:
    """A panel in the JSON form of a dashboard.

    Args:
        source: the uid of the data source.
        at, size: in grid columns (of 24) and rows.
    """
    data_source = {"type": "prometheus", "uid": source}
    mode = _INSTANT.get(panel.kind, {"range": True, "interval": MIN_INTERVAL})
    targets = [
        {"refId": chr(ord("A") + index), "datasource": data_source, "expr": expression, "legendFormat": legend, **mode}
        for index, (expression, legend) in enumerate(panel.queries)
    ]
    defaults: dict[str, Any] = {"unit": panel.unit, "mappings": _mappings(panel)}
    if panel.if_empty:
        defaults["noValue"] = panel.if_empty
    if panel.kind == "stat":  # Grafana's default thresholds would paint values above 80 red
        defaults["color"] = {"mode": "fixed", "fixedColor": "text"}
    return {
        "id": number,
        "type": panel.kind,
        "title": re.sub(r"\$|\[(?=\[)", "\\g<0>\u2060", one_line(panel.title)),  # a word joiner, so it is no variable
        "description": _as_entities(panel.description),
        "datasource": data_source,
        "gridPos": {"x": at[0], "y": at[1], "w": size[0], "h": size[1]},
        "fieldConfig": {"defaults": defaults, "overrides": []},
        "targets": targets,
        **_display(panel),
    }


def _display(panel: Panel) -> dict[str, Any]:
    if panel.kind == "text":
        return {"options": {"mode": "html", "content": f"<pre>{_as_entities(panel.text)}</pre>"}}
    return _DISPLAY.get(panel.kind, {"interval": MIN_INTERVAL})


def _as_entities(text: str) -> str:
    """A text in which Grafana finds no HTML, no Markdown and no variable."""
    return re.sub(r"[^\w\s.,:%()=/-]|_", lambda sign: f"&#{ord(sign[0])};", text)


def _mappings(panel: Panel) -> list[dict[str, Any]]:
    """Grafana's value mappings, which show a label and a colour instead of a number."""
    options = {str(state.value): {"text": state.word, "color": state.colour} for state in panel.states}
    return [{"type": "value", "options": options}] if options else []
