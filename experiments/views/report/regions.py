"""The regions of a run: their latency profile, and the matrix of round trips."""

from splitbrain.cluster.models.latency import Profile, UnknownProfile, profile_of, zones_among
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.text.amounts import PRECISE, number_text
from splitbrain.experiments.views.report.elements import scrollable, titled
from splitbrain.experiments.views.report.markup import Markup, h


def section(plan: Plan) -> Markup:
    """The section on regions: the latency profile, and the matrix of round trips."""
    names = list(dict.fromkeys(topology_of(plan).regions))
    try:
        profile = profile_of(plan.cluster.latency)
    except UnknownProfile:
        return titled("Regions", h("p", "The latency profile is not known here.", cls="empty"))
    matrix = _matrix(plan, profile, names) if len(names) > 1 else None
    return titled("Regions", h("p", _about(plan, profile, names), cls="lead"), matrix)


def rtt_ms(plan: Plan, profile: Profile, source: str, target: str) -> float | None:
    """The median round trip from a region to a region, None if it was not measured."""
    inside_ns = plan.cluster.inside_region_rtt_ns
    return profile.round_trip_ms(source, target, inside_ns) if profile.has_trip(source, target) else None


def _about(plan: Plan, profile: Profile, names: list[str]) -> str:
    inside = sorted({rtt_ms(plan, profile, name, name) or 0.0 for name in names})
    trips = " to ".join(f"{rtt:g}" for rtt in dict.fromkeys((inside[0], inside[-1])))
    source = f" Source: {profile.source} ({profile.date})." if profile.source else ""
    noun = "zone" if zones_among(names, profile) else "region"
    where = f"{len(names)} {noun}s" if len(names) > 1 else f"One {noun}, {names[0]}"
    return (
        f"{where}; latency profile {profile.name}, with {trips} ms round trips inside a {noun}. "
        f"{profile.description}{source}"
    )


def _matrix(plan: Plan, profile: Profile, names: list[str]) -> Markup:
    """Round trips from row to column, in ms, the longer the darker."""
    values = {(source, target): rtt_ms(plan, profile, source, target) for source in names for target in names}
    greatest = max((value for value in values.values() if value is not None), default=1.0)
    rows = []
    for source in names:
        cells = []
        for target in names:
            value = values[source, target]
            share = 0 if value is None else round(100 * value / greatest)
            text = "?" if value is None else number_text(value, PRECISE)
            cells.append(h("td", text, cls="figure heat", style=f"--heat:{share}%"))
        rows.append(h("tr", h("th", source, scope="row"), cells))
    head = h("tr", h("th", "from, to", scope="col"), [h("th", name, scope="col", cls="figure") for name in names])
    caption = h("caption", h("span", "Median round trips in ms, from row to column."))
    table = h("table", caption, h("thead", head), h("tbody", rows), cls="matrix")
    return scrollable("Round trips between regions", table)
