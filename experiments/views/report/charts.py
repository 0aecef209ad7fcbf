"""The empty frames that the page's script draws charts into, with their headings, legends and controls."""

from collections.abc import Collection, Iterable
from typing import Any, NamedTuple, TypeAlias

from splitbrain.experiments.views.report.elements import folded, hint, note, scrollable, titled
from splitbrain.experiments.views.report.harm_areas import LAYERS
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.series import NO_ANSWER

Columns: TypeAlias = tuple[tuple[str, str | None], ...]  # each name, with the CSS class "figure" for numbers
TABLE: Columns = (("sent", None), ("kind", None), ("from, to", None), ("", None), ("size", "figure"))


class Key(NamedTuple):
    """A legend entry: the meaning of a colour or a dash."""

    kind: str  # box, line, dash, dots, point or cross
    colour: str  # a CSS variable
    text: str


THROUGHPUT_KEY = (
    Key("box", "--share-ok", "ok"),
    Key("box", "--share-fail", "failed or unsent"),
    Key("box", "--share-info", "unknown"),
)
RETRIES_KEY = (Key("line", "--series-1", "sent again after no response"),)
ROLES_KEY = (
    Key("box", "--series-1", "leads"),
    Key("box", "--share-info", "is candidate"),
    Key("box", "--share-fail", "follows, or is up"),
    Key("dash", "--bad", "down"),
)
UP_KEY = (Key("box", "--share-fail", "up"), Key("dash", "--bad", "down"))
BREAKS = "Where checks failed"
BREAKS_KEY = (
    Key("cross", "--bad", "first listed violation"),
    Key("point", "--bad", "later ones; a check lists only some"),
)
ROLES = ("leader", "candidate", "follower")
PANELS = "Charts over time. Left and right move, up and down zoom, 0 shows all, shift with an arrow reads values."
DIAGRAM = (
    "Messages between nodes. Left and right move, up and down zoom, 0 shows all, shift with an arrow moves the cursor."
)


def over_time(drawn: dict[str, Any]) -> Markup:
    """The charts that share one time axis."""
    faults = len(drawn["faults"])
    roles = drawn["lanes"]
    more = f" ({roles['left_out']:,} more are not drawn)" if roles["left_out"] else ""
    has_roles = any(span[2] in ROLES for lane in roles["lanes"] for span in lane["spans"])
    about = "All charts share one time axis. Shaded bands are faults; hatching is the warm-up, which no metric counts."
    layers = {layer for level in drawn["levels"] for areas in level.get("areas", ()) for layer in areas}
    charts = (
        chart("faults", f"Faults ({faults})", ()) if faults else None,
        chart("breaks", BREAKS, BREAKS_KEY) if drawn["breaks"] else None,
        unmarked_note(drawn["unmarked"]),
        chart("latency", "Latency", _latency_key(drawn)),
        chart("throughput", "Operations a second", THROUGHPUT_KEY),
        chart("availability", "Affected requests", harm_keys(layers)) if drawn.get("users") else None,
        chart("retries", "Retries a second", RETRIES_KEY) if drawn["load"]["retries"] else None,
        chart("queues", "Requests that wait for a worker", _queues_key(drawn)) if drawn["load"]["queues"] else None,
        [meter_chart(name, line["meaning"]) for name, line in drawn["meters"]["lines"].items()],
        more_meters_note(drawn["meters"]["more"]),
        chart("roles", f"Roles and terms{more}", ROLES_KEY) if has_roles else chart("roles", f"Servers{more}", UP_KEY),
    )
    return titled(
        "Over time",
        h("p", about, cls="lead"),
        h("div", cls="tools", data_tools="time"),
        panels(charts, name="panels"),
    )


def panels(*charts: Child, name: str) -> Child:
    """The frame of charts that keys move together, below the line that reads out their values. `name` is its id."""
    reading = h("p", cls="said", data_part="reading", role="status")
    return reading, h("div", charts, cls="panels", tabindex="0", role="group", aria_label=PANELS, id=name)


def harm_keys(layers: Collection[str]) -> tuple[Key, ...]:
    """The legend of some layers of `harm_areas`."""
    return tuple(Key("box", f"--harm-{layer}", text) for layer, text in LAYERS.items() if layer in layers)


def _latency_key(charts: dict[str, Any]) -> tuple[Key, ...]:
    """The legend of the latency chart, for the lines that it has."""
    levels = charts["levels"]
    few = any(0 < count < 100 for level in levels for count in level["requests"])
    entries = [
        Key("line", "--series-1", "p50"),
        Key("dash", "--series-2", "p99" + (", or the largest value where a bin holds fewer than 100" if few else "")),
    ]
    if any(value is not None for level in levels for value in level["p999"]):
        entries.append(Key("dots", "--series-3", "p99.9, where a bin holds 1,000"))
    if waits := charts["dots"]["waits"]:
        entries.append(Key("point", "--series-1", "an operation"))
    if NO_ANSWER in waits:
        entries.append(Key("cross", "--bad", "unanswered, which counts as the slowest"))
    return tuple(entries)


def _queues_key(charts: dict[str, Any]) -> tuple[Key, ...]:
    """The legend of the queue chart: one dash pattern per service."""
    kinds = zip(charts["load"]["queues"], ("line", "dash", "dots"), strict=False)
    return tuple(
        Key(kind, f"--series-{number}", f"{name}, its longest") for number, (name, kind) in enumerate(kinds, 1)
    )


def spread(curves: list[dict[str, Any]], *, more: str = "") -> Markup:
    """The frame for the latency distribution."""
    if not curves:
        return h("p", "No operation was scheduled after the warm-up.", cls="empty")
    about = (
        "The fraction of operations after the warm-up that took longer than a given time. Both axes are logarithmic."
        f" Unanswered ones count as the slowest.{more}"
    )
    caption = h("figcaption", h("h3", "How long operations took"))
    return h("div", h("figure", caption, h("div", cls="chart", data_chart="curves")), note(about))


def space_time(command: str | None, recorded: dict[str, Any] | None) -> Markup:
    """The frame for the space-time diagram, or instructions for recording messages if there are none.

    Args:
        command: the command that repeats the run and records messages, if there is one.
    """
    about = "A line per node, an arrow per message, a cross where one was lost. "
    clicks = hint("A click hides a kind or a node; with alt it hides all others.")
    title = "Messages in space and time"
    if recorded is None:
        how: Child = " Set record: messages in the experiment."
        if command:
            how = " Run it again with them: ", h("code", command)
        return titled(title, h("p", "This run did not record its messages.", how, cls="empty"))
    kept, total = recorded["count"], recorded["total"]
    some = f" This report holds {kept:,} of {total:,} messages, around anomalies and faults." if kept < total else ""
    diagram = h("div", cls="chart", data_part="chart")
    parts: list[Child] = [
        h("div", cls="tools", data_part="stops"),
        h("div", cls="tools", data_part="tools"),
        h("div", h("span", "Kinds"), _part("kinds"), cls="chips"),
        h("div", h("span", "Nodes"), _part("nodes"), cls="chips"),
        h("div", diagram, data_part="frame", tabindex="0", role="group", aria_label=DIAGRAM),
        h("p", cls="said", data_part="said", role="status"),
        _message_table(),
    ]
    return titled(title, h("p", about, clicks, some, cls="lead"), parts, id="spacetime", cls="spacetime")


def _message_table() -> Markup:
    """An empty table that the script fills with what is in view."""
    title = "Messages in view as a table"
    head = h("tr", [h("th", name, scope="col", cls=cls) for name, cls in TABLE])
    return folded(title, scrollable(title, h("table", h("thead", head), h("tbody"))), data_part="list")


def _part(name: str) -> Markup:
    return h("div", data_part=name, style="display:contents")


def chart(name: str, title: str, keys: tuple[Key, ...]) -> Markup:
    """A figure that the script draws into."""
    return h("figure", h("figcaption", h("h3", title), map(key_entry, keys)), h("div", cls="chart", data_chart=name))


def unmarked_note(checks: Iterable[str]) -> Markup | None:
    """A note on the failed checks that have no mark, so that nobody takes them for passed."""
    names = ", ".join(dict.fromkeys(checks))
    return note(f"These checks failed without reporting a time, so they are not marked: {names}.") if names else None


def more_meters_note(names: Iterable[str]) -> Markup | None:
    """A note on the counters and gauges that have no chart, if there are any."""
    listed = ", ".join(dict.fromkeys(names))
    return note(f"There are too many counters and gauges to draw these: {listed}.") if listed else None


def meter_chart(name: str, meaning: str) -> Markup:
    """The figure of a counter or a gauge of the user's own."""
    return explained_chart("meter", name, meaning, meter=name)


def explained_chart(name: str, title: str, meaning: str, *, meter: str | None = None) -> Markup:
    """A figure with a few words in place of a legend."""
    caption = h("figcaption", h("h3", title), h("span", meaning, cls="key"))
    return h("figure", caption, h("div", cls="chart", data_chart=name, data_meter=meter))


def key_entry(key: Key) -> Markup:
    """Render one entry of a chart's legend."""
    if key.kind == "box":
        sign = h("rect", width=12, height=10, y=1, rx=2, style=f"fill:var({key.colour})")
    elif key.kind == "point":
        sign = h("circle", cx=6, cy=6, r=2.5, style=f"fill:var({key.colour})")
    elif key.kind == "cross":
        sign = h("path", d="M3 3l6 6m0-6l-6 6", style=f"stroke:var({key.colour});stroke-width:1.5")
    else:
        dashes = {"dash": "6 3", "dots": "2 3"}.get(key.kind)
        sign = h("path", d="M0 6h22", style=f"stroke:var({key.colour});stroke-width:2", stroke_dasharray=dashes)
    width = 12 if key.kind in ("box", "point", "cross") else 22
    return h("span", h("svg", sign, width=width, height=12, aria_hidden="true"), key.text, cls="key")
