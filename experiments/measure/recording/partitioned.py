"""Splits the rows of a long history by key into temporary Parquet files, in one pass."""

import shutil
import tempfile
import weakref
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from splitbrain.experiments.measure.recording import parquet
from splitbrain.experiments.measure.recording.databases import small_connection

if TYPE_CHECKING:
    import duckdb

OPTIONS = "FORMAT parquet, COMPRESSION snappy, ROW_GROUP_SIZE 20480"


class Partitions:
    """Files with the rows of each batch of keys. They are deleted when the last reference to the object is gone."""

    def __init__(self, rows: str, values: Sequence[Any], batches: Sequence[Sequence[str]]) -> None:
        """Args:
            rows: a query with the columns `key` and `place`; `values` are its parameters.
            batches: the keys of each partition. Each has at least one row.

        Raises: OSError or duckdb.Error if the disk or the memory is too small; no file is left then.
        """
        import numpy as np

        self._folder = Path(tempfile.mkdtemp(prefix="splitbrain-keys-"))
        delete = weakref.finalize(self, shutil.rmtree, self._folder, ignore_errors=True)
        keys = np.array([key for batch in batches for key in batch], dtype=object)
        numbers = np.repeat(np.arange(len(batches)), [len(batch) for batch in batches])
        try:
            with small_connection() as connection:
                connection.register("batches", {"key": keys, "batch": numbers})
                numbered = f"SELECT * FROM ({rows}) JOIN (SELECT key::VARCHAR AS key, batch FROM batches) USING (key)"
                folder = parquet.quoted(str(self._folder))
                connection.execute(f"COPY ({numbered}) TO {folder} ({OPTIONS}, PARTITION_BY batch)", values)
                self.paths = [self._in_order(connection, number) for number in range(len(batches))]
        except BaseException:
            delete()
            raise

    def _in_order(self, connection: duckdb.DuckDBPyConnection, number: int) -> Path:
        """One file with the rows of a batch, ordered by `place`.

        DuckDB usually writes them so, but does not promise it.
        """
        files = sorted((self._folder / f"batch={number}").iterdir())
        steps = f"SELECT place < lag(place) OVER () AS descends FROM {parquet.files(files)}"
        if len(files) == 1 and not connection.execute(f"FROM ({steps}) WHERE descends LIMIT 1").fetchall():
            return files[0]
        path = self._folder / f"{number}.parquet"
        ordered = f"FROM {parquet.files(files)} ORDER BY place"
        connection.execute(f"COPY ({ordered}) TO {parquet.quoted(str(path))} ({OPTIONS})")
        for file in files:
            file.unlink()
        return path
