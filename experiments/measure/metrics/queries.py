"""The metrics of operations as queries for `splitbrain sql`. `explain` prints them, and a test compares the two.

`queries.sql` has a paragraph for each step and each metric: a comment with its name and meaning, and then its SQL.
"""

import re
from functools import cache
from pathlib import Path
from textwrap import indent
from typing import NamedTuple

from splitbrain.experiments.measure.metrics import METRICS

EVERYONE = "WHERE true  -- for a group of users: region = 'eu-west-1' AND function = 'read'"
"""The line of the step `arrivals` that a user replaces."""


class Query(NamedTuple):
    """A metric's query, or a step that such queries share."""

    name: str
    rows: str  # what its rows are
    sql: str

    @property
    def as_step(self) -> str:
        """As a common table expression."""
        return f"{self.name} AS (\n{indent(self.sql, '  ')}\n)"


@cache
def queries() -> dict[str, Query]:
    """All steps and metrics by name. Each comes after the steps that it uses."""
    by_name = {}
    for paragraph in Path(__file__).with_suffix(".sql").read_text(encoding="utf-8").strip().split("\n\n"):
        comment, _, sql = paragraph.partition("\n")
        name, _, rows = comment.removeprefix("-- ").partition(": ")
        by_name[name] = Query(name, rows, sql)
    return by_name


def whole_query(metric: str) -> str:
    """A metric's query with the steps that it needs; empty if it has none."""
    if metric not in METRICS or metric not in queries():
        return ""
    parts = [f"-- {queries()[metric].rows}\n{queries()[metric].sql}"]
    for step in reversed([query for query in queries().values() if query.name not in METRICS]):
        if any(re.search(rf"(FROM|JOIN) {step.name}\b", part) for part in parts):
            parts.insert(0, step.as_step)
    return "WITH " + ",\n".join(parts[:-1]) + f"\n{parts[-1]}"
