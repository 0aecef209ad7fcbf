"""The table of users of runs that are compared with nothing."""

from collections.abc import Mapping, Sequence

from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.sides.pairing import Side
from splitbrain.experiments.compare.users.cells import Cells
from splitbrain.experiments.compare.users.sections import sections_of
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.store import StoredRun


def is_judged(run: StoredRun) -> bool:
    """Whether a run's users count: it is complete."""
    return run.state == "complete" and run.summary is not None


def users_alone(name: str, runs: Sequence[StoredRun], tables: Mapping[str, Table]) -> Comparison | None:
    """A comparison that has one side, and only its `users`. `tables` are by the id of each run; None without any."""
    if not tables:
        return None
    side = Side(letter="a", name=name, title=name, label=name, runs=(), seeds=())
    sections = tuple(sections_of(Cells({"a": runs}, tables), changes={}, matched={}))
    return Comparison(identical=False, sides=(side,), differs=(), judged=(), metrics=(), users=sections)
