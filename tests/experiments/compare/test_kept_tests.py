"""The tests of a comparison come back from the cache as they were, and only for the same question."""

import msgspec
import pytest
from msgspec.structs import replace
from support.stores.compared_runs import compared, stored

from splitbrain.cluster.store_folders import GROUPS
from splitbrain.experiments.compare.comparison import AnomalyRow, UnknownChange
from splitbrain.experiments.compare.metrics.anomalies import AnomalyKind
from splitbrain.experiments.compare.sides.pairing import ComparableSide, Matched, Side
from splitbrain.experiments.compare.users import kept_tests
from splitbrain.experiments.compare.users.measures import ANSWERED, FAILOVER, SERVED
from splitbrain.experiments.compare.users.user_changes import CellChange, Certainty, Section, Undecided, UserRow
from splitbrain.experiments.results.store.description import PLAN, SUMMARY


def section(measure):
    row = UserRow("reads", 0.5, (None, None), (None, CellChange(2, Certainty.PROBABLE, 0.1, True)))
    return Section(measure.name, measure.title, "during crash", "during=crash", 5, False, True, (row,))


def test_the_results_of_a_part_are_the_same_after_they_were_encoded():
    bare = compared("latency_p50_ms", [100], [200])
    part = replace(
        bare,
        users=(section(SERVED), section(ANSWERED)),  # they have the same metric
        failovers=(section(FAILOVER),),
        anomalies=(AnomalyRow(AnomalyKind("lost_writes", "lost writes"), bare.metrics[0]),),
        undecided={"b": Undecided(("downtime",))},
        due_to_lag=(UnknownChange("b", "worse", "p99"),),
    )
    decoded = msgspec.msgpack.decode(msgspec.msgpack.encode(kept_tests.tests_in(part)), type=kept_tests.PartTests)
    restored = kept_tests.with_tests(replace(bare, metrics=()), decoded)
    assert restored == part
    assert restored.anomalies[0].row == bare.metrics[0]


@pytest.fixture
def runs(tmp_path):
    """Two runs whose folders have only what a key of the cache needs."""
    (tmp_path / GROUPS).mkdir()  # it marks a store
    runs = [replace(run, path=tmp_path / run.origin.run) for run in (stored(), stored())]
    for run in runs:
        run.path.mkdir()
        (run.path / PLAN).write_bytes(msgspec.json.encode({"origin": run.origin}))
        (run.path / SUMMARY).write_bytes(msgspec.json.encode(run.summary))
    return runs


def is_computed(runs, options, *, title="new", point="", is_paired=True, is_swapped=False, unread=()):
    """Whether the answer to this question had to be computed."""
    computed = []

    def compute():
        computed.append(True)
        return kept_tests.Tests((kept_tests.tests_in(compared("latency_p50_ms", [1], [2])),), {}, unread)

    sides = [
        ComparableSide(Side(letter=letter, name="", label="", runs=(), seeds=(), title=title), [run])
        for letter, run in zip("ab", runs, strict=True)
    ]
    a, b = reversed(runs) if is_swapped else runs
    kept_tests.remembered_tests(sides, [{point: {"b": Matched([a], [b], is_paired, 0)}}], options, compute)
    return bool(computed)


@pytest.mark.parametrize(
    "other", [{"options": "other"}, {"title": "newer"}, {"point": "n=5"}, {"is_paired": False}, {"is_swapped": True}]
)
def test_only_the_same_question_is_answered_from_the_cache(runs, other):
    question = {"options": "usual"}
    assert is_computed(runs, **question)
    assert not is_computed(runs, **question)
    assert is_computed(runs, **question | other)


def test_a_result_with_unread_runs_is_not_kept(runs):
    assert is_computed(runs, "unread", unread=("a run is damaged",))
    assert is_computed(runs, "unread")
