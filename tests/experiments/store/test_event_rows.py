"""The compiled way of events into a file writes what the readable one does."""

import tempfile
from pathlib import Path

import duckdb
from hypothesis import given, settings
from hypothesis import strategies as st
from support.requirements import skip_without

from splitbrain.actors.events.logs import Committed, MembersChanged
from splitbrain.actors.history import CallEnded, Invoke, Return
from splitbrain.actors.message import Event
from splitbrain.actors.state.configuration import Configuration
from splitbrain.cluster.journal import NOBODY, NodeStarted, NodeStopped
from splitbrain.experiments.results.store.event_rows import EVENT_COLUMNS, EventRows, QuickRows
from splitbrain.experiments.results.store.parquet_file import ParquetFile


class Told(Event, frozen=True):
    """An event with a value of any kind."""

    value: object
    last: int = -1


numbers = st.integers() | st.sampled_from([0, -(2**63), 2**63 - 1, 2**63])
texts = st.text(st.characters(exclude_categories=["Cs"])) | st.sampled_from(["null", "a null b", '"', "\\", "\0", "é"])
atoms = st.none() | st.booleans() | numbers | st.floats() | texts
values = st.recursive(atoms, lambda inner: st.lists(inner, max_size=4).map(tuple), max_leaves=6)
events = st.one_of(
    st.builds(Told, values),
    st.builds(Committed, numbers, numbers),
    st.builds(NodeStarted, numbers, texts),
    st.builds(CallEnded, numbers, st.just("ok"), values, st.none() | texts),
    st.just(NodeStopped()),
    st.just(Invoke(1, "register", "read", "k", None, 5)),
    st.just(Return(1, "ok")),
    st.just(MembersChanged(1, 2, Configuration((0, 1)), Configuration((0, 1, 2)))),
)


@skip_without("compiled")
@settings(deadline=None)
@given(st.lists(st.tuples(st.integers(-(2**63), 2**63 - 1), st.sampled_from([NOBODY, 0, 1, 300]), events), max_size=30))
def test_both_ways_give_the_same_columns(entries):
    names, found = {0: "n1", 1: "n2", 300: "ü"}, []
    for rows in (EventRows(names), QuickRows(names)):
        for begin in range(0, len(entries), 7):
            rows.take(entries[begin : begin + 7])
        found.append((len(rows), written(rows) if len(rows) else None))
        assert (len(rows), rows.bytes) == (0, 0)
    assert found[0] == found[1]


def written(rows: EventRows) -> list[tuple]:
    """The rows as a reader of the file finds them."""
    with tempfile.TemporaryDirectory() as name:
        path = Path(name, "x.parquet")
        with ParquetFile(path, EVENT_COLUMNS) as file:
            file.add_group(len(rows), rows.columns())
            file.end()
        return duckdb.sql(f"SELECT * FROM '{path}'").fetchall()
