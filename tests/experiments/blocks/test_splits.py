"""By which users a measure is split, and that all blocks of a table have the same columns and rows."""

from itertools import product

import pytest
from support.stores.made_periods import Fault, cut, failed, made, shown_of, taking

from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.views.blocks.arranged import arranged_blocks
from splitbrain.experiments.views.blocks.block import FOR_SOME_NOTE, Block
from splitbrain.experiments.views.blocks.builder import blocks_of_rows
from splitbrain.experiments.views.blocks.splits import splits_of
from splitbrain.experiments.views.designs.screen import DesignScreen

EVERYONE = [UserGroup(*fields) for fields in product(("eu", "us"), ("cart", "shop"), ("read", "write"))]


def splits(everyone, **rows_by_field):
    """The splits of some users, if they differ by each field of their groups in so many rows."""

    def count_differences(parts):
        def is_told_apart_by(field):
            return len({frozenset(getattr(group, field) for group in part) for part in parts}) > 1

        return sum(rows for field, rows in rows_by_field.items() if is_told_apart_by(field))

    return splits_of(everyone, count_differences)


@pytest.mark.parametrize(
    ("differences", "heads"),
    [
        ({}, [[""]]),
        ({"region": 1}, [["eu", "us"], [""]]),
        ({"function": 1}, [["reads", "writes"], [""]]),
        ({"workload": 1}, [["cart", "shop"], [""]]),
        (
            {"region": 2, "workload": 1, "function": 3},
            [["reads eu", "reads us", "writes eu", "writes us"], ["reads", "writes"], [""]],
        ),
    ],
)
def test_a_measure_is_split_in_at_most_the_two_ways_in_which_most_rows_differ(differences, heads):
    found = splits(EVERYONE, **differences)
    assert [list(split) for split in found] == heads
    for split in found:
        assert sorted(group for users in split.values() for group in users) == EVERYONE


def test_functions_of_one_kind_share_a_column_and_any_other_keeps_its_name():
    everyone = [UserGroup("eu", "shop", function) for function in ("read", "write", "cas", "transfer")]
    finest, _ = splits(everyone, function=1)
    functions = {head: {group.function for group in users} for head, users in finest.items()}
    assert functions == {"reads": {"read"}, "transfers": {"transfer"}, "writes": {"write", "cas"}}


def test_deliveries_have_a_column_of_their_own_in_every_split():
    found = splits([*EVERYONE, UserGroup("eu", "shop", DELIVERY)], region=1)
    assert [list(split) for split in found] == [["eu", "us", "deliveries"], ["requests", "deliveries"]]


def blocks(*designs):
    table = shown_of(*designs, with_measures=True)
    return blocks_of_rows([row for row in table.rows if row.title.endswith(("cut", "kill"))], table)


def under_two_faults(*hits):
    return made([Fault("cut", 5, 10), Fault("kill", 12, 16)], hits)


@pytest.mark.parametrize("width", [40, 80, None])
def test_all_blocks_have_the_columns_and_the_rows_that_any_of_them_needs(width):
    outage, slowdown = failed(5, 7, who="eu"), taking(40, 12, 16, who="write")
    designs = [under_two_faults(*hits) for hits in ([outage], [outage, slowdown], [slowdown], [outage])]
    first, second = (view.bands for view in arranged_blocks(blocks(*designs), width))
    assert [band.groups for band in first] == [band.groups for band in second]
    assert {"failed", "total outage", "p50"} <= {group.title for band in first for group in band.groups}
    assert [row.name for row in first[0].rows] == [row.name for row in second[0].rows] == ["a, d", "b", "c"]


def test_a_time_without_answers_is_marked_if_its_column_has_users_who_had_less():
    stacked = blocks(cut(failed(5, 9, who="eu read")), cut(failed(5, 8))).stacked
    (group,) = (group for group in stacked.groups if group.title == "total outage")
    texts = [{column.head: [entry.text for entry in column.entries] for column in form.columns} for form in group.forms]
    assert texts[0]["eu reads"] == ["4 s", "3 s"]
    assert texts[1:] == [{"eu": ["4 s*", "3 s"], "us": ["0", "3 s"]}, {"": ["4 s*", "3 s"]}]


@pytest.mark.parametrize(("width", "notes"), [(45, 1), (200, 0)])
def test_a_screen_explains_the_mark_once_and_only_if_it_shows_one(width, notes):
    marked = under_two_faults(failed(5, 9, who="eu read"), failed(12, 14, who="eu read"))
    screen = DesignScreen([blocks(marked, under_two_faults())], Block("", (), (), ()), ())
    text = " ".join(" ".join(line.plain for line in screen.block_lines(width)).split())
    assert (text.count("s*"), text.count(FOR_SOME_NOTE)) == (2 * notes, notes)
