"""Resolves names of runs and groups. Each entry point takes the first of its meanings that matches:

run_folder      1. the path of a run's folder, or of its plan   2. `@last`, `@last-group`, each also with `~N`
                3. a run's folder name or id   4. a tag   5. a prefix of 3   6. `NAME~N`
group_entries   1. the path of a run's folder, which gives nothing   2. `@last-group`, also with `~N`
                3. a tag that is no group's id   4. a sweep's id, for its newest group   5. a group's id
                6. a prefix of 4, or of the id of a group outside sweeps   7. `NAME~N`
group_folders   1. as `group_entries`   2. as `run_folder`
latest_folders  1. `NAME`, unless it is also a run's path, folder name or id, a group's id or a tag. A tag
                   can't be given an experiment's name; if an experiment has got a tag's, that name is an error
                2. as `group_folders`
find_entries    1. a group's id   2. as `group_folders`

`NAME` is an experiment's latest group, and `NAME~N` the Nth before it, not counting those that `reruns.py` leaves out.
A meaning that matches several runs in `run_folder`, or a prefix of several groups, is an error: the next is not tried.
"""

import re
from collections.abc import Iterable, Sequence
from difflib import get_close_matches
from os.path import isfile
from pathlib import Path
from typing import TypeVar

from splitbrain.experiments.define.spec.catalogue import names_of_experiments
from splitbrain.experiments.results.store.description import PLAN, is_run_folder
from splitbrain.experiments.results.store.errors import StoreError
from splitbrain.experiments.results.store.index import LOCK, Entry, entries, entry_of, locked
from splitbrain.experiments.text.plurals import counted

SHOWN = 5  # most names listed in an error
T = TypeVar("T")


class AmbiguousName(StoreError):
    """A name of both an experiment and a tag."""


def run_folder(store: Path, name: str) -> Path:
    """The folder of the run that a name refers to.

    Raises: StoreError if it matches no run or several; the message lists candidates.
    """
    path = Path(name)
    path = path.parent if path.name == PLAN else path
    if is_run_folder(path):
        return path
    stored = entries(store)
    if name.startswith("@"):
        return store / _last(store, stored, name)
    matches = _named(stored, name) or _earlier_group(store, stored, name)
    if len(matches) == 1:
        return store / matches[0].folder
    if matches:
        raise StoreError(f"{name!r} names {len(matches)} runs: {some(entry.folder for entry in reversed(matches))}")
    raise _unknown(name, [spelling for entry in stored for spelling in (entry.folder, _id(entry), *entry.tags)], store)


def group_folders(store: Path, name: str) -> list[Path]:
    """The runs of a group or with a tag, in the order in which they ran. The name of a run gives that run alone.

    Raises: StoreError if the name matches nothing, or is ambiguous.
    """
    return [store / entry.folder for entry in group_entries(store, name)] or [run_folder(store, name)]


def find_entries(store: Path, name: str) -> dict[Path, Entry]:
    """The folders of `group_folders`, with their index entries; they may be damaged. Raises StoreError.

    They are to be removed, so a sweep's id first means the group that is listed under it.
    """
    listed_under_name = [entry for entry in entries(store) if name and entry.group == name]
    group = listed_under_name or group_entries(store, name)
    if group:
        return {store.absolute() / entry.folder: entry for entry in group}
    folder = run_folder(store, name).absolute()
    entry = entry_of(str(folder))
    if entry.problem and not entry.run and not (folder / LOCK).exists():
        raise StoreError(entry.problem)  # nothing shows that it is a run: other programs write a plan.json too
    if entry.state == "cut off" and locked(folder / LOCK):
        entry.state = "running"
    return {folder: entry}


def latest_folders(store: Path, name: str) -> list[Path]:
    """Like `group_folders`, for read-only commands, in which an experiment's name refers to its latest group.

    Raises: StoreError if the name matches nothing, or more than one run or group.
    """
    if is_run_folder(Path(name)):
        return group_folders(store, name)
    stored = entries(store)
    groups = groups_by_experiment(stored).get(name)
    if not groups:
        return group_folders(store, name)
    latest = [entry for entry in stored if entry.group == groups[-1]]
    tagged = [entry for entry in stored if name in entry.tags]
    if tagged and tagged != latest:
        raise AmbiguousName(
            f"{name!r} is both an experiment and a tag; write {name}~0 for the experiment, or rename the tag: "
            f"`splitbrain tag {name} NEW --remove {name}`"
        )
    return group_folders(store, name) if _has_exact_match(stored, name) else [store / entry.folder for entry in latest]


def check_new_tags(store: Path, tags: Iterable[str]) -> None:
    """Raise StoreError for a tag with the name of a stored or a built-in experiment."""
    taken = {*(entry.experiment for entry in entries(store)), *names_of_experiments()}
    for name in tags:
        if name in taken:
            raise StoreError(f"{name!r} is not a valid tag: it names an experiment; choose another, such as {name}-old")


def groups_by_experiment(stored: Iterable[Entry]) -> dict[str, list[str]]:
    """The groups of each experiment that `NAME~N` counts, back from the last: all but the reruns of some cells."""
    from splitbrain.experiments.results.store.reruns import without_reruns  # lazy: a run looks up no name

    return {experiment: without_reruns(groups) for experiment, groups in all_groups(stored).items()}


def all_groups(stored: Iterable[Entry]) -> dict[str, list[list[Entry]]]:
    """The runs of each group of each experiment. The group with the latest run comes first."""
    groups: dict[str, dict[str, list[Entry]]] = {}
    for entry in reversed(list(stored)):
        if entry.group:
            groups.setdefault(entry.experiment, {}).setdefault(entry.group, []).append(entry)
    return {experiment: list(by_id.values()) for experiment, by_id in groups.items()}


def steps_back(name: str) -> tuple[str, int]:
    """Split `NAME~N`. Any other name has 0 steps."""
    back = re.fullmatch(r"(.+)~(\d{1,9})", name)
    return (back[1], int(back[2])) if back else (name, 0)


def name_of_previous(store: Path, name: str) -> str | None:
    """The name of the group before an experiment's `NAME` or `NAME~N`; None if it has none, or for any other name."""
    stored, (experiment, steps) = entries(store), steps_back(name)
    if is_run_folder(Path(name)) or _has_exact_match(stored, name):
        return None
    return f"{experiment}~{steps + 1}" if steps + 1 < len(groups_by_experiment(stored).get(experiment, ())) else None


def _earlier_group(store: Path, stored: Sequence[Entry], name: str) -> list[Entry]:
    """The runs of an experiment's `NAME~N`; none for any other name. Raises StoreError if it has too few groups."""
    experiment, steps = steps_back(name)
    if experiment == name:
        return []
    groups = groups_by_experiment(stored).get(experiment)
    if not groups:
        return []
    if steps >= len(groups):
        raise StoreError(f"{store} holds {counted(len(groups), 'group')} of {experiment}; the first is {groups[0]}")
    return [entry for entry in stored if entry.group == groups[-1 - steps]]


def _has_exact_match(stored: Sequence[Entry], name: str) -> bool:
    """Whether a run or a group has exactly this name or tag."""
    return any(name in (entry.folder, _id(entry), entry.group, *entry.tags) for entry in stored)


def group_entries(store: Path, name: str) -> list[Entry]:
    """The index entries of a group's runs, or of the runs with a tag; empty if the name can only be a run's.

    Raises: StoreError if the name matches more than one group.
    """
    if is_run_folder(Path(name)):
        return []
    stored = entries(store)
    groups = groups_in_order(stored)
    start, steps = steps_back(name)
    if start == "@last-group":
        group = _from_end(groups, steps, store=store, kind="group")
        return [entry for entry in stored if entry.group == group]
    tagged = [entry for entry in stored if name in entry.tags]
    if tagged and name not in groups:
        return tagged
    matches = _groups_named(groups, name)
    if len(matches) > 1:
        raise StoreError(f"{name!r} names {len(matches)} groups: {some(reversed(matches))}")
    return [entry for entry in stored if entry.group in matches] or _earlier_group(store, stored, name)


def _groups_named(groups: Sequence[str], name: str) -> list[str]:
    """The newest group of the sweep with this id, or else the group with this id, or else those with this prefix."""
    from splitbrain.experiments.results.store.groups import sweep_of  # lazy: a plain run names no group

    newest = {sweep_of(group) or group: group for group in groups}  # a group outside sweeps stands for itself
    if name in newest:
        return [newest[name]]
    if name in groups:
        return [name]
    return [group for key, group in newest.items() if name and key.startswith(name)]


def groups_in_order(stored: Sequence[Entry]) -> list[str]:
    """The ids of the groups by their latest run, so that a group becomes the last when it is continued."""
    return list(dict.fromkeys(entry.group for entry in reversed(stored) if entry.group))[::-1]


def _named(stored: Sequence[Entry], name: str) -> list[Entry]:
    """The runs with this folder or id, or else with this tag, or else whose folder or id has this prefix."""
    exact = [entry for entry in stored if name in (entry.folder, _id(entry))]
    tagged = [entry for entry in stored if name in entry.tags]
    begun = [entry for entry in stored if name and (entry.folder.startswith(name) or _id(entry).startswith(name))]
    return exact or tagged or begun


def _last(store: Path, stored: Sequence[Entry], name: str) -> str:
    """The folder of `@last`, of `@last~N`, or of `@last-group` if that group has a single run."""
    if name.startswith("@last-group"):
        group = group_entries(store, name)
        if len(group) > 1:
            raise StoreError(f"{name} names a group of {len(group)} runs: {some(entry.folder for entry in group)}")
        if group:
            return group[0].folder
    start, steps = steps_back(name)
    if start != "@last":
        raise StoreError(f"{name!r} names no run; write @last, @last~1, @last~2, ... or @last-group")
    dated = [entry.folder for entry in stored if entry.run]  # with damaged runs, or `@last` would refer to another run
    return _from_end(dated, steps, store=store, kind="run")


def _from_end(items: Sequence[T], steps: int, *, store: Path, kind: str) -> T:
    """The item `steps` before the last one."""
    if not items:
        raise StoreError(f"there is no {kind} in {looked_in(store)}; `splitbrain run FILE` makes one")
    if steps >= len(items):
        raise StoreError(f"{store} holds {counted(len(items), kind)}; the first is {items[0]}")
    return items[-1 - steps]


def _unknown(name: str, names: Sequence[str], store: Path) -> StoreError:
    if isfile(name):
        return StoreError(f"{name!r} is a file, not a run; `splitbrain run {name}` makes one")
    if not names:
        return StoreError(f"{name!r} names no run: there is none in {looked_in(store)}")
    near = get_close_matches(name, list(dict.fromkeys(names)), n=SHOWN, cutoff=0.5)
    hint = f"; near: {', '.join(near)}" if near else "; `splitbrain list` shows what there is"
    return StoreError(f"{name!r} names no run in {store.absolute()}{hint}")


def looked_in(store: Path) -> str:
    """The absolute path of an empty store, with a hint in case the runs are elsewhere."""
    return f"{store.absolute()} (runs are stored where they were started; --store names another folder)"


def some(names: Iterable[str]) -> str:
    """Join the first few names for a message, and count the rest."""
    listed = list(names)
    more = f" and {len(listed) - SHOWN} more" if len(listed) > SHOWN else ""
    return ", ".join(listed[:SHOWN]) + more


def _id(entry: Entry) -> str:
    """A run's short id. For an unreadable run it is taken from the end of its folder's name."""
    return entry.run or entry.folder.rpartition("-")[2]
