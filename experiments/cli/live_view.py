"""The live terminal view of a run: nodes and roles, faulty links, throughput, latency and the next fault.

It uses only the run's progress reports and never queries the run. To fit the terminal, extra rows are replaced by a
count and extra columns are left out.
"""

from collections import deque
from collections.abc import Sequence

from rich.console import Console, ConsoleOptions, Group, RenderableType, RenderResult
from rich.segment import Segment
from rich.table import Table
from rich.text import Text

from splitbrain.cluster.fabric import Progress
from splitbrain.experiments.define.plan import Plan, timeline
from splitbrain.experiments.run.watched_director import ClusterSnapshot, NodeView

SECOND = 1_000_000_000
BARS, PLAIN_BARS = "▁▂▃▄▅▆▇█", ".:-=+*%#"
KEPT = 240  # points of a curve
WIDE = 110  # terminal width from which links are shown beside the nodes
LABEL = 9  # columns in front of a curve
ROLE_STYLES = {"leader": "bold green", "candidate": "yellow"}
STATE_STYLES = {"down": "red", "paused": "magenta"}
LINK_SIGNS = {"cut": ("x", "red"), "lossy": ("%", "yellow"), "slow": ("~", "cyan"), "troubled": ("?", "magenta")}


class LiveView:
    """The view of one run. `update` records progress; rich draws it at the terminal's size."""

    def __init__(self, title: str, plan: Plan | None = None) -> None:
        self._title = title
        self._bars = timeline.bars(plan) if plan is not None else []
        self._waiting = list(timeline.waiting(plan)) if plan is not None else []
        self._progress: Progress | None = None
        self._time_left = ""
        self._last_point = (0, 0)  # time and number of responses at the last point
        self._rates: deque[float] = deque(maxlen=KEPT)
        self._p50_ms: deque[float] = deque(maxlen=KEPT)
        self._p99_ms: deque[float] = deque(maxlen=KEPT)

    def update(self, progress: Progress, time_left: str = "") -> None:
        """Record a progress report, and the text that ends the headline."""
        self._progress, self._time_left = progress, time_left
        since_ns, answered = self._last_point
        if progress.now_ns <= since_ns:
            return
        self._rates.append((progress.answered - answered) * SECOND / (progress.now_ns - since_ns))
        self._last_point = (progress.now_ns, progress.answered)
        if progress.recent_p50_ns is not None and progress.recent_p99_ns is not None:
            self._p50_ms.append(progress.recent_p50_ns / 1e6)
            self._p99_ms.append(progress.recent_p99_ns / 1e6)

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        if self._progress is None:
            yield Text(self._title)
            return
        progress, width, height = self._progress, options.max_width, options.height or console.height
        top = [self._headline(progress, width), *self._curves(progress, width, plain=not _has_blocks(console))]
        bottom = self._faults(progress, width)
        parts: list[RenderableType] = [*top, *bottom]
        scene = progress.told
        if isinstance(scene, ClusterSnapshot) and scene.nodes:
            parts.insert(len(top), self._cluster(scene, width, height - len(top) - len(bottom) - 2))
        lines = console.render_lines(Group(*parts), options.update(height=None), pad=False)
        for line in lines[: height - 1]:  # very small terminals lose the last lines
            yield from line
            yield Segment.line()

    def _headline(self, progress: Progress, width: int) -> Text:
        passed = min(1.0, progress.now_ns / max(1, progress.duration_ns))
        right = f"{progress.now_ns / SECOND:.1f} of {progress.duration_ns / SECOND:g} s{self._time_left}"
        room = max(0, width - len(right) - 2)
        line = Text(f"{self._title[:room]:<{room}}  {right}", no_wrap=True, overflow="crop")
        line.stylize("reverse", 0, round(passed * width))  # the headline doubles as the progress bar
        return line

    def _curves(self, progress: Progress, width: int, *, plain: bool) -> list[Text]:
        bars = PLAIN_BARS if plain else BARS
        lines = []
        for label, values in (("ops/s", self._rates), ("p50 ms", self._p50_ms), ("p99 ms", self._p99_ms)):
            latest = format_number(values[-1]) if values else "none"
            curve = sparkline(list(values)[-max(1, width - 2 * LABEL - 1) :], bars)
            lines.append(Text(f"{label:<{LABEL}}{latest:>{LABEL}} {curve}", no_wrap=True, overflow="crop"))
        leads = f"; {led}" if (led := leader_words(progress)) else ""
        counts = f"{progress.answered:,} answered, {progress.failed:,} unanswered{leads}"
        return [*lines, Text(counts, no_wrap=True, overflow="ellipsis")]

    def _cluster(self, scene: ClusterSnapshot, width: int, room: int) -> RenderableType:
        rows = max(1, room - 2)
        links = self._matrix(scene)
        if links is None or width < WIDE:
            left = rows - (len(scene.nodes) + 2 if links is not None else 0)
            if links is not None and left >= len(scene.nodes):
                legend = [_legend(scene)] if left > len(scene.nodes) else []
                return Group(self._nodes(scene, rows, width), Text(""), links, *legend)
            return self._nodes(scene, rows, width)
        beside = Table.grid(padding=(0, 4))
        beside.add_row(self._nodes(scene, rows, width // 2), Group(links, _legend(scene)))
        return beside

    def _nodes(self, scene: ClusterSnapshot, rows: int, width: int) -> RenderableType:
        table = Table(
            "node", "state", "role", "term", "region", "faults", box=None, padding=(0, 2, 0, 0), pad_edge=False
        )
        total = sum(scene.states.values())
        shown = scene.nodes if total <= rows else _first(scene.nodes, rows - 1)
        for node in shown:
            table.add_row(*_cells(node))
        if total > len(shown):
            counts = ", ".join(f"{count:,} {state}" for state, count in scene.states.items())
            return Group(table, Text(f"{len(shown)} of {total:,} servers shown; {counts}", no_wrap=True))
        return table

    def _matrix(self, scene: ClusterSnapshot) -> Table | None:
        """The fault on each link between servers, from row to column. None if no link has a fault."""
        if not scene.links:
            return None
        names = list(dict.fromkeys(name for link in sorted(scene.links) for name in link))
        names.sort(key=lambda name: int(name[1:]))
        table = Table("from \\ to", *names, box=None, padding=(0, 1, 0, 0), pad_edge=False)
        for source in names:
            cells = []
            for target in names:
                sign, style = (
                    LINK_SIGNS[scene.links[source, target]] if (source, target) in scene.links else (".", "dim")
                )
                cells.append(Text(" " if source == target else sign, style=style, justify="center"))
            table.add_row(source, *cells)
        return table

    def _faults(self, progress: Progress, width: int) -> list[Text]:
        """The active faults, and the next one."""
        scene = progress.told
        lines = [Text("")]
        if isinstance(scene, ClusterSnapshot):
            for fault in scene.faults[:3]:
                lasted_s = (progress.now_ns - fault.injected_ns) / SECOND
                lines.append(Text(f"active:  {fault.words}, for {lasted_s:.1f} s so far", style="red"))
            if len(scene.faults) > 3:
                lines.append(Text(f"         and {len(scene.faults) - 3} more", style="red"))
        upcoming = next((bar for bar in self._bars if bar.start_ns > progress.now_ns), None)
        if upcoming is not None:
            in_s = (upcoming.start_ns - progress.now_ns) / SECOND
            lines.append(Text(f"next:    {upcoming.what} at {upcoming.start_ns / SECOND:g} s, in {in_s:.1f} s"))
        elif self._waiting:
            lines.append(Text(f"waiting: {self._waiting[0]}"))
        for line in lines:
            line.no_wrap, line.overflow = True, "ellipsis"
        return lines


def _legend(scene: ClusterSnapshot) -> Text:
    """The legend for the link symbols that are in use."""
    in_use = set(scene.links.values())
    signs = (f"{sign} {state}" for state, (sign, _) in LINK_SIGNS.items() if state in in_use)
    return Text(", ".join(signs), style="dim")


def leader_words(progress: Progress) -> str:
    """The current leader as text; empty if the system's nodes have no roles."""
    if len(progress.leaders) > 1:
        return "leaders " + ", ".join(name or f"none of {service}" for service, name in progress.leaders.items())
    scene = progress.told
    if progress.leader is None and isinstance(scene, ClusterSnapshot) and not any(node.role for node in scene.nodes):
        return ""
    return f"leader {progress.leader or 'none'}"


def format_number(value: float) -> str:
    """A number with three significant digits, or as an integer from 100 on."""
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def sparkline(values: Sequence[float], bars: str = BARS) -> str:
    """A curve in characters, from 0 to its greatest value."""
    most = max(values, default=0.0)
    if most <= 0:
        return bars[0] * len(values)
    return "".join(bars[min(len(bars) - 1, int(value / most * (len(bars) - 1) + 0.5))] for value in values)


def _cells(node: NodeView) -> tuple[Text | str, ...]:
    return (
        node.name,
        Text(node.state, style=STATE_STYLES.get(node.state, "")),
        Text(node.role, style=ROLE_STYLES.get(node.role, "")),
        str(node.term) if node.role else "",
        node.region,
        Text(", ".join(dict.fromkeys(node.faults)), style="red"),
    )


def _first(nodes: Sequence[NodeView], most: int) -> list[NodeView]:
    """At most `most` nodes, in their order. Leaders and nodes that are not up or under a fault are chosen first."""
    first = [node for node in nodes if node.role == "leader" or node.state != "up" or node.faults][:most]
    others = [node for node in nodes if node not in first]
    chosen = first + others[: max(0, most - len(first))]
    return [node for node in nodes if node in chosen]


def _has_blocks(console: Console) -> bool:
    return console.encoding.lower().startswith("utf")
