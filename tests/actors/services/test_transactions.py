"""The transactional store: what each isolation level promises, whatever its clients do and whenever it crashes."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.fabrics.fake_node import FakeNode
from support.stores.transactions import complaints, run_store

import splitbrain
from splitbrain.actors.events.transactions import TriedAgain
from splitbrain.actors.flow import Refused
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.transactions.levels import LEVELS
from splitbrain.actors.services.transactions.locks import Locks
from splitbrain.actors.services.transactions.settings import TransactionSettings
from splitbrain.actors.services.transactions.versions import Versions
from splitbrain.actors.settings import MS
from splitbrain.actors.workload import Retry
from splitbrain.experiments.measure.metrics import METRICS, Sample
from splitbrain.experiments.measure.recording import of_kinds
from splitbrain.experiments.measure.workloads.transactions import ListAppend, Predicate, ReadWriteRegister

SHARED = {"clients": 8, "roll_back": 0.1, "timeout_ns": 200 * MS}
LOADS = (
    ListAppend(keys=3, longest=5, **SHARED),
    ReadWriteRegister(keys=3, longest=5, **SHARED),
    Predicate(keys=4, longest=5, **SHARED),
)

ANOMALIES = {
    "dirty_reads": {"read-uncommitted"},
    "nonrepeatable_reads": {"read-uncommitted", "read-committed"},
    "phantom_reads": {"read-uncommitted", "read-committed", "repeatable-read"},
    "lost_updates": {"read-uncommitted", "read-committed"},
    "write_skews": {"read-uncommitted", "read-committed", "snapshot"},
}
"""Anomaly -> the levels that allow it, by Berenson et al., table 4."""


@pytest.mark.costly
@pytest.mark.sampled(every=8)
@pytest.mark.parametrize("load", LOADS, ids=lambda load: load.model)
@pytest.mark.parametrize("level", ["serializable", "two-phase-locking"])
@settings(max_examples=6)
@given(seed=st.integers(0, 1 << 30), crash_ms=st.integers(1, 900))
def test_what_is_serializable_could_have_been_done_one_by_one(level, load, seed, crash_ms):
    run = run_store(load, level, seed=seed, crashes_ms=(crash_ms,))
    assert sum(one.outcome == "ok" for one in run.recording.history) > 20
    assert complaints(run) == []


@pytest.mark.costly
@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("level", LEVELS)
def test_a_level_shows_the_anomalies_that_it_allows_and_no_others(level):
    shown = dict.fromkeys(ANOMALIES, 0)
    for seed in range(3):
        run = run_store(LOADS[-1], level, seed=seed)
        for anomaly in ANOMALIES:
            shown[anomaly] += METRICS[anomaly].measure(Sample(run.recording, run.recording.history))
    assert {anomaly for anomaly, count in shown.items() if count} == {
        anomaly for anomaly, levels in ANOMALIES.items() if level in levels
    }


@pytest.mark.costly
def test_who_asks_again_for_each_answer_is_told_of_aborts_as_anybody_is():
    load = Predicate(keys=3, longest=5, clients=8, retry=Retry(attempts=4, after_ns=MS))
    run = run_store(load, "two-phase-locking")
    assert {one.error for one in run.recording.history} == {None, "refused: deadlock"}
    assert of_kinds(run.recording.events, TriedAgain)


CRASHES = {
    "name": "crashes",
    "services": {"db": {"transactions": {"checkpoint_every": 7}}},
    "workload": {"rw-register": {"clients": 3, "rate": "100/s", "keys": 3, "timeout": "100ms"}},
    "duration": "400ms",
    "crash_points": "all",
    "check": ["rw-register"],
}


def at_crash_points(tmp_path, **settings):
    """The verdict on a run for each disk write, with a crash there."""
    services = {"db": {"transactions": {"checkpoint_every": 7, **settings}}}
    return splitbrain.run(CRASHES | {"services": services}, store=tmp_path).runs[0].verdicts["crash-points"]


@pytest.mark.slow
def test_it_recovers_at_each_of_its_crash_points_also_behind_a_checkpoint(tmp_path):
    verdict = at_crash_points(tmp_path)
    assert verdict.valid is True, verdict.reason
    assert verdict.evidence["writes"] > 14, "there were two checkpoints at least"


@pytest.mark.slow
def test_the_same_crashes_show_who_answers_before_a_commit_is_on_the_disk(tmp_path):
    assert at_crash_points(tmp_path, mutant="logged-later").valid is False


@pytest.mark.parametrize("field", ["idle_ns", "checkpoint_every"])
def test_settings_are_above_nothing(field):
    assert [name for name, _ in TransactionSettings(**{field: 0}).problems()] == [field]


# the parts


owners, keys = st.integers(1, 4), st.sampled_from("abc")
moves = st.lists(
    st.one_of(
        st.tuples(st.just("take"), owners, keys, st.booleans()),
        st.tuples(st.just("range"), owners, keys, keys),
        st.tuples(st.just("release"), owners),
    ),
    max_size=40,
)


def in_the_way(held, owner, what):
    """Who holds a lock that excludes this one, by the definition: (owner, low, high, exclusive) of each."""
    low, high, exclusive = what
    return {
        other
        for other, begin, end, alone in held
        if other != owner and begin < high and low < end and (exclusive or alone)
    }


@given(moves)
def test_locks_exclude_each_other_and_nobody_waits_for_ever(story):
    """Each owner asks for one lock at a time, as a transaction does. A deadlock is refused, and no other wait."""
    service = Service(FakeNode(), ServiceSettings())
    locks = Locks(service.promise, service._engine.without_worker)
    held, waiting = [], {}

    async def ask(owner, what, steps):
        waiting[owner] = what
        try:
            await steps
            assert not in_the_way(held, owner, what)
            held.append((owner, *what))
        except Refused:
            refused.add(owner)
        del waiting[owner]

    refused = set()
    for kind, owner, *given_ in story:
        if owner in waiting:
            continue
        if kind == "release" or owner in refused:
            held[:] = [one for one in held if one[0] != owner]
            refused.discard(owner)
            locks.release(owner)
        elif kind == "take":
            key, exclusive = given_
            service.spawn(ask(owner, (key, key + "0", exclusive), locks.take(owner, key, exclusive=exclusive)))
        else:
            low, high = min(given_), max(given_) + "0"
            service.spawn(ask(owner, (low, high, False), locks.take_range(owner, low, high)))
        free = {one for one in range(1, 5) if one not in waiting}
        while more := {one for one, what in waiting.items() if in_the_way(held, one, what) <= free} - free:
            free |= more
        assert free == {1, 2, 3, 4}, "these wait for each other"


commits = st.lists(st.tuples(st.sampled_from("abc"), st.integers(0, 9)), min_size=1, max_size=30)


@given(commits, st.integers(0, 30))
def test_a_snapshot_stays_as_it_was_while_others_commit(story, taken):
    """Whatever versions are dropped."""
    versions, now = Versions(), {}
    for number, (key, value) in enumerate(story, 1):
        versions.commit({key: value}, min(taken, number - 1))
        now[key] = value
        if number == taken:
            snapshot = dict(now)
    if taken and taken <= len(story):
        assert {key: versions.at(key, taken) for key in snapshot} == snapshot
    assert {key: versions.at(key, versions.last) for key in now} == now
    assert versions.between("a", "c") == sorted(now.keys() - {"c"})


@pytest.mark.parametrize("workers", [1, 2])
def test_who_waits_for_a_lock_leaves_the_worker_to_those_who_hold_it(workers):
    """Else all workers would wait for commits that stand in the queue behind them."""
    load = ListAppend(clients=8, keys=1)
    run = run_store(load, "two-phase-locking", workers=workers)
    assert sum(one.outcome == "ok" for one in run.recording.history) > 50
    assert run.actor(0)._engine.working == 0
