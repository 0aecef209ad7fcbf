"""Checkers learn what a fault or a service does from its declarations, through the recording."""

import json
from pathlib import Path
from typing import Any

import msgspec
import pytest

import splitbrain
from splitbrain.actors.node import Actor
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.plan.fault_traits import traits_of
from splitbrain.experiments.define.plan.stored import UserClasses
from splitbrain.experiments.measure.checkers.final_state.delays import held_up_in
from splitbrain.experiments.measure.recording.fault_traits import TRAITS_BY_NAME, UNKNOWN
from splitbrain.experiments.measure.recording.pending_work import faults_in
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.results.store import load_recording

OWN = """
from splitbrain.actors.service import Service
from splitbrain.chaos.faults.duplicate import Duplicate

class Silent(Duplicate, frozen=True): pass

class Harmless(Duplicate, frozen=True):
    delays_work = False
    repeats_messages = True

class Pusher(Service):
    async def on_read(self, key):
        return await self.call("db", "read", key, timeout_ns=50_000_000)

    async def on_write(self, key, value):
        return None

class Retrier(Pusher):
    retried_calls = ("read",)
"""
FILE: dict[str, Any] = {"name": "traits", "workload": {"register": {"clients": 2, "rate": "30/s"}}, "duration": "1s"}


@pytest.fixture
def own(tmp_path: Path) -> Path:
    (tmp_path / "own.py").write_text(OWN)
    return tmp_path / "own.py"


def run_with_fault(own: Path, name: str) -> Path:
    step = {"at": "200ms", "for": "300ms", "fault": f"{own}:{name}", "with": {"nodes": "all", "share": "50%"}}
    file = {**FILE, "cluster": {"nodes": 1}, "system": "raft", "chaos": [step]}
    splitbrain.run(file, store=own.parent / "store")
    return find_run(own.parent / "store", "@last").path


def test_a_record_without_a_plan_has_the_traits_that_its_class_declares():
    assert {name: traits_of(FAULTS[name]) for name in TRAITS_BY_NAME} == TRAITS_BY_NAME


def test_a_new_row_needs_only_its_declarations(monkeypatch, tmp_path):
    class Tick(FAULTS["clock_jump"], frozen=True):
        loses_requests = False

    monkeypatch.setitem(FAULTS, "clock_jump", Tick)
    step = {"at": "200ms", "clock_jump": {"nodes": "all", "by": "1s"}}
    run = splitbrain.run({**FILE, "cluster": {"nodes": 1}, "system": "raft", "chaos": [step]}, store=tmp_path).runs[0]
    (fault,) = run.recording().faults
    assert (fault.traits.loses_requests, fault.traits.delays_work) == (False, True)


def test_a_users_fault_inherits_no_promise_of_a_built_in_one(own):
    recording = load_recording(run_with_fault(own, "Silent"))
    assert [fault.traits for fault in recording.faults] == [UNKNOWN]
    assert faults_in(recording) == [(200_000_000, 500_000_000)]


def test_what_a_users_fault_declares_is_read_without_its_code(own):
    folder = run_with_fault(own, "Harmless")
    own.write_text("raise RuntimeError")
    recording = load_recording(folder)
    assert recording.faults[0].traits.repeats_messages
    assert faults_in(recording) == []


def test_the_classes_of_an_earlier_release_declare_nothing(own):
    stored = json.loads((run_with_fault(own, "Harmless") / "classes.json").read_text())
    assert stored.pop("faults")
    assert msgspec.convert(stored, UserClasses).faults == {}


@pytest.mark.costly
@pytest.mark.parametrize(("caller", "is_excused"), [("Pusher", False), ("Retrier", True)])
def test_an_unanswered_call_excuses_a_last_read_only_if_its_caller_retries_it(own, caller, is_excused):
    services = {"front": {"use": f"{own}:{caller}"}, "db": {"database": {}}}
    chaos = [{"at": "200ms", "for": "300ms", "pause": {"nodes": "db"}}]
    run = splitbrain.run({**FILE, "services": services, "chaos": chaos}, store=own.parent / "store").runs[0]
    recording = run.recording()
    assert (len(held_up_in(recording)) > len(faults_in(recording))) == is_excused


def test_a_plain_actor_keeps_the_allowance_that_releases_gave_every_caller():
    assert Actor.retried_calls == ("do", "undo", "commit", "take")
