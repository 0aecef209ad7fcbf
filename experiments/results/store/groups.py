"""Tells whether a group that lacks runs was interrupted, is still running, or had finished before they were removed.

The command of a table or a sweep holds the lock `.groups/ID`, and creates `.groups/ID.finished` once the group has all
its runs. A stored group may lack that mark, so it is also made before runs are removed.
"""

import fcntl
import re
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Protocol, TypeVar

from splitbrain.cluster.store_folders import GROUPS
from splitbrain.experiments.results.store.errors import StoreError, as_store_error
from splitbrain.experiments.results.store.index import LOCK, Entry, entries, locked

ID = re.compile(r"g[0-9a-f]{8}|(?P<sweep>s[0-9a-f]{8})(-[0-9]+)?")  # a repeated sweep adds -2, -3, ...
FINISHED = ".finished"


class HasGroup(Protocol):
    @property
    def group(self) -> str: ...


T = TypeVar("T", bound=HasGroup)


def sweep_of(group: str) -> str | None:
    """The id of the sweep that made a group, if one did."""
    return match["sweep"] if (match := ID.fullmatch(group)) else None


@contextmanager
def holding_group(store: Path, choose: Callable[[set[str]], T]) -> Iterator[T]:
    """Choose a new or an interrupted group, and keep other commands out of it. Raises StoreError.

    Args:
        choose: gets the groups that other commands hold. Only one command chooses at a time.
    """
    folder = store.absolute() / GROUPS
    with ExitStack() as stack:
        with as_store_error(f"{store} can't be written to"):
            folder.mkdir(parents=True, exist_ok=True)
            with _lock(folder / LOCK):
                chosen = choose({path.name for path in folder.iterdir() if ID.fullmatch(path.name) and locked(path)})
                stack.enter_context(_lock(folder / chosen.group))
                (folder / f"{chosen.group}{FINISHED}").unlink(missing_ok=True)  # a removed sweep's id is used again
        stack.callback(mark_finished, folder.parent, {chosen.group})
        yield chosen


@contextmanager
def _lock(path: Path) -> Iterator[None]:
    with path.open("ab") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        try:
            yield
        finally:
            fcntl.flock(file, fcntl.LOCK_UN)  # a forked worker may still have the file open


def has_finished(store: Path, members: Sequence[Entry]) -> bool:
    """Whether the group with these runs has or once had all that it planned."""
    return _has_all(members) or (store / GROUPS / f"{members[0].group}{FINISHED}").exists()


def mark_finished(store: Path, groups: Collection[str]) -> None:
    """Mark those of the groups that have all their runs. Errors are ignored, so that `rm` works on a full disk."""
    by_group = defaultdict(list)
    with suppress(OSError, StoreError):
        for entry in entries(store):
            if entry.group in groups and ID.fullmatch(entry.group):
                by_group[entry.group].append(entry)
        for group, members in by_group.items():
            if len(members) > 1 and _has_all(members):
                (store / GROUPS).mkdir(exist_ok=True)
                (store / GROUPS / f"{group}{FINISHED}").touch()


def _has_all(members: Sequence[Entry]) -> bool:
    """False if no size was recorded."""
    planned = max(entry.group_size for entry in members)
    return 0 < planned <= sum(entry.state == "complete" for entry in members)
