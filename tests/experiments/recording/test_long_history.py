"""A history and events that are not held are the ones that would have been."""

import tempfile
from pathlib import Path
from unittest.mock import Mock, patch

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.logs import Committed
from splitbrain.actors.history import Invoke, Return, operations
from splitbrain.cluster.journal import Entry, NodeStarted
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.cli.export import WRITERS
from splitbrain.experiments.measure.recording import LazyEvents, databases, long_history, many_events, of_kinds, record
from splitbrain.experiments.measure.recording.long_history import LongHistory, by_key
from splitbrain.experiments.results.store import tables

pytestmark = pytest.mark.costly

TOPOLOGY = Topology(("us-east-1",) * 4, 3)
KINDS = (RoleChanged, Committed, NodeStarted)


@pytest.fixture(autouse=True)
def little_is_held(monkeypatch):
    for module in (long_history, tables):
        monkeypatch.setattr(module, "HELD", 4)
    monkeypatch.setattr(tables, "PART", 3)
    monkeypatch.setattr(tables, "WAITING", 2)
    monkeypatch.setattr(tables, "SLICE_S", 1)
    monkeypatch.setattr(many_events, "MANY", 5)
    monkeypatch.setattr(many_events, "MANY_OF_A_KIND", 2)


@st.composite
def told(draw) -> list[tuple[int, int, Invoke | Return]]:
    """What clients tell: processes that begin, end or never end, one operation at a time each."""
    found: list[tuple[int, int, Invoke | Return]] = []
    open_: set[int] = set()
    for time_ns in range(draw(st.integers(1, 40))):
        process = draw(st.integers(0, 5))
        if process in open_:
            open_.discard(process)
            found.append((time_ns, 3, Return(process, draw(st.sampled_from(["ok", "info"])), time_ns)))
        else:
            open_.add(process)
            key = draw(st.sampled_from(["k1", "k2", "k3"]))
            found.append((time_ns, 3, Invoke(process, "register", "write", key, time_ns, time_ns * 600_000_000)))
    return found


@settings(max_examples=12, deadline=None)
@given(told())
def test_what_is_written_while_it_passes_is_what_is_joined_at_once(entries):
    whole = operations(entries)
    with tempfile.TemporaryDirectory() as name:
        parts = tables.HistoryParts(Path(name), TOPOLOGY)
        for time_ns, node, item in entries:
            parts.take(time_ns, node, item)
        history = parts.told()
        assert isinstance(history, LongHistory) is (len(whole) > 4)
        assert list(history) == whole
        assert {key: [*placed] for key, placed in by_key(history)} == {key: [*placed] for key, placed in by_key(whole)}
        if isinstance(history, LongHistory):
            assert history[len(whole) - 1] == whole[-1]
            assert list(tables.read_history(Path(name))) == whole
            assert {path.name for path in Path(name).iterdir()} == {tables.HISTORY, tables.METRICS}


events = st.one_of(
    st.builds(RoleChanged, st.sampled_from(["leader", "follower"]), st.integers(1, 5)),
    st.builds(Committed, st.integers(1, 5), st.integers(1, 9)),
    st.builds(NodeStarted, st.integers(0, 3), st.just("sim")),
)


@given(st.lists(events, max_size=20), st.sets(st.sampled_from(KINDS), min_size=1))
def test_events_of_some_kinds_are_those_kinds_in_order_whether_they_are_held_or_not(items, kinds):
    entries = [Entry(number, 0, item) for number, item in enumerate(items)]
    whole = record(TOPOLOGY, 100, 0, entries).events
    run = record(TOPOLOGY, 100, 0, entries, again=lambda: entries).events
    assert isinstance(run, LazyEvents) is (len(items) > 5)
    assert list(run) == whole
    assert list(of_kinds(run, *kinds)) == [one for one in whole if isinstance(one.event, tuple(kinds))]


@pytest.mark.parametrize("has_room", [True, False])
def test_a_history_reads_the_same_before_and_after_its_file_is_copied(tmp_path, monkeypatch, has_room):
    monkeypatch.setattr(databases, "LARGE_BYTES", 0)
    parts = tables.HistoryParts(tmp_path, TOPOLOGY)
    for process in range(20):
        parts.take(process, 3, Invoke(process, "register", "write", f"k{process % 3}", (process, None), process))
    history = parts.told()
    before = list(history.only("key = ?", "k1").placed())
    file = history._file
    if not has_room:
        file.database.folder = tmp_path / "nowhere"
    for _ in range(databases.COPY_AT):
        assert list(history.only("key = ?", "k1").placed()) == before
    assert [one.place for one in before] == list(range(1, 20, 3))
    assert (file.begin_query() != history.path) is has_room


@pytest.mark.parametrize("read", [reversed, *WRITERS.values()], ids=["reversed", *WRITERS])
def test_a_whole_history_is_read_in_one_pass(tmp_path, read):
    parts = tables.HistoryParts(tmp_path, TOPOLOGY)
    for process in range(20):
        parts.take(process, 3, Invoke(process, "register", "write", "k1", process, process))
    history = parts.told()
    expected = list(read(list(history)))
    with patch.object(LongHistory, "_rows", autospec=True, side_effect=LongHistory._rows) as passes:
        assert list(read(history)) == expected
    assert passes.call_count == 1


def test_events_are_reversed_in_one_pass():
    entries = [Entry(time_ns, 0, Committed(1, time_ns)) for time_ns in range(20)]
    again = Mock(return_value=entries)
    assert [one.time_ns for one in reversed(LazyEvents(again, len(entries), {}))] == list(reversed(range(20)))
    assert again.call_count == 1
