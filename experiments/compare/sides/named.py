"""Finds the sides of a comparison in a store, by the names or the filters that the user gave.

A *group* is the runs of one command. A name stands for a run, a group, an experiment or a tag. Several names are one
side each. The runs of a single name are *split* into sides: by design (variant and matrix point), or by `--group-by`.
The first side is the baseline.
"""

from collections.abc import Collection, Sequence
from pathlib import Path
from typing import NamedTuple

from splitbrain.experiments.compare.sides.filtered_out import with_filtered_out
from splitbrain.experiments.compare.sides.pairing import NewestRuns, Runs, by_design, by_point, grouped
from splitbrain.experiments.compare.sides.parameters import parameters
from splitbrain.experiments.compare.sides.split import split_runs, with_partners, with_settings_as_axes
from splitbrain.experiments.compare.sides.tagged import has_tag, newest
from splitbrain.experiments.compare.sides.titles import name_sides
from splitbrain.experiments.define.plan import point_name
from splitbrain.experiments.define.plan.scenarios import design_of
from splitbrain.experiments.define.spec.problem import dotted_path
from splitbrain.experiments.results.opening import find_runs, open_run
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.filters import NO_FILTER, RunFilter, compared_entries, without_results
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.lost import lost_runs
from splitbrain.experiments.results.store.naming import name_of_previous
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.text.plurals import counted

LAST_GROUP = "@last-group"  # what is compared if the user names nothing


class Selected(NamedTuple):
    """What a command compares."""

    sides: list[Runs]  # the baseline first
    lost: list[str]  # a line for each run that was planned for them, but did not complete


def select_sides(
    store: Path,
    names: Sequence[str | Runs],
    filters: RunFilter = NO_FILTER,
    *,
    group_by: str | None = None,
    baseline: str | None = None,
) -> Selected:
    """The sides that some names stand for. With filters and at most one name, a side for each design that matches.

    Raises:
        BadRequest: an argument is wrong, or no run matches.
        StoreError: a name is not in the store, or a run can't be read.
    """
    if filters == NO_FILTER:
        sides = sides_named(store, names, group_by=group_by, baseline=baseline)
        return Selected(sides, lost_among(store, names, sides))
    written_names = [name for name in names if isinstance(name, str)]
    assert len(written_names) == len(names), "filters select runs of the store, by their names"
    return _filtered_sides(store, written_names, filters, group_by=group_by, baseline=baseline)


def _filtered_sides(
    store: Path, names: Sequence[str], filters: RunFilter, *, group_by: str | None, baseline: str | None
) -> Selected:
    runs = [run for of_name in compared_entries(store, filters, names) for run in _opened(store, of_name)]
    scope = compared_entries(store, without_results(store, filters), names)
    in_scope = {entry.folder for of_name in scope for entry in of_name}
    if group_by is None and len(names) <= 1:
        sides = sides_of_runs(store, runs, baseline=baseline)
        in_scope -= {run.path.name for run in _runs_in(sides)}  # the baseline may be a run that does not match
        return Selected(with_filtered_out(store, sides, runs, in_scope=in_scope), lost_runs(runs))

    # These sides may hold several designs. They are found before results count, so each knows all that it loses.
    named = [Runs(name, _opened(store, of_name)) for name, of_name in zip(names or [""], scope, strict=True)]
    if group_by is None:
        whole = sides_named(store, named, group_by=None, baseline=baseline)
    else:
        whole = _grouped_by_setting(store, _runs_in(named), dotted_path(group_by), baseline)
    sides = with_filtered_out(store, whole, runs, in_scope=in_scope & {run.path.name for run in _runs_in(whole)})
    required = whole if group_by is None else whole[:1] if baseline else []
    for side in required:
        if not _has_side(sides, side.name):
            raise BadRequest(f"none of the runs of {side.name} matches the filters")
    return Selected(sides, lost_runs(list({run.path: run for run in (*runs, *_runs_in(whole))}.values())))


def _opened(store: Path, listed: Sequence[Entry]) -> list[StoredRun]:
    return [open_run(store / entry.folder) for entry in listed]


def is_baseline_chosen(
    sides: Sequence[Runs], names: Sequence[object], *, baseline: str | None, filters: RunFilter = NO_FILTER
) -> bool:
    """Whether the user named a baseline or a tag. Otherwise the baseline is merely the first or the oldest side."""
    if baseline is not None or filters.tags:
        return True
    return any(has_tag(side.runs[0], name) for side in sides for name in names if isinstance(name, str))


def _runs_in(sides: Sequence[Runs]) -> list[StoredRun]:
    return [run for side in sides for run in side.runs]


def _paths_in(sides: Sequence[Runs]) -> set[Path]:
    return {run.path for run in _runs_in(sides)}


def _grouped_by_setting(store: Path, runs: Sequence[StoredRun], path: str, baseline: str | None) -> list[Runs]:
    """A side for each value of the setting at `path`.

    A design counts only if another differs from it in that setting alone, so that no second difference is blamed on
    the setting. If no design has such a partner, all count.
    """
    designs = sides_of_runs(store, runs)
    is_setting = path != "seed" and any(path in parameters(design.runs[0]) for design in designs)
    partnered = with_partners(designs, path) if is_setting else []
    selection = with_settings_as_axes(partnered) if partnered else runs
    first, *others = sides_named(store, [Runs("", selection)], group_by=path, baseline=baseline)
    if 0 < len(partnered) < len(designs):
        note = f"{counted(len(designs) - len(partnered), 'design')} from which no other differs in {path} alone"
        first = first._replace(runs=NewestRuns(first.runs, left_out=[note]))
    return [first, *others]


def sides_of_runs(store: Path, runs: Sequence[StoredRun], *, baseline: str | None = None) -> list[Runs]:
    """A side for each design among some runs; the baseline is by default the oldest. Raises as `select_sides`."""
    sides = split_runs(runs)
    if not sides:
        raise BadRequest("no run that matches is complete")
    if baseline is None:
        return sides
    index = _index_by_name(sides, baseline)
    if index is None:
        try:
            baseline_paths = {run.path for run in find_runs(store, baseline)}
        except StoreError:
            raise _no_such_side(baseline, sides) from None
        index = _index_by_runs(sides, runs, baseline_paths)
    if index is None:  # the baseline is in the store, but outside the selection
        return _with_baseline(store, sides, baseline, is_split=False)
    return [sides[index], *sides[:index], *sides[index + 1 :]]


def _index_by_name(sides: Sequence[Runs], name: str) -> int | None:
    """The index of the first side with this title, or else with these settings, such as `fsync=1ms nodes=3`."""
    names = name_sides(sides)
    for titles in (names.screen_titles, names.titles):
        if name in titles:
            return titles.index(name)
    wanted_words = set(name.split())
    if not wanted_words:
        return None
    for index, label in enumerate(names.labels):
        words = {label}
        for setting in names.settings:
            value = setting.values[index]
            words |= {f"{setting.title}={value}", f"{setting.path}={value}"}
        if wanted_words <= words:
            return index
    return None


def _index_by_runs(sides: Sequence[Runs], selected: Sequence[StoredRun], paths: Collection[Path]) -> int | None:
    """The index of the first side that has one of the runs at `paths`, or else a run that is identical to one."""
    for index, side in enumerate(sides):
        if any(run.path in paths for run in side.runs):
            return index
    # A side keeps only one of several identical runs, and that may not be the one that was named.
    digests = {run.summary.digest for run in selected if run.path in paths and run.summary and run.summary.digest}
    for index, side in enumerate(sides):
        if any(run.summary and run.summary.digest in digests for run in side.runs):
            return index
    return None


def _no_such_side(baseline: str, sides: Sequence[Runs]) -> BadRequest:
    hint = did_you_mean(baseline, name_sides(sides).titles)
    return BadRequest(f"--baseline {baseline}: no design has this name; {hint}")


def lost_among(store: Path, names: Sequence[str | Runs], sides: Sequence[Runs]) -> list[str]:
    """A line for each run that did not complete, in the named groups and in a baseline that was not among them."""
    if [side.name for side in sides] == list(names):
        named = list(sides)  # opening the runs again would take time
    else:
        named = [_side_named(store, name) for name in names or [LAST_GROUP]]
    named_paths = _paths_in(named)
    named += [side for side in sides if side.runs[0].path not in named_paths]

    compared_paths = _paths_in(sides)
    lines: list[str] = []
    for name, runs in named:
        # A run that has the tag and is not compared was superseded by a newer one, so nobody misses it.
        current_runs = [run for run in runs if run.path in compared_paths or not has_tag(run, name)]
        lines += lost_runs(current_runs, name)
    return lines


def sides_named(store: Path, names: Sequence[str | Runs], *, group_by: str | None, baseline: str | None) -> list[Runs]:
    """The sides to compare, with the baseline first. A tag stands for its newest runs on each side.

    With `group_by`, the runs of all names are split by that setting. Otherwise several names are one side each, and a
    sole name is split by design. An experiment with one design is by default held against its previous group.
    """
    sides = [_side_named(store, name) for name in names]
    is_split = group_by is not None
    if group_by is not None:
        sides = sides or [_side_named(store, LAST_GROUP)]
        distinct_runs = {run.path: run for run in _runs_in(sides)}
        sides = grouped(distinct_runs.values(), dotted_path(group_by))
    elif baseline is None and (previous := _previous_group(store, names, sides)):
        sides.insert(0, _side_named(store, previous))
    elif len(sides) == 1:
        designs, baseline = _split_by_design(sides[0].runs, baseline)
        is_split = len(designs) > 1 and (baseline is None or _has_side(designs, baseline))
        if is_split:
            sides = designs
    if not sides:
        raise BadRequest("name two runs or groups, such as @last~1 @last, or one group with variants: @last-group")
    if baseline is not None:
        sides = _with_baseline(store, sides, baseline, is_split=is_split)

    # Sides that were split are no longer named as the user wrote, and each may stem from any of the names.
    written_names = [name for name in names if isinstance(name, str)]
    newest_sides = []
    for name, runs in sides:
        possible_tags = written_names if is_split else [name]
        newest_sides.append(Runs(name, newest(runs, possible_tags)))
    return newest_sides


def _split_by_design(runs: Sequence[StoredRun], baseline: str | None) -> tuple[list[Runs], str | None]:
    """The sides among the runs of one name, and `baseline` under the name of its side if it means one of them."""
    points = by_point(runs)
    if not points or _has_side(points, baseline):
        return points, baseline  # it names one variant, matrix point or scenario, so each of those is a side
    designs = by_design(runs)
    if baseline is not None and len(designs) > 1 and not _has_side(designs, baseline):
        index = _index_by_name(designs, baseline)
        if index is not None:
            return designs, designs[index].name
    return designs, baseline


def _has_side(sides: Sequence[Runs], name: str | None) -> bool:
    return any(side.name == name for side in sides)


def _previous_group(store: Path, names: Sequence[str | Runs], sides: Sequence[Runs]) -> str | None:
    """The name of the previous group, if only an experiment is named, and its newest group has a single design."""
    if len(names) != 1 or not isinstance(names[0], str):
        return None
    designs = {design_of(run.plan) if run.plan.scenario else point_name(run.plan) for run in sides[0].runs}
    return name_of_previous(store, names[0]) if len(designs) == 1 else None


def _side_named(store: Path, name: str | Runs) -> Runs:
    return name if isinstance(name, Runs) else Runs(name, find_runs(store, name))


def _with_baseline(store: Path, sides: Sequence[Runs], baseline: str, *, is_split: bool) -> list[Runs]:
    """The baseline, then the other sides. Unless the sides were split, the baseline may be other runs of the store."""
    matching = [side for side in sides if _is_called(side, baseline)]
    if matching:
        return matching + [side for side in sides if side not in matching]
    if is_split:
        raise _no_such_side(baseline, sides)
    return [_baseline_from_store(store, baseline, sides), *sides]


def _is_called(side: Runs, name: str) -> bool:
    """A side such as `fsync=1ms` can also be named by its value alone."""
    _, _, value = side.name.partition("=")
    return name in (side.name, value)


def _baseline_from_store(store: Path, baseline: str, sides: Sequence[Runs]) -> Runs:
    """The runs that `baseline` names. A tag may hold many experiments and fabrics; only those of the sides count."""
    compared_paths = _paths_in(sides)
    candidates = [run for run in find_runs(store, baseline) if run.path not in compared_paths]
    if not candidates:
        raise BadRequest(f"--baseline {baseline}: it names the same runs; name others too")
    experiments_and_fabrics = {(run.plan.experiment, run.plan.fabric) for run in _runs_in(sides)}
    comparable = [run for run in candidates if (run.plan.experiment, run.plan.fabric) in experiments_and_fabrics]
    if not comparable:
        experiments = ", ".join(sorted({run.plan.experiment for run in candidates}))
        raise BadRequest(f"--baseline {baseline}: it holds {experiments}, and no run to compare these with")
    return Runs(baseline, comparable)
