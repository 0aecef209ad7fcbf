"""`compare`: the command of that name, for scripts and notebooks."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from html import escape
from io import StringIO
from pathlib import Path
from typing import TYPE_CHECKING, Any

from splitbrain.cluster.user_imports import UserImports
from splitbrain.experiments.compare import builder, comparison
from splitbrain.experiments.compare.answer.gate import FAIL_ON, gate_of
from splitbrain.experiments.compare.answer.more_seeds import Options
from splitbrain.experiments.compare.answer.verdict import result
from splitbrain.experiments.compare.designs.of_group import table_of_sides
from splitbrain.experiments.compare.designs.table import design_table
from splitbrain.experiments.compare.metrics.of_users import user_records
from splitbrain.experiments.compare.sides import named
from splitbrain.experiments.compare.sides import pairing as sides
from splitbrain.experiments.compare.sides.filtered_out import with_filtered_out
from splitbrain.experiments.pipeline.documents import document_of
from splitbrain.experiments.results.store.lost import lost_runs
from splitbrain.experiments.results.store.verified import verify_ended_runs
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.notebook.design_frame import design_frame, require_pandas
from splitbrain.filtered_runs import FilteredRuns
from splitbrain.results import Run, Runs

if TYPE_CHECKING:
    import pandas

FRAME_HEIGHT_PX = 900
OWN_LINKS = '<base href="about:srcdoc">'  # without it, a link to `#checks` would load the notebook into the frame


@dataclass(frozen=True)
class Gate:
    """Whether a comparison passes. It is true if it is `ok`, so a test can assert it."""

    ok: bool  # whether `splitbrain compare --fail-on` would exit with 0
    outcome: str  # "passed", "undecided" or "failed"
    reason: str
    command: str  # for a shell: reruns the designs with more seeds, if there are too few to decide; else empty

    def __bool__(self) -> bool:
        return self.ok


class Comparison:
    """What `compare` returns. `print` shows the command's output, and a notebook displays the HTML report."""

    def __init__(
        self,
        compared: comparison.Comparison,
        of_sides: Sequence[sides.Runs],
        metrics: Sequence[str],
        *,
        fail_on: str | None = None,
        options: Options | None = None,
    ) -> None:
        self._compared, self._sides, self._metrics = compared, of_sides, metrics
        self._gate = gate_of(compared, fail_on, options) if fail_on else None

    def __repr__(self) -> str:
        return self.text()

    def _repr_html_(self) -> str:
        """The page in a frame of its own, so that its styles and scripts can't reach the notebook."""
        from splitbrain.experiments.pipeline.bundle import with_runs  # here: it loads DuckDB
        from splitbrain.experiments.views.report.comparison_page import PageOptions

        is_baseline_chosen = self._gate is not None or self._compared.is_baseline_chosen
        options = PageOptions({}, self._compared.lost, self._metrics, is_baseline_chosen=is_baseline_chosen)
        with UserImports():
            page = with_runs(self._sides, options)
        html = page.html().replace("<head>", f"<head>{OWN_LINKS}", 1)
        return (
            f'<iframe title="{escape(page.title)}" sandbox="allow-scripts" srcdoc="{escape(html)}" '
            f'style="width: 100%; height: {FRAME_HEIGHT_PX}px; border: 0"></iframe>'
        )

    @property
    def verdict(self) -> str:
        """Which design is better, in which metrics and for which clients, as a string."""
        return result(self._compared)

    @property
    def gate(self) -> Gate | None:
        """The decision that `fail_on` asked for; None without it."""
        gate = self._gate
        return Gate(gate.ok, gate.outcome, gate.reason, gate.command) if gate else None

    def text(self, *, full: bool = False) -> str:
        """What `splitbrain compare` prints, or with `full` what `--full` does."""
        from splitbrain.experiments.pipeline.comparisons import print_comparison
        from splitbrain.experiments.views.terminal.output import console  # here: they load click and rich

        out = StringIO()
        print_comparison(console(out), self._compared, self._gate, full=full, requested=bool(self._metrics))
        return out.getvalue().removesuffix("\n")

    def users(self) -> list[dict[str, Any]]:
        """The metrics by client group and phase, as one mapping for each design that has a value.

        The keys are `point` (the variant, if the designs share several), `phase`, `metric`, `users`, `side`, `median`,
        `low`, `high` and `mark`, which is "better", "worse", "probably better", "probably worse" or "". `window` is the
        phase in words, and `measure` repeats `metric`.
        """
        return [record for part in self._compared.parts for record in user_records(part)]

    def windows(self) -> list[dict[str, Any]]:
        """The measurements by client group and period on which the verdict is based, as one mapping for each value.

        The keys are those of `users`. `window` and `measure` say exactly when and what was measured; `phase` and
        `metric` only name the most similar metric. A latency is infinite if the request got no response.
        """
        return [cell for part in self._compared.parts for cell in _window_cells(part)]

    def to_frame(self) -> pandas.DataFrame:
        """A table with one row for each design.

        The columns are `design` (its title), `point` (the variant, if the designs share several), each setting that
        differs by its path, the numbers of the JSON's table, and `outcome` (against the baseline). Settings sort by
        size, and a string such as "3.10" stays a string. A number is in its metric's unit, and may be a lower bound.
        `fails NAME` is the fraction of runs that fail a check or an expectation: 0.0 if all pass, and 1.0 if all fail.

        Raises: ImportError without pandas.
        """
        return design_frame(design_table(self._compared))

    def to_json(self) -> dict[str, Any]:
        """What `splitbrain compare --json --full` prints, as plain values."""
        return document_of(self._compared, self._gate)


def compare(
    *runs: Runs | Run | Sequence[Run] | str | Path,
    baseline: str | None = None,
    group_by: str | None = None,
    metrics: Sequence[str] = (),
    store: str | Path = "runs",
    fail_on: str | None = None,
) -> Comparison:
    """Compare candidates with a baseline, by default the first argument, as `splitbrain compare` does.

    Args:
        runs: the designs to compare. Each is a result of `run`, a `Run`, a list of runs, or a name in the store such as
            a tag or `@last-group`. A single argument is split by its variants and matrix points; an experiment without
            any is compared with its previous group, `NAME~1`. A selection of `load_runs` alone is split into its
            designs.
        baseline: the design to compare the others with: a variant, a setting such as "fsync=1ms", or a name in the
            store.
        group_by: split the runs by this setting, such as "system.raft.pre_vote".
        metrics: compare only these metrics, such as ["latency_p99_ms"].
        store: the folder in which names are looked up.
        fail_on: "worse", "change" or "undecided", as for `--fail-on`. A failed gate raises no exception; test the
            result's `gate`.

    Raises:
        BadRequest: there are fewer than two designs, an argument is wrong, or filters on results chose a gate's runs.
        StoreError: a name is not in the store, or a run is damaged or can't be read.
    """
    metrics = [metrics] if isinstance(metrics, str) else list(metrics)
    if fail_on is not None and fail_on not in FAIL_ON:
        raise BadRequest(f"fail_on={fail_on!r}: write one of {', '.join(map(repr, FAIL_ON))}")
    if fail_on and any(selection.depends_on_results for selection in _filtered_among(runs)):
        raise BadRequest(
            "a filter on results changed which runs `load_runs` selected, and a gate needs them all; "
            "filter only by names, variants and settings, or leave out fail_on"
        )
    with UserImports():
        found, lost = _select(runs, Path(store), group_by=group_by, baseline=baseline)
        verify_ended_runs(run for side in found for run in side.runs)
        compared = builder.compare_sides(found, metrics=metrics).with_lost(lost)
        compared = compared.with_baseline(is_chosen=named.is_baseline_chosen(found, runs, baseline=baseline))
        options = Options(metrics=metrics, group_by=group_by, baseline=baseline, splits_a_group=len(runs) == 1)
        return Comparison(compared, found, metrics, fail_on=fail_on, options=options)


def frame_of(runs: Runs, *, metrics: Sequence[str], baseline: str | None) -> pandas.DataFrame:
    """See `Runs.to_frame`."""
    require_pandas()
    metrics = [metrics] if isinstance(metrics, str) else list(metrics)
    with UserImports():
        found, _ = _select([runs], runs.runs[0].stored.path.parent, group_by=None, baseline=baseline)
        return design_frame(table_of_sides(found, metrics))


def _select(runs: Sequence[object], store: Path, *, group_by: str | None, baseline: str | None) -> named.Selected:
    filtered = _filtered_among(runs)
    dropped = {folder for selection in filtered for folder in selection.dropped}
    if len(runs) == 1 and isinstance(runs[0], Runs) and not runs[0].group and group_by is None:
        stored = [run.stored for run in runs[0].runs]
        designs = named.sides_of_runs(store, stored, baseline=baseline)
        dropped -= {run.path.name for design in designs for run in design.runs}  # the baseline may be one of them
        designs = with_filtered_out(stored[0].path.parent, designs, stored, in_scope=dropped)  # `store` is for names
        return named.Selected(designs, lost_runs(stored))

    found, lost = named.select_sides(store, list(map(_whole_side, runs)), group_by=group_by, baseline=baseline)
    kept = [run.stored for selection in filtered for run in selection]
    for of_filters in dict.fromkeys(selection.store for selection in filtered):
        found = with_filtered_out(of_filters, found, kept, in_scope=dropped)
    return named.Selected(found, lost)


def _filtered_among(given: Sequence[object]) -> list[FilteredRuns]:
    lists = [side.runs if isinstance(side, Runs) else side for side in given]
    return [runs for runs in lists if isinstance(runs, FilteredRuns)]


def _whole_side(given: object) -> sides.Runs | str:
    """The side with the runs that filters on results left out of it."""
    side = _side(given)
    dropped = [run for selection in _filtered_among([given]) for run in selection.dropped_runs()]
    if isinstance(side, str) or not dropped:
        return side
    return sides.Runs(side.name, sorted([*side.runs, *dropped], key=lambda run: run.origin.created_ns))


def _side(given: object) -> sides.Runs | str:
    if isinstance(given, str | Path):
        return str(given)
    if isinstance(given, Runs):
        return sides.Runs(given.group or given.runs[0].stored.origin.run, [run.stored for run in given.runs])
    runs = [given] if isinstance(given, Run) else given
    if not isinstance(runs, Sequence) or not runs or not all(isinstance(run, Run) for run in runs):
        raise BadRequest(
            f"can't compare {given!r:.60}; each argument must be a result of `run`, a Run, a list of runs, or a name"
        )
    return sides.Runs(runs[0].stored.origin.run, [run.stored for run in runs])


def _window_cells(part: comparison.Comparison) -> Iterator[dict[str, Any]]:
    for section in part.users:
        place = {"point": part.point, "phase": section.phase, "metric": section.measure.metric}
        place |= {"window": section.when, "measure": section.measure.name}
        for row in section.rows:
            for side, spread, change in zip(part.sides, row.spreads, row.changes, strict=True):
                if spread:
                    values = {"median": spread.median, "low": spread.low, "high": spread.high}
                    yield {
                        **place,
                        "users": row.title,
                        "side": side.title,
                        **values,
                        "mark": change.mark if change else "",
                    }
