"""What `run`, `load_run` and `load_runs` return. Each method imports what it needs, so that opening stays fast."""

from __future__ import annotations

import warnings
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from splitbrain.cluster.user_imports import UserImports

if TYPE_CHECKING:
    import duckdb
    import pandas

    from splitbrain.checking import Checked
    from splitbrain.experiments.measure.checkers.verdict import Verdict
    from splitbrain.experiments.measure.recording import Recording
    from splitbrain.experiments.results.judge.claims import JudgedClaim
    from splitbrain.experiments.results.store import StoredRun
    from splitbrain.experiments.results.store.summary import GroupExpected
    from splitbrain.experiments.views.notebook.plots import Plot


class Harm(NamedTuple):
    """One impact of a run's faults on its clients, such as errors or slow responses. `str` gives its `text`."""

    text: str  # as in the terminal output, such as "92% fail for 2.3 s (127)"
    kind: str  # "check", "lost", "doubled", "failed", "stale" or "slow"
    users: tuple[tuple[str, str, str], ...]  # (region, workload, function) of each affected client group
    share: float | None  # the fraction of requests in `spans_ms`; for a closed loop's failures, of the time
    length_ms: float | None  # the total length of the spans
    spans_ms: tuple[tuple[float, float], ...]  # the start and end of each span, since the start of the run
    cause: str | None  # the `kind` of its cause in JSON, such as "no_leader"; None if none was recorded
    is_unknown: bool  # the run can't tell, as when its requests were too few

    def __str__(self) -> str:
        return self.text


class Run(NamedTuple):
    """A recorded run."""

    stored: StoredRun  # its folder

    def __repr__(self) -> str:
        plan, origin = self.stored.plan, self.stored.origin
        ended: str = "ok" if self.ok else "not ok" if self.stored.state == "complete" else self.stored.state
        if self.untested:
            ended += f", untested: {'; '.join(self.untested)}"
        return f"<run {origin.run}: {plan.title} on {plan.fabric}, seed {plan.seed}, {ended}>"

    @property
    def ok(self) -> bool:
        """Whether all checks and expectations held; False for a run that was cut off."""
        return self.stored.stored_summary is not None and self.stored.stored_summary.ok

    @property
    def metrics(self) -> dict[str, float]:
        """The value of each metric, by its name in `splitbrain list metrics`.

        The values follow this release's definitions. A run that was stopped before it stored any is measured without
        your own code, which raises StoreError if its recording can't be read.
        """
        from splitbrain.experiments.results.overview.stopped_runs import with_metrics

        summary = with_metrics(self.stored).stored_summary
        return summary.metrics if summary else {}

    @property
    def verdicts(self) -> dict[str, Verdict]:
        """The result of each check, by the checker's name."""
        return self.stored.stored_summary.verdicts if self.stored.stored_summary else {}

    @property
    def harms(self) -> list[Harm]:
        """The impact of the faults, worst first.

        The baseline is the group's run without faults, or else the time before the faults.
        """
        return _harms(self.stored, "harms")

    @property
    def usual_harms(self) -> list[Harm]:
        """Problems that also occur without faults, and so are not in `harms`."""
        return _harms(self.stored, "usual_harms")

    @property
    def start_harms(self) -> list[Harm]:
        """What failed after `warm_up` but before the cluster's first response. It is in neither of the other lists."""
        return _harms(self.stored, "start_harms")

    @property
    def untested(self) -> tuple[str, ...]:
        """The cases that the run did not exercise, such as "no compare failed"."""
        return () if self.stored.stored_summary is None else self.stored.stored_summary.untested

    def recording(self) -> Recording:
        """Operations, events and faults. Raises StoreError if they can't be read."""
        from splitbrain.experiments.results.opening import open_run
        from splitbrain.experiments.results.store.folder import trusted
        from splitbrain.experiments.results.store.recorded import recording_of
        from splitbrain.experiments.run.kept_code import running_code_of

        stored = open_run(self.stored.path)  # it may have ended since
        if not self.stored.is_trusted:
            return recording_of(stored)
        with UserImports(), running_code_of(stored.path, say=lambda _: None):
            return recording_of(trusted(stored))

    def check(self) -> Checked:
        """Check the run again, as `splitbrain check` does: the result is true only if `ok`.

        Unless the run is trusted, a check that needs your own code keeps its stored result, and is listed in `stored`.

        Raises: StoreError if the recording can't be read.
        """
        from msgspec.structs import asdict

        from splitbrain.checking import Checked
        from splitbrain.experiments.results.store.recorded import recording_of
        from splitbrain.experiments.run.kept_code import running_code_of
        from splitbrain.experiments.run.recheck import recheck

        with UserImports(), running_code_of(self.stored.path if self.stored.is_trusted else None, say=lambda _: None):
            return Checked(**asdict(recheck(self.stored, recording_of(self.stored))))

    def history(self) -> duckdb.DuckDBPyRelation:
        """One row per operation; `.df()` converts it to a pandas frame, `.arrow()` to an Arrow table."""
        return Runs([self], self.stored.origin.group, self.ok, ()).history()

    def plot(self, kind: str = "latency") -> Plot:
        """A plot over the run's time, for a notebook: "latency", "throughput" or "roles".

        Raises: KeyError for any other kind, StoreError if the recording can't be read.
        """
        from splitbrain.experiments.views.notebook.plots import PLOTS

        if kind not in PLOTS:
            raise KeyError(f"there is no plot {kind!r}; there are {', '.join(PLOTS)}")
        return PLOTS[kind](self.recording())


def _harms(run: StoredRun, field: str) -> list[Harm]:
    from splitbrain.experiments.results.calm_runs import measured_in_group
    from splitbrain.experiments.results.harms.cells.phrases import harm_text

    summary = measured_in_group(run).summary
    if summary is None or (impact := summary.impact) is None:
        return []
    return [
        Harm(
            text=harm_text(one, impact.users),
            kind=one.kind,
            users=one.users,
            share=one.share,
            length_ms=one.length_ms,
            spans_ms=one.spans_ms,
            cause=one.cause.kind if one.cause else None,
            is_unknown=one.is_unknown,
        )
        for one in getattr(impact, field)
    ]


class Runs(NamedTuple):
    """What `run` and `load_runs` return: several runs, read from their folders.

    It is a named tuple of five fields. Count the runs with `len(result.runs)`, and iterate over `result.runs`.
    """

    runs: list[Run]  # one for each variant, matrix point and seed
    group: str  # the name by which commands find these runs; empty for a selection of `load_runs`
    ok: bool  # all checks and expectations hold, in every run and for all together
    expect: Sequence[GroupExpected]  # the expectations on several runs together
    claims: Sequence[JudgedClaim] = ()  # the file's claims, each with its measured value

    def __repr__(self) -> str:
        good = sum(run.ok for run in self.runs)
        name = f"group {self.group}" if self.group else "selection"
        return f"<{name}: {good} of {len(self.runs)} runs ok{'' if self.ok else ', not ok as a whole'}>"

    def history(self) -> duckdb.DuckDBPyRelation:
        """One row per operation, from all runs."""
        return self._relation("history")

    def events(self) -> duckdb.DuckDBPyRelation:
        """One row per event: roles, faults, commits, ... `fields` is JSON."""
        return self._relation("events")

    def seconds(self) -> duckdb.DuckDBPyRelation:
        """Counts and percentiles by second, region and function."""
        return self._relation("metrics")

    def metrics(self) -> list[dict[str, Any]]:
        """One row per run: its variant, seed, parameters and all its metrics."""
        from splitbrain.experiments.views.notebook.frames import summary_rows

        return summary_rows([run.stored for run in self.runs])

    def to_frame(self, *, metrics: Sequence[str] = (), baseline: str | None = None) -> pandas.DataFrame:
        """The table of designs, as `Comparison.to_frame` gives it for `compare` of these runs. One design is enough.

        Args:
            metrics: the columns, instead of the default ones.
            baseline: the design that the outcomes refer to, such as "fsync=1ms"; by default the first or oldest.

        Raises: ImportError without pandas, and the errors of `compare`.
        """
        from splitbrain.comparing import frame_of

        return frame_of(self, metrics=metrics, baseline=baseline)

    def scenarios(self) -> list[dict[str, Any]]:
        """One row for each design and scenario. The list is empty unless several scenarios or targets ran.

        The keys are those of a result in the JSON output: `scenario`, `design`, `harms`, `usual_harms`, `outages`,
        `downtime_ms`, `place`, `marks`, `run` and `places`.
        """
        from splitbrain.experiments.results.harms.runs import Run as PlanAndSummary
        from splitbrain.experiments.results.survival.builder import survival_of

        stored = [run.stored for run in self.runs]
        table = survival_of(PlanAndSummary(run.plan, run.summary) for run in stored if run.summary)
        return table.records() if table else []

    def verdicts(self) -> list[dict[str, Verdict]]:
        """The results of the checks, for each run."""
        return [run.verdicts for run in self.runs]

    def plot(self, metric: str = "latency_p50_ms", vertical: str | None = None) -> Plot:
        """A plot of one metric with a dot per run, and a row for each design, named as `compare` names it.

        With a second metric, it is the trade-off chart of `report`: `metric` from left to right, `vertical` upwards.
        Each design has a mark at its median, with bars for its range over the seeds. The limits of `expect` are lines,
        and a metric with a limit shows the values that the limit is applied to.

        An unknown metric gives an empty plot, and a warning that lists the metrics.
        """
        from splitbrain.experiments.pipeline.plots import two_metrics_plot
        from splitbrain.experiments.views.notebook.design_plot import design_plot, stored_name, unknown_metric

        stored = [run.stored for run in self.runs]
        metric, vertical = stored_name(stored, metric), vertical and stored_name(stored, vertical)
        for name in (metric,) if vertical is None else (metric, vertical):
            if warning := unknown_metric(stored, name):
                warnings.warn(warning, stacklevel=2)
        with UserImports():
            return design_plot(stored, metric) if vertical is None else two_metrics_plot(stored, metric, vertical)

    def _relation(self, table: str) -> duckdb.DuckDBPyRelation:
        from splitbrain.experiments.views.notebook.frames import relation

        return relation([run.stored for run in self.runs], table)
