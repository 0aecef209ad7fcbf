"""Leaves the reruns of some cells out of an experiment's groups, so that `NAME~1` is a whole baseline for `NAME`.

A *cell* is one variant in one scenario. For example, with the cells a, b and c, from the newest group to the oldest:

    a b c   NAME     the newest group always counts
    b       a rerun  it has only some cells of NAME, and an older group has more of them
    a b     NAME~1   no older group has more cells of NAME: the experiment has grown since
    a       NAME~2   likewise, beside NAME~1
"""

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.define.scenario import SCENARIO
from splitbrain.experiments.results.store.index import Entry


class Group(NamedTuple):
    id: str
    cells: set[tuple[str | None, str]]  # the variant and the scenario of each readable run
    readable_runs: int
    planned_runs: int  # 0 if that is not known


def without_reruns(newest_first: Sequence[Sequence[Entry]]) -> list[str]:
    """From the runs of each group of one experiment, the ids of the groups that are no reruns, oldest first."""
    newest, *others = map(_group_of, newest_first)
    kept = [newest]
    for index, group in enumerate(others):
        if not _is_rerun(group, newer=kept[-1], older=others[index + 1 :]):
            kept.append(group)
    return [group.id for group in reversed(kept)]


def _group_of(runs: Sequence[Entry]) -> Group:
    readable = [entry for entry in runs if entry.state != "unreadable"]
    cells = {(entry.variant, str(entry.matrix.get(SCENARIO))) for entry in readable}
    return Group(runs[0].group, cells, len(readable), planned_runs=max(entry.group_size for entry in runs))


def _is_rerun(group: Group, *, newer: Group, older: Sequence[Group]) -> bool:
    """`newer` is the nearest newer group that is no rerun."""
    has_only_some_cells = bool(group.cells) and group.cells < newer.cells
    if not has_only_some_cells:
        return False
    was_planned_whole = group.planned_runs >= newer.planned_runs
    if was_planned_whole and group.readable_runs < group.planned_runs:
        return False  # it has lost runs, which `compare` is to report
    return any(len(other.cells & newer.cells) > len(group.cells) for other in older)
