"""What `grafana push` shows of an experiment's runs: their dashboard and their annotations, on one time axis."""

import io
import time
from collections.abc import Iterator, Sequence
from typing import Literal, NamedTuple

from splitbrain.experiments.cli.prometheus import count_omitted_groups, series
from splitbrain.experiments.compare.sides.pairing import as_in_file
from splitbrain.experiments.define.plan import Plan, point_name
from splitbrain.experiments.define.plan.scenarios import scenario_of
from splitbrain.experiments.measure.recording import FaultRecord
from splitbrain.experiments.pipeline.ending import ending_of
from splitbrain.experiments.pipeline.group_answer import judged_together
from splitbrain.experiments.pipeline.scenarios import harm_table
from splitbrain.experiments.pipeline.screens import print_runs
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.judge.group import GroupJudgement
from splitbrain.experiments.results.meters.about import point_label
from splitbrain.experiments.results.store import StoredRun, load_recording
from splitbrain.experiments.results.survival.builder import survival_of
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.exporters.grafana import dashboard as made
from splitbrain.experiments.views.exporters.grafana.live_panels import live_panels
from splitbrain.experiments.views.exporters.grafana.panels import Panel, meter_panels, panels_of, panels_with
from splitbrain.experiments.views.exporters.openmetrics import SECOND, Series
from splitbrain.experiments.views.exporters.remote_write import Sent
from splitbrain.experiments.views.terminal.omissions import Omissions
from splitbrain.experiments.views.terminal.plain_console import PlainConsole

DAY_NS = 86_400 * SECOND
MAX_PERIOD_DAYS = 14  # with its margins and its lookback, a query then reads less than the 30 days of hosted services
SCREEN_COLUMNS = 120
METER_KINDS: tuple[Literal["counter", "gauge"], ...] = ("counter", "gauge")


class SampledRun(NamedTuple):
    """A stored run, with its series and its faults."""

    stored: StoredRun
    series: Series
    faults: Sequence[FaultRecord]


def sampled(stored: StoredRun, omissions: Omissions, *, group: Sequence[StoredRun], is_sent: bool) -> SampledRun:
    """Read a run. Unless it is sent, only the names of its series matter, so it is sampled at its start and end."""
    recording = load_recording(stored.path)
    run_series = series(stored, None if is_sent else recording.end_ns or 1, group=group)
    count_omitted_groups(run_series, omissions, run=stored.origin.run)
    return SampledRun(stored, run_series, recording.faults)


def _screen(runs: Sequence[StoredRun]) -> str:
    """What `splitbrain run` prints of these runs of one group. A part of a group is judged by its runs alone."""
    origin = runs[0].origin
    done = [
        Finished(path=run.path, plan=run.plan, summary=run.summary, recording=None)
        for run in as_in_file(runs)
        if run.summary
    ]
    complete = [run for run in done if run.summary.state == "complete"]
    text = io.StringIO()
    out = PlainConsole(file=text, width=SCREEN_COLUMNS, color_system=None, markup=False, emoji=False)
    if has_all := len(complete) >= origin.group_size:  # a resumed sweep has repeated the others
        shown, total, judgement = complete, len(complete), judged_together(complete, whole=True)
    else:
        shown, total, judgement = done, len(runs), GroupJudgement((), (), ok=all(run.summary.ok for run in done))
    print_runs(out, shown, origin.group, judgement, total=total, ending=ending_of(shown), is_whole=True)
    if not has_all:
        out.print(f"note: not evaluated as a group, with {len(complete)} of its {counted(origin.group_size, 'run')}")
    return text.getvalue()


class Content(NamedTuple):
    """The content of one experiment's dashboard."""

    plans: Sequence[Plan]
    runs: Sequence[SampledRun]  # none before the first
    sent: Sent | None  # None: the samples lie at their true wall time
    is_live: bool

    def dashboard(self, source: made.Fields, omissions: Omissions, *, has_annotations: bool) -> made.Fields:
        """The dashboard's JSON. A live one takes its faults from the samples, since most are still to come."""
        from_ns, to_ns = self._period_ns()
        if to_ns - from_ns > MAX_PERIOD_DAYS * DAY_NS:
            span = f"the runs span {(to_ns - from_ns) // DAY_NS} days"
            omissions.warn(f"{span}, which a hosted Prometheus may refuse to query; --remote-write overlays them")
        longest_ms = max((run.series.times_ns[-1] for run in self.runs), default=0) // 10**6
        push = self.sent.push if self.sent else ""
        scope = made.scope_of(self.plans, longest_ms=longest_ms, push=push, is_live=self.is_live)
        return made.dashboard(
            self.plans,
            from_ms=from_ns // 10**6,
            to_ms=None if self.is_live else to_ns // 10**6,
            panels=[*(live_panels(self.plans) if self.is_live else self._results()), *self._panels()],
            scope=scope if self.is_live else scope._replace(first_points=self._gravest_points()),
            groups=() if self.is_live else list(dict.fromkeys(run.stored.origin.group for run in self.runs)),
            source=source,
            has_annotations=has_annotations and not self.is_live,
        )

    def annotations(self, run: SampledRun, uid: str) -> list[made.Fields]:
        """An annotation for each fault of a run."""
        plan, end_ns = run.stored.plan, run.series.times_ns[-1]
        start_ns = self.sent.start_ns if self.sent else run.series.start_ns
        name = f"{point_name(plan)} seed {plan.seed}"
        return [
            made.annotation(fault, run.stored.origin.run, uid, start_ns=start_ns, end_ns=end_ns, run_name=name)
            for fault in run.faults
        ]

    def _gravest_points(self) -> tuple[str, ...]:
        """Under scenarios, the runs of the table's gravest failure, since a chart of all runs can't be read."""
        runs = (run.stored for run in self.runs if scenario_of(run.stored.plan))
        if not (
            table := survival_of(Run(run.plan, run.summary) for run in runs if run.summary and run.state == "complete")
        ):
            return ()
        harms = harm_table(table)
        first = max(
            harms.rows or harms.all_rows,
            key=lambda row: (row.differs, max(cell.gravity for cell in row.cells)),
        )
        return tuple(
            dict.fromkeys(point_label(cell.design_cell.typical.run[0]) for cell in first.cells if cell.design_cell)
        )

    def _period_ns(self) -> tuple[int, int]:
        if self.sent:
            return self.sent.start_ns, self.sent.end_ns
        if self.is_live:
            now_ns = time.time_ns()
            groups = {run.stored.origin.group for run in self.runs if run.stored.state == "running"}
            starts_ns = [run.series.start_ns for run in self.runs if run.stored.origin.group in groups]
            return min([now_ns, *starts_ns]), now_ns
        ends_ns = [run.series.start_ns + run.series.times_ns[-1] for run in self.runs]
        return min(run.series.start_ns for run in self.runs), max(ends_ns)

    def _results(self) -> Iterator[Panel]:
        """The screen of each group as text, so that it depends neither on samples nor on the time range."""
        groups: dict[str, list[StoredRun]] = {}
        for run in self.runs:
            groups.setdefault(run.stored.origin.group, []).append(run.stored)
        for group, runs in groups.items():
            title = "Results" if len(groups) == 1 else f"Results of {group}"
            yield Panel(title, "short", (), kind="text", text=_screen(runs))

    def _panels(self) -> list[Panel]:
        """The panels over time that have data, or on a live dashboard may still get some. The table of runs is last."""
        families = {family for run in self.runs for family, _ in run.series.changes}
        families |= {panel.family for panel in panels_of(self.plans) if self.is_live}
        return sorted([*panels_with(families), *self._meter_panels()], key=lambda panel: panel.kind == "table")

    def _meter_panels(self) -> Iterator[Panel]:
        keys = [key for run in self.runs for key in run.series.changes]
        for kind in METER_KINDS:
            names = {dict(labels)["name"] for family, labels in keys if family == f"splitbrain_own_{kind}"}
            if names or (self.is_live and any(kind in plan.meters.values() for plan in self.plans)):
                yield from meter_panels(kind, () if self.is_live else names)
