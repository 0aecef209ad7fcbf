"""The runs that a stored group lacks: those that did not finish, and those that have no folder."""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.results.store.folder import StoredRun
from splitbrain.experiments.results.store.index import Entry, entries
from splitbrain.experiments.results.store.naming import steps_back


def lost_runs(runs: Sequence[StoredRun], name: str | None = None) -> list[str]:
    """One line for each unfinished run in `runs`, and for each of their groups that is missing runs.

    Args:
        name: the name by which the runs were found. If it names a single run and not its group, the group is ignored.

    Raises: StoreError if the store can't be read.
    """
    groups: dict[str, list[StoredRun]] = {}
    for run in runs:
        groups.setdefault(run.origin.group, []).append(run)
    if name is not None and len(runs) == 1 and not names_group(name, runs[0]):
        return [_unfinished(run) for run in runs if run.state != "complete"]
    return [line for group, members in groups.items() for line in _lost_of(group, members)]


def count_lacking(group: Sequence[Entry]) -> int:
    """How many of a group's planned runs are not complete. Without a recorded size, its folders count."""
    size = max((entry.group_size for entry in group), default=0) or len(group)
    return max(0, size - sum(entry.state == "complete" for entry in group))


def lacks_others(run: StoredRun, name: str) -> bool:
    """Whether `name`, which matched only `run`, names a group that was planned with more runs."""
    return run.origin.group_size > 1 and names_group(name, run)


def names_group(name: str, run: StoredRun) -> bool:
    """Whether `name`, which matched `run`, names its group and not only the run."""
    is_experiment = run.plan.experiment in (name, steps_back(name)[0])
    return name.startswith("@last-group") or is_experiment or run.origin.group.startswith(name)


def _lost_of(group: str, members: Sequence[StoredRun]) -> Iterator[str]:
    unfinished = [run for run in members if run.state != "complete"]
    size = max(run.origin.group_size for run in members)
    if not size:  # it was not recorded
        yield from map(_unfinished, unfinished)
        return
    stored = [entry for entry in entries(members[0].path.parent) if entry.group == group]
    lacking = count_lacking(stored) if stored else size
    if lacking > 0:  # otherwise each unfinished run was repeated later, as in a resumed sweep
        yield from map(_unfinished, unfinished)
    if (others := lacking - len(unfinished)) > 0:
        yield f"group {group} lacks {others} of its {size} runs: not started, not finished, or removed"


def _unfinished(run: StoredRun) -> str:
    summary = run.stored_summary
    why = f": {summary.failed}" if summary is not None and summary.failed else ""
    return f"run {run.origin.run} ({run.plan.title}, seed {run.plan.seed}) is {run.state}{why}"
