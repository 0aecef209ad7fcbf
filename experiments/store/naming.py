"""How a RUN and a GROUP are named: a folder, an id, a unique prefix, a tag, `@last`, `@last~1`, `@last-group`."""

import re
from collections.abc import Callable, Iterable, Sequence
from difflib import get_close_matches
from os.path import isfile
from pathlib import Path
from typing import TypeVar

from splitbrain.experiments.store.description import PLAN, is_run_folder
from splitbrain.experiments.store.errors import StoreError
from splitbrain.experiments.store.folder import StoredRun, open_run
from splitbrain.experiments.store.index import LOCK, Entry, entries, entry_of, locked

SHOWN = 5  # names in an error
T = TypeVar("T")


def find_run(store: Path, name: str) -> StoredRun:
    """The run that a name stands for.

    Raises: StoreError if there is none or more than one, with similar names.
    """
    return open_run(_folder(store, name))


def _folder(store: Path, name: str) -> Path:
    given = Path(name)
    given = given.parent if given.name == PLAN else given
    if is_run_folder(given):
        return given
    known = entries(store)
    if name.startswith("@"):
        return store / _last(store, known, name).folder
    found = _named(known, name)
    if len(found) == 1:
        return store / found[0].folder
    if found:
        raise StoreError(f"{name!r} names {len(found)} runs: {some(entry.folder for entry in reversed(found))}")
    raise _unknown(name, [spelling for entry in known for spelling in (entry.folder, _id(entry), *entry.tags)], store)


def find_group(store: Path, name: str) -> list[StoredRun]:
    """The runs of a group or with a tag, in the order in which they ran. A run's name stands for that run alone.

    Raises: StoreError if the name stands for none of these, or for more than one.
    """
    return [_open(store, entry) for entry in group_entries(store, name)] or [find_run(store, name)]


def find_entries(store: Path, name: str) -> dict[Path, Entry]:
    """The folders that `find_group` opens, with their rows. They may be damaged. Raises StoreError as that does."""
    if group := group_entries(store, name):
        return {store.absolute() / entry.folder: entry for entry in group}
    folder = _folder(store, name).absolute()
    entry = entry_of(str(folder))
    if entry.problem and not entry.run and not (folder / LOCK).exists():
        raise StoreError(entry.problem)  # nothing shows that it is a run: other programs write a plan.json too
    if entry.state == "cut off" and locked(folder / LOCK):
        entry.state = "running"
    return {folder: entry}


def find_runs(store: Path, name: str) -> list[StoredRun]:
    """The runs that a name stands for in read-only commands, where an experiment's name means its last group.

    Raises: StoreError if the name stands for nothing, or for more than one run or group.
    """
    if is_run_folder(Path(name)):
        return find_group(store, name)
    known = entries(store)
    groups = [entry.group for entry in known if entry.experiment == name and entry.group]
    if not groups or _is_called(known, name):
        return find_group(store, name)
    return [_open(store, entry) for entry in known if entry.group == groups[-1]]


def _is_called(known: Sequence[Entry], name: str) -> bool:
    """Whether a run or a group has exactly this name or tag."""
    return any(name in (entry.folder, _id(entry), entry.group, *entry.tags) for entry in known)


def group_entries(store: Path, name: str) -> list[Entry]:
    """The rows of a group's runs, or of those with a tag; none if the name must be a run's.

    Raises: StoreError if the name stands for more than one group.
    """
    if is_run_folder(Path(name)):
        return []
    known = entries(store)
    groups = list(dict.fromkeys(entry.group for entry in known if entry.group))
    back = re.fullmatch(r"@last-group(?:~(\d{1,9}))?", name)
    if back:
        name = _back(groups, int(back[1] or 0), store=store, kind="group", describe=str)
    tagged = [entry for entry in known if name in entry.tags]
    if tagged and name not in groups:
        return tagged
    found = [name] if name in groups else [group for group in groups if name and group.startswith(name)]
    if len(found) > 1:
        raise StoreError(f"{name!r} names {len(found)} groups: {some(reversed(found))}")
    return [entry for entry in known if [entry.group] == found]


def _named(known: Sequence[Entry], name: str) -> list[Entry]:
    """The runs with this folder or id, or else with this tag, or else whose folder or id has this prefix."""
    exact = [entry for entry in known if name in (entry.folder, _id(entry))]
    tagged = [entry for entry in known if name in entry.tags]
    return exact or tagged or [entry for entry in known if name and _begins(entry, name)]


def _begins(entry: Entry, name: str) -> bool:
    return entry.folder.startswith(name) or _id(entry).startswith(name)


def _open(store: Path, entry: Entry) -> StoredRun:
    return open_run(store / entry.folder)


def _last(store: Path, known: Sequence[Entry], name: str) -> Entry:
    """`@last`, `@last~N`, and `@last-group` where that is a single run."""
    if name.startswith("@last-group"):
        group = group_entries(store, name)
        if len(group) > 1:
            raise StoreError(f"{name} names a group of {len(group)} runs: {some(entry.folder for entry in group)}")
        if group:
            return group[0]
    back = re.fullmatch(r"@last(?:~(\d{1,9}))?", name)
    if back is None:
        raise StoreError(f"{name!r} names no run; write @last, @last~1, @last~2, ... or @last-group")
    dated = [entry for entry in known if entry.run]  # damaged runs too: else the name would stand for another run
    return _back(dated, int(back[1] or 0), store=store, kind="run", describe=lambda entry: entry.folder)


def _back(known: Sequence[T], steps: int, *, store: Path, kind: str, describe: Callable[[T], str]) -> T:
    """The item `steps` before the last one."""
    if not known:
        raise StoreError(f"there is no {kind} in {looked_in(store)}; `splitbrain run FILE` makes one")
    if steps >= len(known):
        raise StoreError(f"{store} holds {len(known)} {kind}(s); the first of them is {describe(known[0])}")
    return known[-1 - steps]


def _unknown(name: str, known: Sequence[str], store: Path) -> StoreError:
    if isfile(name):
        return StoreError(f"{name!r} is a file and no run; `splitbrain run {name}` makes one")
    if not known:
        return StoreError(f"{name!r} names no run: there is none in {looked_in(store)}")
    near = get_close_matches(name, list(dict.fromkeys(known)), n=SHOWN, cutoff=0.5)
    hint = f"; near: {', '.join(near)}" if near else "; `splitbrain list` shows what there is"
    return StoreError(f"{name!r} names no run in {store.absolute()}{hint}")


def looked_in(store: Path) -> str:
    """The absolute path of an empty store, with a hint in case the runs are elsewhere."""
    return f"{store.absolute()} (runs lie where they were started; --store names another folder)"


def some(names: Iterable[str]) -> str:
    """The first few names, and how many more there are."""
    listed = list(names)
    more = f" and {len(listed) - SHOWN} more" if len(listed) > SHOWN else ""
    return ", ".join(listed[:SHOWN]) + more


def _id(entry: Entry) -> str:
    """A run's short id. For an unreadable run it is taken from the end of its folder's name."""
    return entry.run or entry.folder.rpartition("-")[2]
