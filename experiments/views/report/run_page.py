"""The page of one run: its answer first, then the charts over time, the checks, and how it was set up."""

from typing import Any, NamedTuple

from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.sides.pairing import Runs
from splitbrain.experiments.compare.words import value_text
from splitbrain.experiments.define.plan.short_title import short_title
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics.client_waits import clients_ran_out
from splitbrain.experiments.measure.recording.command_outcomes import command_ends_ns
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.anomalies import contradictions
from splitbrain.experiments.results.anomalies.contradictions import Contradiction
from splitbrain.experiments.results.overview.caveats import of_latencies
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.results.overview.readings import summary_text
from splitbrain.experiments.results.overview.results import Overview
from splitbrain.experiments.results.store import StoredRun, Summary
from splitbrain.experiments.results.store.source import Source
from splitbrain.experiments.results.store.summary import StepRecord
from splitbrain.experiments.results.store.what_ran import what_ran
from splitbrain.experiments.views.report import (
    bands,
    breaks,
    distribution,
    first_screen,
    harms_view,
    intervals,
    lanes,
    load,
    messages,
    meter_lines,
    regions,
    series,
    server_logs,
    services,
    setup_view,
    verdicts,
)
from splitbrain.experiments.views.report import charts as figures
from splitbrain.experiments.views.report.elements import caveat, folded, note, titled
from splitbrain.experiments.views.report.group_outcome import GroupOutcome, group_outcome
from splitbrain.experiments.views.report.harm_strips import Strips
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.page import Page, Section, collapsed, details_section, optional_section
from splitbrain.experiments.views.report.scene import scene
from splitbrain.experiments.views.report.users_view import users_compared
from splitbrain.experiments.views.report.words import table, when
from splitbrain.experiments.views.tables.table import HarmTable

BY_REGION = {
    "operations": "operations",
    "ok": "ok",
    "failed": "failed",
    "of them unknown": "unknown_outcomes",
    "availability": "availability",
    "p50": "latency_p50_ms",
    "p90": "latency_p90_ms",
    "p99": "latency_p99_ms",
    "p99.9": "latency_p99_9_ms",
    "longest": "latency_max_ms",
}
OPEN = 3  # contradictions that are shown at first; the others are collapsed


class Commands(NamedTuple):
    """Shell commands that show more of a run."""

    shown: dict[str, str]  # what a command does -> the command
    recording: str | None  # repeats the run with its messages recorded


class ShownRun(NamedTuple):
    """An opened run, with all that its page shows of its users."""

    source: Source
    users: Table
    strips: Strips
    scene: dict[str, Any]  # its data for `scene`
    periods: HarmTable
    by_users: Comparison | None  # it has only this run; None unless that is complete
    steps: tuple[StepRecord, ...]  # what became of each, unless the periods say so


class PageData(NamedTuple):
    """The data of a run's page."""

    drawn: dict[str, Any]
    recorded: dict[str, Any] | None  # the messages
    injections: list[bands.FaultImpact]
    wrong: list[Contradiction]
    wrong_left_out: int


def run_page(run: ShownRun, commands: Commands, *, most_messages: int | None = None) -> Page:
    """The whole page of one run.

    Args:
        most_messages: a smaller maximum than usual, for a page that shares its file with others.
    """
    source, stored = run.source, run.source.stored
    gathered = _gather(source, run.users, run.strips, most_messages=most_messages)
    strips, strip_data = scene({stored.plan.variant or stored.plan.experiment: [run.scene]})
    together = group_outcome([stored], ())
    results = first_screen.overview_of([column_of(stored)])
    periods = harms_view.drawn(run.periods) if run.periods.all_rows else None
    sections = [
        Section("strips", "What happened", strips),
        *optional_section("harms", "Periods", periods, first_screen.asked_for(results), cls="answer"),
        *([Section("violations", "Violations", _violations(gathered))] if gathered.wrong else []),
        Section("time", "Over time", figures.over_time(gathered.drawn)),
        Section("verdicts", "Checks", h("div", verdicts.section(stored.summary, commands.shown), together.tables())),
        Section("latency", "Latency", _latency(source, gathered.drawn["curves"])),
        Section("messages", "Messages", figures.space_time(commands.recording, gathered.recorded)),
        *_services(source),
        *server_logs.sections(stored),
        _details(run, gathered, results),
    ]
    data = {"run": gathered.drawn, **strip_data} | ({"messages": gathered.recorded} if gathered.recorded else {})
    title = f"{short_title(stored.plan.experiment, stored.plan.variant, stored.plan.matrix)}, run {stored.origin.run}"
    return Page(title=title, head=_head(stored, results, together), sections=sections, data=data)


def over_time(source: Source, users: Table, strips: Strips) -> tuple[Section, dict[str, Any]]:
    """The part of the page that shows the run over time, and the data that its page must hold."""
    drawn = _gather(source, users, strips).drawn
    return Section("time", "Over time", figures.over_time(drawn)), {"run": drawn}


def column_of(stored: StoredRun) -> Runs:
    """A run as the only side of its page."""
    return Runs(stored.plan.variant or stored.plan.experiment, [stored])


def _details(run: ShownRun, gathered: PageData, results: Overview) -> Section:
    stored = run.source.stored
    return details_section(
        first_screen.figures(results, users_compared(run.by_users) if run.by_users else None),
        collapsed("faults", "Faults", setup_view.faults_section(gathered.injections, stored, run.steps)),
        collapsed("regions", "Regions", regions.section(stored.plan)),
        collapsed("plan", "Plan", _what_ran(stored), setup_view.plan_section(stored)),
        collapsed("machine", "Machine", setup_view.machine_section(stored)),
    )


def _services(source: Source) -> list[Section]:
    """The section on services; empty unless the run has several and was judged."""
    summary, plan = source.stored.summary, source.plan
    if summary is None or len(plan.parts) < 2:
        return []
    return [Section("services", "Services", services.section(plan, summary.metrics))]


def _gather(source: Source, users: Table, strips: Strips, *, most_messages: int | None = None) -> PageData:
    """Read the page's data from the recording."""
    run = source.recording
    injections = bands.fault_impacts(source)
    violations, left_out = contradictions.contradictions(source)
    sent = messages.sent(source)
    stops = messages.stops(violations, injections, sent, run.end_ns)
    drawn = {
        "end": run.end_ns,
        "warmUp": run.warm_up_ns,
        "faults": bands.bands(injections, run.topology, run.end_ns, command_ends_ns=command_ends_ns(run)),
        **breaks.drawn(source),
        "levels": series.zoom_levels(users, strips, run.end_ns),
        "dots": series.single_requests(users),
        "users": list(strips.users),
        "load": load.load(source),
        "meters": meter_lines.drawn(source),
        "lanes": lanes.lanes(run),
        "curves": distribution.function_curves(users),
        "stops": [stop.plain() for stop in stops],
    }
    recorded = messages.packed(sent, stops, run.topology, run.end_ns, most=most_messages) if sent is not None else None
    return PageData(drawn, recorded, injections, violations, left_out)


def _head(stored: StoredRun, results: Overview, together: GroupOutcome) -> Markup:
    plan = stored.plan
    facts = [results.facts, f"run {stored.origin.run}"]
    ran_out = clients_ran_out(stored.summary.metrics) if stored.summary else None
    return h(
        "header",
        first_screen.heading(short_title(plan.experiment, plan.variant, plan.matrix), facts, [stored]),
        verdicts.banner("bad", "Not ok", " ".join(together.problems))
        if results.ok and not together.is_met
        else verdicts.outcome(stored),
        first_screen.failures([column_of(stored)], {}),
        caveat(f"Note: {ran_out}.") if ran_out else None,
        cls="head answer",
    )


def _what_ran(stored: StoredRun) -> Child:
    plan = stored.plan
    chips = [h("span", f"{path} = {value_text(path, value)}", cls="chip") for path, value in plan.params.items()]
    lines = (f"started {when(stored)}", *what_ran([(plan, stored.summary)]))
    return map(note, lines), h("div", chips, cls="params") if chips else None


def _violations(gathered: PageData) -> Markup:
    """The operations around each violation, drawn as intervals."""
    about = (
        "Each bar is an operation, from its call to its return, on the line of its client process, or the time for "
        "which a node led. Operations that overlap may have happened in either order. Red marks what can't be "
        "explained, and blue what it contradicts. The bars are drawn in order, not to scale."
    )
    cases = [_case(number, wrong, bool(gathered.recorded)) for number, wrong in enumerate(gathered.wrong)]
    rest = folded(f"{len(cases) - OPEN} more of them", cases[OPEN:]) if len(cases) > OPEN else None
    more = f"At least {gathered.wrong_left_out:,} more are not drawn." if gathered.wrong_left_out else None
    return titled("What contradicts what", h("p", about, cls="lead"), cases[:OPEN], rest, note(more))


def _case(number: int, contradiction: Contradiction, recorded: bool) -> Markup:
    """One contradiction: in words, as a picture, and with a button that jumps to its messages."""
    about = h("span", f" · {contradiction.about}", cls="variant") if contradiction.about else None
    title = h("h3", contradiction.check, about)
    button = h("button", "See its messages", type="button", data_stop=number, hidden=True) if recorded else None
    return h("div", title, h("p", contradiction.words), intervals.picture(contradiction), button, cls="case")


def _latency(source: Source, curves: list[dict[str, Any]]) -> Markup:
    """The distribution, and percentiles by the region of the clients."""
    parts: list[Child] = [figures.spread(curves)]
    summary, topology = source.stored.summary, source.recording.topology
    if summary is not None and summary.metrics:
        client_regions = list(dict.fromkeys(topology.regions[client] for client in topology.clients))
        rows = [_by_region(summary, region) for region in client_regions]
        if len(client_regions) > 1:
            rows.append(_by_region(summary, None))
        parts.append(table(["clients in", *BY_REGION], rows, figures=1))
        left_out = of_latencies(summary.metrics, summary.effects)
        parts.append(note(f"In this table, {left_out}.") if left_out else None)
    return titled("Latency", parts)


def _by_region(summary: Summary, region: str | None) -> list[Child]:
    names = (str(MetricName(metric).with_labels(region=region)) for metric in BY_REGION.values())
    return [region or "all", *(summary_text(name, [summary], precise_value) or "no value" for name in names)]
