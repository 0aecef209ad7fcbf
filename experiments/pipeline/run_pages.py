"""Reads what pages show of one run: its users, its strips and its periods."""

from collections.abc import Collection, Iterable
from pathlib import Path
from typing import Any

from splitbrain.experiments.compare.users.one_side import is_judged, users_alone
from splitbrain.experiments.compare.users.stored_tables import table_in_evidence
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.pipeline.requests import evidence_and_impact
from splitbrain.experiments.results.judge.step_records import step_records
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.derived import remembered
from splitbrain.experiments.results.store.recorded import recording_of
from splitbrain.experiments.results.store.source import Source, once_per_source, opened
from splitbrain.experiments.results.store.summary import StepRecord
from splitbrain.experiments.results.store.users import load_table
from splitbrain.experiments.views.report.bands import fault_impacts
from splitbrain.experiments.views.report.commands import run_commands
from splitbrain.experiments.views.report.first_screen import judged_runs
from splitbrain.experiments.views.report.harm_strips import NO_STRIPS, Strips, strips_of
from splitbrain.experiments.views.report.page import Page
from splitbrain.experiments.views.report.run_page import ShownRun, column_of, run_page
from splitbrain.experiments.views.report.scene import scene_with, with_picture, with_strips


def page_of_run(source: Source, *, most_messages: int | None = None) -> Page:
    """The whole page of an opened run. `most_messages` is as for `run_page`."""
    stored, users = source.stored, users_of(source)
    column = column_of(stored)
    shown = ShownRun(
        source,
        users,
        strips_in(source),
        scene_of(source),
        periods=shown_periods(judged_runs([column])),
        by_users=users_alone(*column, {stored.origin.run: users}) if is_judged(stored) else None,
        steps=_steps(source),
    )
    return run_page(shown, run_commands(source), most_messages=most_messages)


@once_per_source
def users_of(source: Source) -> Table:
    """The table of a run's users."""
    return load_table(source.stored)


@once_per_source
def strips_in(source: Source) -> Strips:
    """The strips of a run's users."""
    stored = source.stored
    return read_strips(stored.path, stored.summary, (pool.groups for pool in users_of(source).pools))


def read_strips(folder: Path, summary: Summary | None, pools: Iterable[Collection[tuple[str, str, str]]]) -> Strips:
    """The `strips_of` a stored run. There are none if it can't be read."""
    measured = evidence_and_impact(folder, summary)
    return strips_of(*measured, pools) if measured else NO_STRIPS


@once_per_source
def scene_of(source: Source) -> dict[str, Any]:
    """One run's data for `scene`."""
    return with_strips(with_picture(scene_with(source, users_of(source)), source.plan), strips_in(source))


def stored_scene(folder: Path) -> dict[str, Any]:
    """The `scene_of` the run in a folder, without its strips. Raises StoreError."""
    run = open_run(folder)

    def read() -> dict[str, Any]:
        with opened(run, loads_history=False) as source:
            return scene_with(source, table_in_evidence(run) or users_of(source))

    # The picture is markup, which a page must not take from a file.
    return with_picture(remembered([run.path], "scene", dict[str, Any], read), run.plan)


def _steps(source: Source) -> tuple[StepRecord, ...]:
    """What became of each step, except those whose commands have their outcomes in the table of harms.

    It is computed only if the run's summary lacks it.
    """
    stored = source.stored
    effects = stored.summary.effects if stored.summary else None
    if effects and effects.steps is not None:
        return tuple(step for step in effects.steps if step not in effects.steps_with_undone_commands)
    return step_records(stored.plan, recording_of(stored), [row.hit for row in fault_impacts(source)])
