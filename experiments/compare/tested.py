"""Tests a comparison, at each of its points or else as a whole, or takes the results from the store's cache."""

from msgspec.structs import replace

from splitbrain.experiments.compare.answer.gaps import gaps_by_side
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.parts import Requests, Scope, tested_parts, untested_parts
from splitbrain.experiments.compare.sides.all_pairs import AllPairs
from splitbrain.experiments.compare.sides.pairing import by_letter
from splitbrain.experiments.compare.users.kept_tests import Tests, remembered_tests, tests_in, with_tests
from splitbrain.experiments.compare.users.stored_tables import classified_table, tables_of
from splitbrain.experiments.results.store import StoredRun


def tested_comparison(all_pairs: AllPairs, scope: Scope) -> Comparison:
    """The comparison and its points with the results of their tests. Its notes name the unreadable runs."""
    sides = [side for side, _ in all_pairs.sides]
    (whole,) = untested_parts(sides, all_pairs.whole_as_point, judges_users=scope.judges_users and not all_pairs.points)
    points = untested_parts(sides, all_pairs.points, judges_users=scope.judges_users)

    def run_tests() -> Tests:
        """Read the runs' requests, test each part, and find what could not be compared."""
        user_tables, notes_on_unreadable_runs = tables_of(_runs_with_judged_users(all_pairs, scope), classified_table)
        requests = Requests(user_tables, percentiles={})
        parts = list(tested_parts(points or [whole], all_pairs.judged_points, scope, requests))
        gaps = gaps_by_side(
            all_pairs.sides,
            all_pairs.whole,
            all_pairs.judged_points,
            parts=parts,
            tables=user_tables,
            in_cells=all_pairs.in_shared_cells,
            metrics=() if scope.judges_users else scope.shown,
        )
        if notes_on_unreadable_runs:
            gaps = {letter: (*notes_on_unreadable_runs, *gaps.get(letter, ())) for letter in all_pairs.whole}
        return Tests(tuple(map(tests_in, parts)), gaps, tuple(notes_on_unreadable_runs))

    # The gaps depend on `in_shared_cells`, since a run in a shared cell needs no partner. The cache keeps no ids of
    # runs, so its key has a flag for each run instead.
    are_in_cells = [run.origin.run in all_pairs.in_shared_cells for run in all_pairs.runs]
    pairings = [all_pairs.whole_as_point, all_pairs.points]
    tests = remembered_tests(all_pairs.sides, pairings, options=(scope, are_in_cells), compute=run_tests)
    parts = tuple(map(with_tests, points or [whole], tests.parts))
    tested = replace(whole, points=parts) if points else parts[0]
    return replace(tested, gaps=tests.gaps, notes=tests.unread)


def _runs_with_judged_users(all_pairs: AllPairs, scope: Scope) -> list[StoredRun]:
    """The runs whose requests have to be read, each once."""
    if not scope.judges_users:
        return []
    runs_by_path = {}
    for point, pairs in all_pairs.judged_points.items():
        if point in scope.identical_points:
            continue
        for runs in by_letter(pairs).values():
            runs_by_path.update({run.path: run for run in runs})
    return list(runs_by_path.values())
