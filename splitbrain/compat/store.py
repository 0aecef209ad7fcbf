"""Names of earlier releases that read a stored run."""

from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from splitbrain.actors.history import Operation
from splitbrain.actors.message import Event
from splitbrain.cluster.journal import Entry
from splitbrain.experiments.results.store.source import Ints, Source, once_per_source
from splitbrain.experiments.results.store.tables import read_events, read_history

OUTCOMES = ("ok", "fail", "info")
DRAWN_OPERATIONS = 250_000
"""Above this many operations only every n-th is drawn, and counts n times."""


class Operations(NamedTuple):
    """All operations as columns, in the order of the history; of a long history only every n-th."""

    intended_ns: Ints
    ended_ns: Ints  # when the client knew the outcome or gave up; -1: never
    outcome: Ints  # indexes into OUTCOMES
    answered: NDArray[np.bool_]
    region: Ints  # indexes into `regions`
    function: Ints  # indexes into `functions`
    regions: tuple[str, ...]
    functions: tuple[str, ...]
    one_in: int = 1


@once_per_source
def operations(source: Source) -> Operations:
    """The history in a few columns."""
    names = "SELECT list_sort(list(DISTINCT region)), list_sort(list(DISTINCT function)) FROM history"
    [(regions, functions)] = source.connection.execute(names).fetchall()
    one_in = drawn_one_in(source)
    arrays = source.columns(
        "SELECT intended_ns, coalesce(ended_ns, -1) AS ended_ns, answered, "
        f"list_position({list(OUTCOMES)}, outcome) - 1 AS outcome, "
        "list_position(?, region) - 1 AS region, list_position(?, function) - 1 AS function "
        "FROM history WHERE place % ? = 0 ORDER BY place",
        regions or [],
        functions or [],
        one_in,
    )
    return Operations(
        intended_ns=arrays["intended_ns"],
        ended_ns=arrays["ended_ns"],
        outcome=arrays["outcome"].astype(np.int64),
        answered=arrays["answered"],
        region=arrays["region"].astype(np.int64),
        function=arrays["function"].astype(np.int64),
        regions=tuple(regions or ()),
        functions=tuple(functions or ()),
        one_in=one_in,
    )


@once_per_source
def drawn_one_in(source: Source) -> int:
    """The sampling factor n: one in n operations is drawn."""
    [(count,)] = source.connection.execute("SELECT count(*) FROM history").fetchall()
    return max(1, -(-int(count) // DRAWN_OPERATIONS))


def read(folder: Path, events: tuple[type[Event], ...]) -> tuple[list[Entry], Sequence[Operation]]:
    """All entries except invokes and returns, and the history.

    Raises: UnreadableTable if a file is no Parquet file with the right columns.
    """
    return list(read_events(folder, events)), read_history(folder)
