"""How an event store finds its events, held against a plain list of all of them."""

from typing import Any

from hypothesis import given
from hypothesis import strategies as st

from splitbrain.actors.request_formats import append_in
from splitbrain.actors.services.events.appended import Appended, Snapshot, StoredStreams

APPENDS = st.lists(st.tuples(st.sampled_from("ab"), st.integers(0, 4), st.booleans()), max_size=12)
"""(stream, number of events, whether a snapshot comes with them)"""


def stored(appends: list[tuple[str, int, bool]]) -> tuple[StoredStreams, list[tuple[Any, ...]]]:
    """A store, and all its events as (stream, version, time, form, kind, data)."""
    streams, events = StoredStreams(), []
    for number, (stream, count, has_snapshot) in enumerate(appends, 1):
        version = streams.stream(stream).end
        kinds, data = ("put",) * count, tuple(range(len(events), len(events) + count))
        snapshot = (1, f"state {version + count}") if has_snapshot else None
        record = Appended(stream, version, len(events), 10 * number, f"7.{number}", 1, kinds, data, snapshot)
        streams.add(record)
        events += [(stream, version + step, 10 * number, 1, "put", one) for step, one in enumerate(data, 1)]
    return streams, events


@given(APPENDS, st.integers(0, 30), st.integers(1, 9), st.none() | st.integers(0, 130))
def test_a_page_has_the_next_events_up_to_a_time(appends, since, most, until_ns) -> None:
    streams, events = stored(appends)
    in_time = [one for one in events if until_ns is None or one[2] <= until_ns]
    assert list(zip(*streams.all.read(since, most, until_ns), strict=True)) == in_time[since : since + most]
    for name in "ab":
        own = [one for one in in_time if one[0] == name]
        assert list(zip(*streams.stream(name).read(since, most, until_ns), strict=True)) == own[since : since + most]


@given(APPENDS, st.none() | st.integers(0, 130))
def test_a_snapshot_is_the_newest_one_of_its_form_up_to_a_time(appends, until_ns) -> None:
    streams, _ = stored(appends)
    versions, times_ns, newest = {"a": 0, "b": 0}, {"a": 0, "b": 0}, dict[str, Snapshot]()
    for number, (stream, count, has_snapshot) in enumerate(appends, 1):
        versions[stream] += count
        times_ns[stream] = 10 * number if count else times_ns[stream]
        if has_snapshot and (until_ns is None or times_ns[stream] <= until_ns):
            newest[stream] = Snapshot(versions[stream], f"state {versions[stream]}", times_ns[stream])
    for name in "ab":
        assert streams.stream(name).snapshot(1, until_ns) == newest.get(name)
        assert streams.stream(name).snapshot(2, until_ns) is None


def test_what_is_no_append_is_known() -> None:
    right = (None, "", 1, ("put",), (7,), None, "")
    assert append_in(right) is not None
    for wrong in (
        None,
        7,
        right[:-1],
        (None, "a name", *right[2:]),
        (*right[:3], ("put",), (), None, ""),
        (*right[:3], (7,), (7,), None, ""),
    ):
        assert append_in(wrong) is None
