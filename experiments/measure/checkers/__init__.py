"""Checkers decide whether a run kept a guarantee, such as linearizability. A file names them under `check:`.

Each is a pure function of a recording's history or events, and returns a `Verdict`: valid, invalid or unknown. Read
`checker.py` first, then `history/unique_ids.py` as a short example. To add one, write its file, with a `Checker` below
the function, and add a row to `table.py`.

history/       need only the operations of clients    linearizable/, sequential/  search for an order of operations
final_state/   compare last reads with the writes     transactions/               levels of isolation
internal/      need the events of nodes               messages/                   logs and queues

The table is imported at its first use, so that importing one file of this folder does not load all others.
"""

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from splitbrain.experiments.measure.checkers.table import CHECKERS

__all__ = ["CHECKERS"]


def __getattr__(name: str) -> Any:
    """Import `CHECKERS` on first access."""
    if name != "CHECKERS":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    from splitbrain.experiments.measure.checkers.table import CHECKERS

    return CHECKERS
