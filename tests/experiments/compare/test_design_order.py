"""The law of `--sort`: it is SQL's ORDER BY, it only moves rows, and fewer answers never win in latency."""

import sqlite3

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from support.stores.compared_runs import PLAN, stored
from support.stores.made_harms import EVERYONE, grave

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.designs.table import design_table
from splitbrain.experiments.compare.sides.pairing import NewestRuns
from splitbrain.experiments.pipeline.designs import design_screen
from splitbrain.experiments.results.store.harms import VERSION, Impact
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.sort_keys import SortKey, sort_keys
from splitbrain.experiments.views.designs.order import failures_by_row, sorted_table

P99, WRITES = "latency_p99_ms", "latency_p99_ms[region=eu,op=write]"


def design(fsync_ms, metrics, *, harms=(), **more):
    cluster = replace(PLAN.cluster, fsync_ns=fsync_ms * 1_000_000)
    impact = Impact(users=EVERYONE, harms=harms, version=VERSION)
    return Runs(str(fsync_ms), [stored(metrics={"availability": 1, **metrics}, cluster=cluster, impact=impact, **more)])


def table_of(*designs, metrics=()):
    return design_table(compare_sides(designs, metrics=metrics, with_shift=False))


def order(table, *options):
    """The fsync of each row in ms."""
    return [row.runs[0].plan.cluster.fsync_ns // 1_000_000 for row in sorted_table(table, options).rows]


def test_keys_are_repeated_or_joined_by_commas_outside_labels_and_titles():
    keys = sort_keys([f"a, -{WRITES},b", "-eu, us reads"], titles={"eu, us reads"})
    assert keys == [SortKey("a"), SortKey(WRITES, True), SortKey("b"), SortKey("eu, us reads", True)]


@pytest.mark.parametrize("option", ["", "-", "p99,"])
def test_an_empty_key_is_refused(option):
    with pytest.raises(BadRequest, match="a key is empty"):
        sort_keys([option])


NUMBERS = st.none() | st.sampled_from([2, 10, 30])


@pytest.mark.costly
@settings(max_examples=25)
@given(
    rows=st.lists(st.tuples(NUMBERS, NUMBERS), min_size=2, max_size=5),
    names=st.permutations([P99, "elections"]),
    signs=st.tuples(st.sampled_from(["", "-"]), st.sampled_from(["", "-"])),
)
def test_the_order_is_that_of_sql_and_only_the_order_changes(rows, names, signs):
    rows = [(fsync_ms, *row) for fsync_ms, row in enumerate([(10, 10), *rows], start=8)]
    designs = []
    for fsync_ms, p99, elections in rows:
        metrics = {P99: p99, "elections": elections}
        designs.append(design(fsync_ms, {name: value for name, value in metrics.items() if value is not None}))
    table = table_of(*designs, metrics=names)
    options = [sign + name for sign, name in zip(signs, names, strict=True)]

    database = sqlite3.connect(":memory:")
    database.execute(f"CREATE TABLE designs (fsync, {P99}, elections)")
    database.executemany("INSERT INTO designs VALUES (?, ?, ?)", rows)
    terms = ", ".join(f"{option} NULLS LAST" for option in options)
    expected = [fsync for (fsync,) in database.execute(f"SELECT fsync FROM designs ORDER BY {terms}, fsync")]
    database.close()

    assert order(table, *options) == expected
    assert order(sorted_table(table, ["-name"]), ",".join(options)) == expected
    assert sorted_table(sorted_table(table, options), ["name"]).to_json()["rows"] == table.to_json()["rows"]


def test_a_design_that_answers_clearly_fewer_ranks_below_the_other_in_both_directions():
    shares_and_p99s = [(0.7, 5), (0.9, 20), (1, 900), (0.995, 300), (0.9, 10)]
    designs = [design(at, {"availability": share, P99: p99}) for at, (share, p99) in enumerate(shares_and_p99s, 1)]
    table = table_of(*designs, design(6, {}))
    assert order(table, "p99") == [4, 3, 5, 2, 1, 6]
    assert order(table, "-p99") == [3, 4, 2, 5, 1, 6]
    assert order(table, "available") == [1, 2, 5, 4, 3, 6]
    assert sorted_table(table, ["p99"]).order_note.endswith("ranks lower in latency: 5, 2 and 1")


@pytest.mark.parametrize(("share", "shown"), [(0.7, [P99, "availability"]), (0.99, [P99])])
def test_the_availability_gets_a_column_if_it_explains_the_order(share, shown):
    table = table_of(design(1, {"availability": share, P99: 5}), design(2, {P99: 20}), metrics=[P99])
    assert [column.name for column in sorted_table(table, ["p99"]).columns] == shown


def test_designs_that_answer_nearly_as_many_rank_by_their_latency():
    shares_and_p99s = [(0.985, 3400), (0.97, 140), (0.94, 500), (0.93, 100)]
    designs = [design(at, {"availability": share, P99: p99}) for at, (share, p99) in enumerate(shares_and_p99s, 1)]
    assert order(table_of(*designs), "p99") == [2, 3, 1, 4]


def test_settings_sort_by_size_and_a_metric_with_labels_gets_a_column():
    table = table_of(design(10, {WRITES: 2}), design(2, {WRITES: 3}), design(30, {WRITES: 1}))
    assert order(table, "-fsync") == order(table, "-cluster.fsync") == [30, 10, 2]
    assert order(table, "system.raft.pre_vote", "when") == [10, 2, 30]
    rows = sorted_table(table, ["latency_p99_ms[op=write,region=eu]"]).to_json()["rows"]
    assert [row["values"][WRITES] for row in rows] == [1, 2, 3]


def test_an_unknown_key_gets_near_names():
    with pytest.raises(BadRequest, match=r"--sort availabilty: .* did you mean availability\?"):
        order(table_of(design(1, {}), design(2, {})), "availabilty")


def test_failures_stay_beside_the_names_whatever_the_metrics():
    passing = {"verdicts": {"linearizable": True}, "expect": {"elections < 2": True}}
    table = table_of(
        design(1, {P99: 4}, **passing),
        design(2, {P99: 3}, **passing | {"verdicts": {"linearizable": False}}),
        design(3, {P99: 2}, **passing | {"expect": {"elections < 2": False}}),
        design(4, {P99: 1}, **passing, harms=(grave("lost", count=7),)),
        metrics=[P99],
    )
    assert order(table, "checks,expectations,p99") == [4, 1, 3, 2]
    by_p99 = sorted_table(table, ["p99"])
    assert [len(titles) for titles in failures_by_row(by_p99)] == [1, 1, 1, 0]
    lines = [line.plain.split() for line in design_screen(by_p99).table_lines(80)]
    assert [line[:4] for line in lines if line[0] == "4"] == [["4", "passes", "passes", "7"]]


def test_the_column_that_a_table_is_sorted_by_comes_before_the_other_values():
    designs = [design(at, {"availability": 1 - at / 100, P99: 10 * at}) for at in (1, 2, 3)]
    table = table_of(*designs, metrics=["availability", P99])
    heads = next(line.plain for line in design_screen(sorted_table(table, ["p99"])).table_lines(80) if "p99" in line)
    assert heads.index("p99") < heads.index("availability")


def test_a_design_that_lost_runs_to_a_filter_says_so_beside_its_name_and_in_the_json():
    name, runs = design(1, {P99: 2})
    flattered = Runs(name, NewestRuns(runs, [], filtered_out=4))
    table = sorted_table(table_of(design(2, {P99: 10}), design(3, {P99: 30}), flattered), [P99])
    first = next(line.plain for line in design_screen(table).table_lines(40) if " of " in line.plain)
    assert first.split()[1:4] == ["1", "of", "5"]
    assert any(note.startswith(f"the filters left out some runs of {table.rows[0].title};") for note in table.notes)


def test_the_summary_of_results_passes_for_a_design_that_passes_all_of_its_own():
    table = table_of(
        design(1, {}, verdicts={"linearizable": False}, expect={"elections < 2": False}, ok=False),
        design(2, {}, verdicts={"set": False}, expect={"elections < 3": False}, ok=False),
        design(3, {}, verdicts={"set": True}, expect={"elections < 3": True}),
        design(4, {}, verdicts={"linearizable": True}, expect={"elections < 9": True}),
        design(5, {}),
    )
    groups = {group.name: group for group in design_screen(table).table.groups}
    for name in ("checks", "expectations"):
        (summary,) = groups[name].narrower.columns
        assert [entry.text for entry in summary.entries] == ["fails", "fails", "passes", "passes", "-"]


@pytest.mark.parametrize("metrics", [["writes_lost"], [P99], []])
def test_a_loss_has_one_column_and_keeps_its_mark(metrics):
    lossy = design(2, {P99: 1, "writes_lost": 7}, harms=(grave("lost", count=7),))
    table = sorted_table(table_of(design(1, {P99: 1, "writes_lost": 0}), lossy, metrics=metrics), ["writes_lost"])
    assert [column.name for column in table.columns if "lost" in column.name] == ["writes_lost"]
    assert [bool(titles) for titles in failures_by_row(table)] == [False, True]
