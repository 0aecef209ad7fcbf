"""The services on a run's page: a picture of the calls between them, and a table of requests and answers."""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from splitbrain.actors.load import BUSY
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.measure.recording.services import caller
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.text.amounts import PRECISE, number_text, share_text
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.overview.services import CALLER_METRICS, shown_metrics, shown_services
from splitbrain.experiments.views.report.call_graph import Arrow, Box, picture
from splitbrain.experiments.views.report.elements import folded, titled
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.words import table


class CallEdge(NamedTuple):
    """A caller with the service that it calls. The caller is a workload of clients, or another service."""

    caller: str
    service: str
    box: str  # the key of the caller's box in the picture

    @property
    def label(self) -> str:
        """The suffix that selects this pair's metrics."""
        return f"[workload={self.caller},service={self.service}]"


def call_edges(plan: Plan, metrics: Mapping[str, float]) -> list[CallEdge]:
    """The callers and their services in a run, clients first."""
    names = [part.name for part in plan.parts]
    clients = [
        CallEdge(workload.called, workload.service or names[0], f"clients {workload.called}")
        for workload in plan.workloads
    ]
    workloads = [workload.called for workload in plan.workloads]
    calls = [CallEdge(caller(name, workloads), service, name) for name in names for service in names]
    return [edge for edge in (*clients, *calls) if metrics.get(f"operations{edge.label}")]


def section(plan: Plan, metrics: Mapping[str, float]) -> Markup:
    """The picture of calls, and a table by service."""
    edges = call_edges(plan, metrics)
    boxes = []
    for load in plan.workloads:
        boxes.append(Box(f"clients {load.called}", load.called, counted(load.settings.get("clients", 1), "client")))
    saturation = saturated([part.name for part in plan.parts], metrics)
    for part in plan.parts:
        boxes.append(Box(part.name, part.name, counted(part.servers, "server"), saturation.get(part.name, "")))
    arrows = [(edge.box, edge.service, _arrow_label(edge, metrics)) for edge in edges]
    columns = shown_metrics(plan, metrics)
    services = [[name, *_cells(metrics, columns, f"[service={name}]")] for name in shown_services(plan)]
    callers = [[f"{edge.caller} → {edge.service}", *_cells(metrics, CALLER_METRICS, edge.label)] for edge in edges]
    about = "Requests after the warm-up, from clients and from other services. A latency is what the caller saw."
    return titled(
        "Services",
        h("p", about, cls="lead"),
        h("div", picture(boxes, arrows), cls="calls-wide"),
        steps(boxes, arrows, saturation),
        table(["service", *map(title_of, columns)], services, figures=1),
        folded("By caller", table(["caller and service", *map(title_of, CALLER_METRICS)], callers, figures=1)),
    )


def saturated(services: Iterable[str], metrics: Mapping[str, float]) -> dict[str, str]:
    """Service -> why it counts as saturated: its processor was busy, or requests waited longer than they ran.

    It is said in words, so that a picture does not depend on colour.
    """
    reasons = {}
    for service in services:
        label = f"[service={service}]"
        busy = metrics.get(f"utilisation_max{label}", 0)
        waited, worked = (metrics.get(f"{name}{label}", 0) for name in ("queue_p99_ms", "work_p99_ms"))
        if busy >= BUSY:
            reasons[service] = f"saturated: {share_text(busy)} busy"
        elif waited > worked:
            reasons[service] = f"saturated: a wait of {precise_value('queue_p99_ms', waited)}"
    return reasons


def steps(boxes: Sequence[Box], arrows: Sequence[Arrow], saturated: Mapping[str, str]) -> Markup:
    """The call graph as a list, for narrow screens. Saturated services get a thick border and a note."""
    return h("ol", [_step(box, arrows, saturated.get(box.key)) for box in boxes], cls="call-steps")


def _step(box: Box, arrows: Sequence[Arrow], mark: str | None) -> Markup:
    calls = [
        h("li", f"→ {target}: {', '.join(filter(None, words))}")
        for source, target, words in arrows
        if source == box.key
    ]
    about = mark or box.about
    return h("li", h("strong", box.name), f" {about}", h("ul", calls) if calls else None, cls=mark and "saturated")


def _cells(metrics: Mapping[str, float], columns: Sequence[str], label: str) -> list[Child]:
    return [precise_value(metric, metrics.get(metric + label)) for metric in columns]


def _arrow_label(edge: CallEdge, metrics: Mapping[str, float]) -> tuple[str, str, str]:
    """An arrow's label: responses per second, p99 latency (the maximum if there are few), and errors."""

    def of(metric: str) -> float | None:
        return metrics.get(metric + edge.label)

    name, metric = ("max", "latency_max_ms") if of("latency_p99_ms") is None else ("p99", "latency_p99_ms")
    throughput, failed = precise_value("throughput_ops_s", of("throughput_ops_s")), of("failed")
    errors = f"{number_text(failed, PRECISE)} failed" if failed else ""
    return throughput, f"{name} {precise_value(metric, of(metric))}", errors
