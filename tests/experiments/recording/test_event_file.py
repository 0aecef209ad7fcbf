"""A long run's journal is read once, however many metrics, checkers and harms read its events."""

import errno
from itertools import zip_longest
from pathlib import Path
from unittest.mock import Mock, patch

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import InGroup, RoleInGroup
from splitbrain.actors.events.logs import Committed
from splitbrain.actors.events.replicas import Trips
from splitbrain.cluster.journal import Entry, NodeStarted
from splitbrain.experiments.measure.metrics import measure
from splitbrain.experiments.measure.recording import LazyEvents, Observed, event_file, many_events, of_kinds
from splitbrain.experiments.measure.recording.recording import HeldEvents
from splitbrain.experiments.results.store import load_recording
from splitbrain.experiments.results.store.recorded import Entries
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.run.request import Changes, plans_of_mapping

KINDS = (Committed, InGroup, RoleInGroup, Trips, NodeStarted)
commits = st.builds(Committed, st.integers(1, 5), st.integers(1, 9))
events = st.one_of(
    commits,
    st.builds(InGroup, st.integers(0, 2), commits),
    st.just(RoleInGroup(1, RoleChanged("leader", 2))),
    st.just(Trips(True, ((1, 20), (2, 30)))),
)
journals = st.lists(st.builds(Entry, st.just(7), st.integers(0, 2), events), max_size=20)
COMMITS = [Entry(index, 0, Committed(1, index)) for index in range(10)]


def lazy_events(journal) -> LazyEvents:
    """Events of which none is in memory."""
    return LazyEvents(journal, None, dict.fromkeys(KINDS))


def held_events(entries) -> HeldEvents:
    return HeldEvents(Observed(*entry) for entry in entries)


@given(journals, st.lists(st.sampled_from(KINDS), min_size=1))
def test_all_readers_get_the_events_that_memory_gives_from_one_pass(entries, kinds):
    journal = Mock(return_value=entries)
    whole = lazy_events(journal)
    part = whole.only(lambda observed: observed.node > 0)
    part_of_part = part.only(lambda observed: observed.node < 2)
    with patch.object(event_file, "BATCH", 3):
        for lazy, nodes in ((part_of_part, {1}), (part, {1, 2}), (whole, {0, 1, 2})):
            held = held_events(entry for entry in entries if entry.node in nodes)
            assert list(of_kinds(lazy, *kinds)) == list(of_kinds(held, *kinds))
            assert list(lazy) == held
    assert journal.call_count == 1


def test_readers_that_take_turns_do_not_disturb_each_other(monkeypatch):
    monkeypatch.setattr(event_file, "BATCH", 3)
    lazy = lazy_events(lambda: COMMITS)
    assert list(zip_longest(lazy, of_kinds(lazy, Committed))) == [(event, event) for event in held_events(COMMITS)]


def test_without_room_for_the_file_the_journal_gives_the_same_events(monkeypatch):
    write = Mock(side_effect=OSError(errno.ENOSPC, "full"))
    monkeypatch.setattr(event_file, "write_whole", write)
    entries = [*COMMITS, Entry(10, 0, NodeStarted(0, "sim"))]
    lazy = lazy_events(lambda: entries)
    assert list(of_kinds(lazy, Committed)) == held_events(COMMITS)
    assert list(lazy) == held_events(entries)
    assert write.call_count == 1


@pytest.mark.parametrize("error", [ValueError, OSError])
def test_a_journal_that_breaks_off_fails_every_reader(error):
    def journal():
        yield from COMMITS
        raise error("damaged")

    lazy = lazy_events(journal)
    for _ in range(2):
        with pytest.raises(error, match="damaged"):
            list(lazy)


CRASH = [{"at": "1s", "for": "500ms", "crash": {"nodes": "random"}}]
REGISTER = {"register": {"rate": "20/s", "keys": 3}}
EXPERIMENTS = {
    "dynamo": {
        "system": "dynamo",
        "cluster": {"nodes": 4},
        "workload": REGISTER,
        "final": {},
        "check": ["replicas-agree"],
    },
    "raft": {"system": "raft", "cluster": {"nodes": 3}, "workload": REGISTER, "check": ["raft-safety", "liveness"]},
    "multi-raft": {"system": "multi-raft", "cluster": {"nodes": 3}, "workload": REGISTER, "check": ["raft-safety"]},
    "services": {
        "services": {"web": {"nodes": 2, "web": {}}, "cache": {"cache": {}}, "db": {"database": {}}},
        "workload": REGISTER,
        "final": {},
    },
}


@pytest.mark.costly
@pytest.mark.parametrize("name", EXPERIMENTS)
def test_a_long_run_is_judged_as_in_memory_from_one_pass_over_its_journal(name, tmp_path: Path, monkeypatch):
    (plan,) = plans_of_mapping({"name": name, "duration": "3s", "chaos": CRASH} | EXPERIMENTS[name], Changes()).plans
    held = execute(plan, tmp_path, group="held", watch=lambda _: None)
    monkeypatch.setattr(many_events, "MANY", 10)
    monkeypatch.setattr(many_events, "MANY_OF_A_KIND", 5)
    with patch.object(Entries, "__call__", autospec=True, side_effect=Entries.__call__) as passes:
        long = execute(plan, tmp_path, group="long", watch=lambda _: None)
        assert passes.call_count == 1
        assert measure(load_recording(long.path)) == measure(held.recording)
        assert passes.call_count == 2
    for field in ("metrics", "no_value", "verdicts", "impact"):
        assert getattr(long.summary, field) == getattr(held.summary, field)


COMMITTING = {
    "one system": {"system": "raft", "cluster": {"nodes": 3}},
    "services": {"services": {"db": {"nodes": 3, "raft": {}}}},
}


@pytest.mark.costly
@pytest.mark.parametrize("final", [{}, {"final": {}}], ids=["without final", "with final"])
@pytest.mark.parametrize("name", COMMITTING)
def test_the_commits_of_a_long_run_take_no_pass_over_its_journal(name, final, tmp_path: Path, monkeypatch):
    file = {"name": "long", "duration": "3s", "workload": REGISTER} | COMMITTING[name] | final
    (plan,) = plans_of_mapping(file, Changes()).plans
    held = execute(plan, tmp_path, group="held", watch=lambda _: None)
    monkeypatch.setattr(many_events, "MANY", 10)
    monkeypatch.setattr(many_events, "MANY_OF_A_KIND", 20)
    with patch.object(Entries, "__call__", autospec=True, side_effect=Entries.__call__) as passes:
        long = execute(plan, tmp_path, group="long", watch=lambda _: None)
        opened = load_recording(long.path)
        assert measure(opened)["commits"] == long.summary.metrics["commits"] == held.summary.metrics["commits"]
    assert isinstance(opened.events, LazyEvents)
    assert passes.call_count == 0
