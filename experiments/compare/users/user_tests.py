"""Tests each side's table of users against the baseline's, and puts the result into a comparison."""

from collections.abc import Mapping

from msgspec.structs import replace

from splitbrain.experiments.compare.comparison import Comparison, UnknownChange
from splitbrain.experiments.compare.sides.pairing import Matched, by_letter
from splitbrain.experiments.compare.users.cells import Cells
from splitbrain.experiments.compare.users.cut_tables import cut_to_equal_faults
from splitbrain.experiments.compare.users.faults import has_unequal_times
from splitbrain.experiments.compare.users.lateness import with_shared_limits
from splitbrain.experiments.compare.users.machine_lag import unexplained_changes, unknown_changes
from splitbrain.experiments.compare.users.measures import FAILOVER
from splitbrain.experiments.compare.users.sections import sections_of
from splitbrain.experiments.compare.users.side_tests import changes_of_side
from splitbrain.experiments.compare.users.stored_tables import tables_without_lag
from splitbrain.experiments.compare.users.user_changes import Certainty, Section, Undecided
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.store import StoredRun


def with_users_tested(
    part: Comparison, matched: Mapping[str, Matched], tables: Mapping[str, Table], *, pairs: int, is_table: bool
) -> Comparison | None:
    """The part with its cells of users; None unless every side has requests.

    Args:
        tables: by the id of the run.
        pairs, is_table: see `CellTests`.
    """
    sides = by_letter(matched)
    runs: list[StoredRun] = []
    for side_runs in sides.values():
        with_requests = [run for run in side_runs if run.origin.run in tables and tables[run.origin.run].groups()]
        if not with_requests:
            return None
        runs += with_requests
    as_read = {run.origin.run: tables[run.origin.run] for run in runs}
    measured_tables = with_shared_limits(sides.values(), as_read)
    # The best tables are those that the runs could have had without the machine's lag; None if none had any.
    corrected = tables_without_lag(runs)
    best_tables = with_shared_limits(sides.values(), as_read | corrected) if corrected else None

    sections: list[Section] = []
    sure_changes: set[str] = set()
    undecided: dict[str, Undecided] = {}
    due_to_lag: list[UnknownChange] = []
    for batch in _batches(matched):
        without_lag = _cells_of(batch, best_tables) if best_tables else None
        cells = _cells_of(batch, measured_tables, without_lag)
        changes = {}
        for letter, pair in batch.items():
            tested = pair.for_performance()
            measured, undecided[letter] = changes_of_side(cells, tested, pairs=pairs, is_table=is_table)
            changes[letter] = unexplained_changes(measured, cells, tested)
            sure_changes |= {change.word for change in changes[letter].values() if change.certainty is Certainty.SURE}
            if without_lag:
                due_to_lag += unknown_changes(letter, tested, measured=measured, counted=changes[letter])
        sections += sections_of(cells, changes, matched)

    return replace(
        part,
        sure_changes=tuple(sorted(sure_changes)),
        undecided=undecided,
        due_to_lag=tuple(dict.fromkeys(due_to_lag)),
        users=tuple(section for section in sections if section.measure is not FAILOVER),
        failovers=tuple(section for section in sections if section.measure is FAILOVER),
    )


def _cells_of(batch: Mapping[str, Matched], tables: Mapping[str, Table], without_lag: Cells | None = None) -> Cells:
    """The cells of a batch of sides. Where their faults have unequal times, only the time in which they agree."""
    unequal = [pair for pair in batch.values() if has_unequal_times(pair)]
    return Cells(by_letter(batch), cut_to_equal_faults(unequal, tables) if unequal else tables, without_lag)


def _batches(matched: Mapping[str, Matched]) -> list[dict[str, Matched]]:
    """The sides in batches that measure the same time. Tested together, a short side would hide the others' faults."""
    batches: dict[object, dict[str, Matched]] = {}
    for letter, pair in matched.items():
        times_ns = frozenset((run.plan.warm_up_ns, run.plan.duration_ns) for run in pair.b)
        batches.setdefault(times_ns, {})[letter] = pair
    return list(batches.values())
