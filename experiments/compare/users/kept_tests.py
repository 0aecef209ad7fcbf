"""The tests of a comparison as the store's cache keeps them: figures and words, without a run's id or path."""

from collections.abc import Callable, Mapping, Sequence

import msgspec
from msgspec.structs import asdict, replace

from splitbrain.experiments.compare.comparison import (
    AnomalyRow,
    Comparison,
    JudgedRow,
    MetricRow,
    ShiftRow,
    UnknownChange,
)
from splitbrain.experiments.compare.metrics.anomalies import AnomalyKind
from splitbrain.experiments.compare.sides.pairing import ComparableSide, Matched
from splitbrain.experiments.compare.users.user_changes import Section, Undecided
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.derived import remembered_of_runs


class PartTests(msgspec.Struct, frozen=True, kw_only=True):
    """The fields of a `Comparison` that `tested_parts` fills."""

    judged: tuple[JudgedRow, ...]
    metrics: tuple[MetricRow, ...]
    anomalies: tuple[tuple[AnomalyKind, MetricRow], ...]
    shift: tuple[ShiftRow, ...]
    sure_changes: tuple[str, ...]
    named: tuple[str, ...]
    due_to_lag: tuple[UnknownChange, ...]
    undecided: dict[str, Undecided]
    users: tuple[Section, ...]
    failovers: tuple[Section, ...]


class Tests(msgspec.Struct, frozen=True):
    """All of a comparison that takes statistics, or the runs' requests."""

    parts: tuple[PartTests, ...]
    gaps: dict[str, tuple[str, ...]]  # as in `Comparison`
    unread: tuple[str, ...]  # notes on the runs whose requests can't be read


def tests_in(part: Comparison) -> PartTests:
    """The results of a part's tests, to be stored."""
    return PartTests(**{name: getattr(part, name) for name in PartTests.__struct_fields__})


def with_tests(part: Comparison, tests: PartTests) -> Comparison:
    """A part with stored results put back in; the reverse of `tests_in`."""
    fields = asdict(tests)
    fields["anomalies"] = tuple(map(AnomalyRow._make, tests.anomalies))
    return replace(part, **fields)


def remembered_tests(
    sides: Sequence[ComparableSide],
    pairings: Sequence[Mapping[str, Mapping[str, Matched]]],
    options: object,
    compute: Callable[[], Tests],
) -> Tests:
    """The result of `compute`, from the cache if it is there. It must depend only on the other arguments.

    These make up the key in the cache, in which a run is named by its position among all runs.

    Args:
        pairings: each has, by point and letter, the runs that are tested against each other.
    """
    runs = [run for side in sides for run in side.runs]
    positions = {run.path: position for position, run in enumerate(runs)}

    def positions_of(some_runs: Sequence[StoredRun]) -> list[int]:
        return [positions[run.path] for run in some_runs]

    pairs = []
    for index, points in enumerate(pairings):
        for point, matched in points.items():
            for letter, pair in matched.items():
                a, b, *other_fields = pair
                pairs.append((index, point, letter, positions_of(a), positions_of(b), *other_fields))
    titled = [(side.letter, side.title, positions_of(side_runs)) for side, side_runs in sides]
    inputs = ("tests", titled, pairs, options)
    return remembered_of_runs(runs, inputs, Tests, compute, is_lasting=lambda tests: not tests.unread)
