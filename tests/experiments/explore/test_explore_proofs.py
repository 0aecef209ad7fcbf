"""A proof covers all times and all state. Where it could not, the search says why."""

import operator

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support import explored_traps as traps
from support.explored import file_of

from splitbrain.experiments.tools.search.explore.exploring import explore
from splitbrain.experiments.tools.search.explore.search import Limits
from splitbrain.experiments.tools.search.explore.symbolic_time import branches, time_of
from splitbrain.experiments.tools.search.explore.target import Bounds, read_target
from splitbrain.experiments.tools.search.explore.zone import ZERO, Zone

pytestmark = pytest.mark.costly


def explored(folder, kind, **bounds):
    target = read_target(file_of(folder, kind, servers=3), Bounds(requests=0, **bounds), sets={})
    return explore(target, Limits(), folder)


@pytest.mark.parametrize("kind", [traps.TrustsShortTimer, traps.LeaseFromArrival])
def test_time_passes_while_a_message_is_late(tmp_path, kind):
    assert sum("wait" in step for step in explored(tmp_path, kind).found.order) == 1


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    "kind", [traps.PostponesLongTimer, traps.Lease, traps.Votes, traps.VotesWhenStored, traps.FillsCaches]
)
def test_right_code_gets_a_proof(tmp_path, kind):
    assert explored(tmp_path, kind, crashes=int(kind is not traps.Lease)).holds


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("kind", [traps.FreeUntilStored, traps.TrustsFastDisk, traps.LoadsVote])
def test_steps_happen_while_a_save_waits_for_the_disk(tmp_path, kind):
    assert {"stall": "n1"} in explored(tmp_path, kind).found.order
    assert explored(tmp_path, kind, stalls=0).holds


def test_a_crash_may_keep_a_save_and_lose_the_message_to_itself(tmp_path):
    assert explored(tmp_path, traps.SavesInTwoParts).holds
    assert not explored(tmp_path, traps.SavesInTwoParts, crashes=1).holds


def test_history_variables_outlive_a_crash(tmp_path):
    assert explored(tmp_path, traps.VotesAgain).holds
    assert {"crash": "n1"} in explored(tmp_path, traps.VotesAgain, crashes=1).found.order


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    "kind",
    [
        traps.InLambda,
        traps.InUnpickledField,
        traps.InSetOrder,
        traps.InHistory,
        traps.InClass,
        traps.InInvariant,
        traps.InCachedProperty,
        traps.InPeer,
    ],
)
def test_states_that_differ_in_one_place_are_not_merged(tmp_path, kind):
    assert explored(tmp_path, kind).found.order[0]["from"] == "n3"


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize(
    ("kind", "words"),
    [
        (traps.VotesInClass, "VotesInClass.winners (explored_traps.py"),
        (traps.KeepsValueOfPeer, "an invariant changes KeepsValueOfPeer"),
        (traps.NotesAfterSave, "an invariant changes NotesAfterSave"),
        (traps.KeepsTime, "an invariant changes KeepsTime"),
        (traps.ChangesWhatGrows, "an invariant changes ChangesWhatGrows"),
        (traps.DrawsGlobally, "global `random`"),
        (traps.ReadsWallClock, "wall clock"),
        (traps.RoundsTime, "does more with a time"),
        (traps.WritesTime, "makes a string from a time"),
        (traps.CountsUpToTime, "outcomes in one step"),
        (traps.StoresAtStart, "a save of `start`"),
        (traps.RacesOwnTimer, "a timer without a delay"),
    ],
)
def test_it_says_why_it_cannot_tell(tmp_path, kind, words):
    outcome = explored(tmp_path, kind)
    assert outcome.holds is None
    assert words in outcome.doubts[0]


@given(
    st.lists(st.integers(0, 3), min_size=3, max_size=3),
    st.lists(
        st.tuples(
            st.sampled_from([operator.lt, operator.le, operator.eq, operator.ne, operator.ge, operator.gt]),
            st.integers(0, 2),
            st.integers(0, 2),
            st.sampled_from([-2, -1, -0.5, 0, 1, 1.5, 2.0, float("inf")]),
        ),
        max_size=4,
    ),
)
def test_any_times_fit_exactly_one_branch_which_compares_as_numbers_do(times_ns, comparisons):
    def results(times):
        return [compare(times[left] - times[right], limit) for compare, left, right, limit in comparisons]

    values = {(0, index): time_ns for index, time_ns in enumerate(times_ns)}
    unknown, fitting = list(map(time_of, values)), []
    values[ZERO] = 0
    for branch in branches(Zone({})):
        result = branch.run(lambda: results(unknown))
        if all(values[left] - values[right] <= most_ns for left, right, most_ns in branch.guards):
            fitting.append(result)
    assert fitting == [results(times_ns)]
