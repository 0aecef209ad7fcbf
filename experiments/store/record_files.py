"""The Parquet files that a query over a store reads, without those that can't be read."""

from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import TypeAlias

import duckdb
import msgspec

from splitbrain.experiments.recording import parquet
from splitbrain.experiments.recording.databases import connection_for
from splitbrain.experiments.store.errors import DamagedRun, StoreError
from splitbrain.experiments.store.index import Entry
from splitbrain.experiments.store.naming import some
from splitbrain.experiments.store.verified import table

Warn: TypeAlias = Callable[[str], object]  # called with what an answer leaves out, and why


class RecordFiles:
    """The files of some runs. Those that turn out to be broken are left out from then on."""

    def __init__(self, store: Path, runs: Sequence[Entry], warn: Warn) -> None:
        self._store = store
        self._runs = runs
        self._warn = warn
        self._read: dict[str, dict[str, str]] = {}  # file -> path -> run
        self.lacking: dict[str, list[str]] = {}  # file -> the runs that have none, and need not in their state

    def paths(self, file: str) -> dict[str, str]:
        """The path of this file, verified, of each run that has one, with the run's id."""
        if file not in self._read:
            self._read[file] = {}
            for one in self._runs:
                try:
                    if path := table(self._store / one.folder, file, one.state):
                        self._read[file][str(path)] = one.run
                    else:
                        self.lacking.setdefault(file, []).append(f"{one.run} is {one.state}")
                except StoreError as error:
                    self._warn(str(error))
        return self._read[file]

    def leave_out_broken(self) -> bool:
        """Read all files that were asked for so far, and drop those that can't be. Returns whether there were any."""
        before = sum(map(len, self._read.values()))
        for paths in self._read.values():
            for path in list(paths):
                if reason := why_unreadable(path):
                    del paths[path]
                    self._warn(str(DamagedRun(Path(path), reason)))
        return sum(map(len, self._read.values())) < before


def why_unreadable(path: str) -> str:
    """What is wrong with a Parquet file; nothing if all of its values can be read."""
    try:
        with connection_for(Path(path)) as connection:
            query = f"SELECT count(hash(COLUMNS(*))) FROM {parquet.FILE}"
            connection.execute(query, [parquet.exactly(path)]).fetchall()
    except duckdb.Error as error:
        return str(error).splitlines()[0]
    return ""


def told_apart(runs: Iterable[Entry], warn: Warn) -> list[Entry]:
    """The runs with unique ids: a folder that was copied within its store gets its name as the id."""
    first: dict[str, Entry] = {}
    for one in sorted(runs, key=lambda one: (not one.folder.endswith(one.run), len(one.folder), one.folder)):
        first.setdefault(one.run, one)
    copies = [one.folder for one in runs if first[one.run] is not one]
    if copies:
        warn(f"copies of runs are runs of their own here, called by their folders: {some(copies)}")
    return [one if first[one.run] is one else msgspec.structs.replace(one, run=one.folder) for one in runs]
