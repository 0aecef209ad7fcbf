"""Selects the Parquet files that a query over a store reads, leaving out the damaged ones."""

from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import TypeAlias

import duckdb
import msgspec

from splitbrain.experiments.measure.recording import parquet
from splitbrain.experiments.measure.recording.databases import connection_for
from splitbrain.experiments.results.store.errors import DamagedRun, StoreError
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.naming import some
from splitbrain.experiments.results.store.verified import table

Warn: TypeAlias = Callable[[str], object]  # called with what a result leaves out, and why


class RecordFiles:
    """The Parquet files of some runs. A file that turns out to be broken is left out from then on."""

    def __init__(self, store: Path, runs: Sequence[Entry], warn: Warn) -> None:
        self._store = store
        self._runs = runs
        self._warn = warn
        self._read: dict[str, dict[str, str]] = {}  # file -> path -> run
        self.lacking: dict[str, list[str]] = {}  # file -> the runs that have not written it yet

    def paths(self, file: str) -> dict[str, str]:
        """Map the verified path of this file in each run that has it to the run's id."""
        if file not in self._read:
            self._read[file] = {}
            for entry in self._runs:
                try:
                    if path := table(self._store / entry.folder, file, entry.state):
                        self._read[file][str(path)] = entry.run
                    else:
                        self.lacking.setdefault(file, []).append(f"{entry.run} is {entry.state}")
                except StoreError as error:
                    self._warn(str(error))
        return self._read[file]

    def leave_out_broken(self) -> bool:
        """Read in full each file requested so far, and drop the unreadable ones. Returns whether any were dropped."""
        before = sum(map(len, self._read.values()))
        for paths in self._read.values():
            for path in list(paths):
                if reason := why_unreadable(path):
                    del paths[path]
                    self._warn(str(DamagedRun(Path(path), reason)))
        return sum(map(len, self._read.values())) < before


def why_unreadable(path: str) -> str:
    """What is wrong with a Parquet file; empty if all of its values can be read."""
    try:
        with connection_for(Path(path)) as connection:
            query = f"SELECT count(hash(COLUMNS(*))) FROM {parquet.FILE}"
            connection.execute(query, [parquet.exactly(path)]).fetchall()
    except duckdb.Error as error:
        return str(error).splitlines()[0]
    return ""


def with_unique_ids(runs: Iterable[Entry], warn: Warn) -> list[Entry]:
    """The runs with unique ids: a folder that was copied within its store gets its name as the id."""
    first: dict[str, Entry] = {}
    for entry in sorted(
        runs, key=lambda entry: (not entry.folder.endswith(entry.run), len(entry.folder), entry.folder)
    ):
        first.setdefault(entry.run, entry)
    copies = [entry.folder for entry in runs if first[entry.run] is not entry]
    if copies:
        warn(f"copies of runs are runs of their own here, called by their folders: {some(copies)}")
    return [entry if first[entry.run] is entry else msgspec.structs.replace(entry, run=entry.folder) for entry in runs]
