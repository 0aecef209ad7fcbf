"""Which failures and places share a row of the table of scenarios, and the line below it."""

from functools import cache

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.stores.made_harms import grave
from support.stores.made_periods import cut, failed, scenarios_of, stale, taking

from splitbrain.experiments.pipeline.scenarios import with_strip_series
from splitbrain.experiments.views.scenarios.lines import fitted_lines
from splitbrain.experiments.views.tables.lines import table_lines


def down(seconds, who=""):
    return cut(failed(5, 5 + seconds, who=who))


def texts(failures):
    return {row.title: [cell.text for cell in row.cells] for row in scenarios_of(failures).rows}


def test_a_table_says_how_to_check_losses():
    assert "`final: {}`" in scenarios_of({"kill": [cut().having(checks_losses=False)]}).summary


def test_a_table_with_a_loss_does_not_say_that_none_was_checked():
    table = scenarios_of({"cut": [cut().having(grave("lost", count=3), checks_losses=False)]})
    assert table.summary.startswith("Other data loss was not checked")


def test_rows_keep_their_order_and_only_neighbours_that_read_the_same_are_joined():
    lengths_s = {"clock jump": 0, "down": 2.1, "paused": 2.1, "stalled": 2.2, "power off": 9, "killed": 2.1}
    rows = texts({title: [down(length_s)] for title, length_s in lengths_s.items()})
    assert list(rows) == ["clock jump", "down, paused", "stalled", "power off", "killed"]


def test_places_that_harm_different_users_are_not_joined():
    assert texts({"cut": [{region: down(2, region) for region in ("eu", "us")}]}) == {
        "cut at eu": ["outage in eu for 2 s (100 failed)"],
        "cut at us": ["outage in us for 2 s (100 failed)"],
    }


def test_by_place_no_place_is_joined():
    table = scenarios_of({"cut": [{"eu": down(2), "us": down(2)}]})
    assert [row.title for row in table.rows] == ["cut"]
    assert [row.title for row in table.by_place().rows] == ["cut at eu", "cut at us"]


def test_a_place_where_designs_differ_is_shown_beside_a_worse_one():
    assert texts({"down": [{"lb": down(9), "app": down(1)}, {"lb": down(9), "app": cut()}]}) == {
        "down at app": ["outage for 1 s (100 failed)", "no impact"],
        "down at lb": ["outage for 9 s (900 failed)"] * 2,
    }


def test_a_follower_meets_only_the_places_without_a_leader():
    near, spread = {"leader": down(5), "follower": down(1)}, {"leader": down(5), "eu": cut()}
    assert texts({"down": [near, spread]})["down at eu or follower"] == ["outage for 1 s (100 failed)", "no impact"]


def test_a_harmless_place_is_named():
    assert texts({"down": [{"leader": down(2), "follower": cut()}]})["down at follower"] == ["no impact"]


def test_a_long_table_names_a_harmless_place_once():
    failures = {f"f{seconds}": [{"leader": down(seconds), "follower": cut()}] for seconds in range(1, 14)}
    _, *rows, harmless = map(str, fitted_lines(with_strip_series(scenarios_of(failures)), 100))
    assert [row.split()[0] for row in rows] == list(failures)
    assert harmless == f"No impact at follower: {', '.join(failures)}."


@cache
def table_with_each_kind_of_cell():
    lossy = cut(failed(5, 7, is_saturated=True)).having(grave("lost", count=1_234))
    designs = cut(), down(12, "eu write"), cut(stale(5, 20, "eu"), taking(80, 5, 14, who="write")), lossy, {}
    return scenarios_of({"cut": designs})


@pytest.mark.costly
@given(st.data(), st.integers(1, 5), st.integers(60, 120))
def test_the_lines_fit_the_width_of_the_screen(data, designs, width):
    table = table_with_each_kind_of_cell()
    (row,) = table.rows
    cells = st.tuples(*[st.sampled_from(row.cells)] * designs)
    failures = data.draw(st.dictionaries(st.text("abc ", min_size=1, max_size=40), cells, min_size=1))
    table = table._replace(
        designs=table.designs[:designs],
        usual=table.usual._replace(cells=table.usual.cells[:designs]),
        rows=tuple(row._replace(titles=(title,), cells=of_title) for title, of_title in failures.items()),
    )
    assert max(line.cell_len for line in table_lines(table, width)) <= width
