"""Collects operations one at a time: in memory while there are few, and in a temporary file beyond that."""

import tempfile
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

from splitbrain.actors.errors import is_answered
from splitbrain.actors.history import Invoke, Joiner, Operation, Return
from splitbrain.actors.message import NodeId
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import long_history, parquet
from splitbrain.experiments.measure.recording.databases import short_connection, small_connection
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.stored_values import JSON_COLUMNS, OPERATION, all_to_json

PART = 20_480  # rows per temporary file
WAITING = 20_000  # most operations that may wait for an earlier one to end
NO_TIME = -1

COLUMNS = f"""process, node::INTEGER AS node, region, workload, function, key, value, intended_ns, invoke_ns,
    nullif(return_ns, {NO_TIME}) AS return_ns, outcome, answered, result, error::VARCHAR AS error,
    nullif(ended_ns, {NO_TIME}) AS ended_ns, nullif(server, {NO_TIME})::INTEGER AS server, place"""


class TemporaryHistory(LongHistory):
    """A history in a temporary file, which is deleted when the last view of it is gone."""

    def __init__(self, folder: tempfile.TemporaryDirectory[str], path: Path, count: int) -> None:
        super().__init__(path, count)
        self._folder = folder


class OperationCollector:
    """Pairs invokes and returns into operations, and keeps at most `long_history.HELD` of them in memory."""

    def __init__(self, topology: Topology) -> None:
        self._topology = topology
        self._joiner = Joiner(WAITING)
        self._held: list[tuple[int, Operation]] = []  # each with its index in the history
        self._folder: tempfile.TemporaryDirectory[str] | None = None
        self._parts: list[Path] = []
        self._files = self._count = 0

    def __len__(self) -> int:
        return self._count

    def take(self, time_ns: int, node: NodeId, item: Invoke | Return) -> None:
        """Add the next event, in order of time."""
        self._add(self._joiner.take(time_ns, node, item))

    def told(self, others: Sequence[Operation] = ()) -> Sequence[Operation]:
        """All collected operations and `others`, in order of invocation. `take` must not be called after this."""
        self._add(self._joiner.rest())
        if not self._count:
            return others
        if self._folder is None and len(others) + self._count <= long_history.HELD:
            self._held.sort(key=lambda pair: pair[0])
            return sorted(
                (*others, *(operation for _, operation in self._held)), key=lambda operation: operation.invoke_ns
            )
        return self._joined(others)

    def _add(self, operations: list[tuple[int, Operation]]) -> None:
        self._held += operations
        self._count += len(operations)
        if len(self._held) > (PART if self._parts else long_history.HELD):
            self._parts += self._write_parts(self._held)
            self._held = []

    def _joined(self, others: Sequence[Operation]) -> LongHistory:
        """Merge the collected operations and `others` into one file. On equal invoke times `others` come first."""
        folder = Path(self._open_folder().name)
        collected_files = [*self._parts, *self._write_parts(self._held)]
        if isinstance(others, LongHistory):
            other_files = [folder / "others.parquet"]
            others.write(other_files[0])
        else:
            other_files = self._write_parts(list(enumerate(others)))
        sources = " UNION ALL BY NAME ".join(
            f"SELECT *, {number} AS source FROM {parquet.files(files)}"
            for number, files in enumerate((other_files, collected_files))
            if files
        )
        path = folder / "history.parquet"
        with small_connection() as connection:
            rows = f"SELECT * EXCLUDE (source, place) FROM ({sources}) ORDER BY invoke_ns, source, place"
            connection.execute(f"COPY ({rows}) TO {parquet.quoted(str(path))} (FORMAT parquet, ROW_GROUP_SIZE {PART})")
        for part in (*collected_files, *other_files):
            part.unlink()
        return TemporaryHistory(self._open_folder(), path, len(others) + self._count)

    def _open_folder(self) -> tempfile.TemporaryDirectory[str]:
        self._folder = self._folder or tempfile.TemporaryDirectory(prefix="splitbrain-calls-")
        return self._folder

    def _write_parts(self, indexed: Sequence[tuple[int, Operation]]) -> list[Path]:
        """Write these operations to files of up to PART rows, and return the paths."""
        folder, files = Path(self._open_folder().name), []
        with short_connection() as connection:
            for begin in range(0, len(indexed), PART):
                files.append(folder / f"{self._files:05}.parquet")
                self._files += 1
                connection.register("given", _columns(self._topology, indexed[begin : begin + PART]))
                connection.sql(f"SELECT {COLUMNS} FROM given").write_parquet(str(files[-1]))
        return files


def _columns(topology: Topology, indexed: Sequence[tuple[int, Operation]]) -> dict[str, Any]:
    """The columns of a history file for these operations, plus `place`, their index."""
    import numpy as np

    def texts(values: Iterable[str | None]) -> Any:
        column = np.empty(len(indexed), dtype=object)
        column[:] = list(values)
        return column

    operations = [operation for _, operation in indexed]
    columns: dict[str, Any] = {
        "place": np.array([index for index, _ in indexed], dtype=np.int64),
        "region": texts(topology.regions[operation.node] for operation in operations),
        "answered": np.array([is_answered(operation) for operation in operations], dtype=np.bool_),
    }
    for name in OPERATION:
        values = [getattr(operation, name) for operation in operations]
        if name in JSON_COLUMNS:
            columns[name] = texts(all_to_json(values))
        elif name.endswith("_ns") or name == "server":
            columns[name] = np.array([NO_TIME if value is None else value for value in values], dtype=np.int64)
        else:
            columns[name] = np.array(values, dtype=np.int64) if name in ("process", "node") else texts(values)
    return columns
