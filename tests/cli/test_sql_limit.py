"""`sql` fetches only the rows that it prints, and counts the others."""

import pytest
from support.command import splitbrain

from splitbrain.experiments.results.store.query import query

SELECTS = [
    "FROM range(5)",
    "FROM range(2)",
    "FROM range(0)",
    "SELECT 'é;' AS a, range AS a FROM range(5) ORDER BY range DESC; -- a comment",
    "SHOW TABLES",
]


@pytest.mark.parametrize("select", SELECTS)
def test_the_fetched_rows_and_the_count_are_those_of_the_whole_result(select, tmp_path):
    whole, first = query(tmp_path, select), query(tmp_path, select, most_rows=2)
    assert (first.rows, first.unfetched) == (whole.rows[:2], len(whole.rows[2:]))


def test_only_json_has_all_rows(tmp_path):
    assert (
        "99,999,998 more of 100,000,000" in splitbrain("sql", "FROM range(1e8::INT)", "--limit", 2, store=tmp_path).out
    )
    assert len(splitbrain("sql", "FROM range(5)", "--limit", 2, "--json", store=tmp_path).document["rows"]) == 5
