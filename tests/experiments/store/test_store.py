"""A run's folder from its creation to its end: whole at any moment, and in one clear state."""

import json
import os
import shutil
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import msgspec
import pytest
from support.stores.damage import without_checksums
from support.stores.listing import runs

from splitbrain.actors.history import Invoke, Return
from splitbrain.cluster.journal import Journal
from splitbrain.experiments.define import plan as plans
from splitbrain.experiments.define.plan import ClusterSettings, PartPlan, Plan, WorkloadPlan
from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.measure.recording import many_events, recording
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import (
    StoreError,
    Summary,
    create,
    finalise,
    load_recording,
    recorded,
    tables,
)
from splitbrain.experiments.results.store.folder import OpenRun
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.results.store.recorded import JOURNALS, drop_journals
from splitbrain.experiments.run.runner import run_plan

ROOT = Path(__file__).resolve().parents[3]

PLAN = Plan(
    revision=REVISION,
    experiment="Two leaders / one term!",
    seed=7,
    duration_ns=5_000_000_000,
    cluster=ClusterSettings(regions=("us-east-1", "us-east-1", "eu-west-1"), latency="aws-2025"),
    system=PartPlan(name="raft", settings={}),
    workloads=(WorkloadPlan(called="register", name="register", settings={"clients": 3}),),
)

KILLED = """
import os, signal, sys
from pathlib import Path
sys.path[:0] = {tests!r}
from test_store import PLAN, journal, create
run = create(Path({store!r}), PLAN, group="g1")
written = journal(run.path)
print(run.path, flush=True)
signal.pause()
"""


def summary_of(run: OpenRun, *, ok: bool = True, failed: str | None = None, interrupted: bool = False) -> Summary:
    return Summary(
        run=run.origin.run,
        dir=str(run.path),
        experiment=PLAN.experiment,
        variant=None,
        fabric="sim",
        seed=7,
        params={},
        digest="d",
        ok=ok,
        failed=failed,
        interrupted=interrupted,
    )


def journal(folder: Path) -> Journal:
    """A journal of two operations, the second open, on a host whose clock began at 1,000 ns; flushed, not closed."""
    (folder / JOURNALS).mkdir(exist_ok=True)
    written = Journal(folder / JOURNALS / "host.msgpack", host="host", origin_ns=1_000)
    written.write(1_010, 3, Invoke(0, "register", "write", "k1", 1, 10))
    written.write(1_030, 3, Return(0, "ok", None))
    written.write(1_040, 3, Invoke(1, "register", "read", "k1", None, 40))
    written.flush()
    return written


def test_the_plan_file_is_a_plan_and_says_where_the_run_comes_from(tmp_path):
    with create(tmp_path, PLAN, group="g1", source=b"name: x\n") as run:
        assert plans.decode((run.path / "plan.json").read_bytes()) == PLAN
        assert (run.path / "experiment.yaml").read_bytes() == b"name: x\n"
    origin = open_run(run.path).origin
    assert (origin.group, origin.run) == ("g1", run.path.name[-8:])
    assert {"python", "msgspec", "duckdb"} <= origin.versions.keys()
    assert {"system", "cpus", "memory_bytes"} <= origin.machine.keys()


def test_a_folder_is_running_while_its_lock_is_held_and_cut_off_after_that(tmp_path):
    with create(tmp_path, PLAN, group="g1") as run:
        assert open_run(run.path).state == "running"
        assert open_run(run.path).state == "running"  # to ask takes nothing away
    assert open_run(run.path).state == "cut off"


@pytest.mark.parametrize(
    ("ending", "state"),
    [
        ({}, "complete"),
        ({"ok": False}, "complete"),
        ({"failed": "no ray"}, "failed"),
        ({"interrupted": True}, "interrupted"),
    ],
)
def test_the_summary_ends_a_run(tmp_path, ending, state):
    with create(tmp_path, PLAN, group="g1") as run:
        run.finish(summary_of(run, **ending))
        assert open_run(run.path).state == state


@pytest.mark.costly
def test_a_killed_driver_leaves_a_folder_that_is_cut_off_and_can_be_read(tmp_path):
    code = KILLED.format(tests=[str(Path(__file__).parent), str(ROOT / "tests")], store=str(tmp_path))
    child = subprocess.Popen([sys.executable, "-c", code], cwd=ROOT, stdout=subprocess.PIPE, text=True)
    assert child.stdout is not None
    path = Path(child.stdout.readline().strip())
    assert open_run(path).state == "running"
    os.kill(child.pid, signal.SIGKILL)
    child.wait()
    child.stdout.close()
    assert open_run(path).state == "cut off"
    history = load_recording(path).history
    assert [(one.function, one.invoke_ns, one.return_ns, one.outcome) for one in history] == [
        ("write", 10, 30, "ok"),
        ("read", 40, None, "info"),
    ]


def test_runs_started_in_the_same_moment_get_folders_of_their_own(tmp_path):
    with ThreadPoolExecutor(8) as pool:
        made = list(pool.map(lambda _: create(tmp_path / "store", PLAN, group="g1"), range(40)))
    assert len({run.path for run in made}) == len(runs(tmp_path / "store")) == 40
    for run in made:
        run.__exit__(None, None, None)


def test_a_folder_that_is_not_complete_yet_is_in_no_list(tmp_path, monkeypatch):
    seen = []
    rename = Path.rename
    monkeypatch.setattr(Path, "rename", lambda self, to: (seen.append(runs(tmp_path)), rename(self, to))[1])
    create(tmp_path, PLAN, group="g1").__exit__(None, None, None)
    assert len(seen) == 3  # of plan.json, of its checksum, and of the folder
    assert not any(seen)


def test_the_name_of_a_folder_holds_nothing_that_a_shell_minds(tmp_path):
    with create(tmp_path, PLAN, group="g1") as run:
        assert run.path.name[15:-9] == "-two-leaders-one-term"


def test_a_folder_that_was_moved_says_where_it_is_now(tmp_path):
    with create(tmp_path / "a", PLAN, group="g1") as run:
        run.finish(summary_of(run))
    moved = run.path.rename(tmp_path / "elsewhere")
    summary = open_run(moved).summary
    assert summary is not None
    assert summary.dir == str(moved)


def test_only_a_run_that_names_no_engine_may_have_answered_copies_differently(tmp_path):
    with create(tmp_path, PLAN, group="g1") as run:
        journal(run.path).close()
    assert not load_recording(run.path).copies_may_differ
    stored = json.loads((without_checksums(run.path) / "plan.json").read_text())
    del stored["origin"]["engine"]
    (run.path / "plan.json").write_text(json.dumps(stored))
    assert load_recording(run.path).copies_may_differ


def test_journals_become_parquet_and_go(tmp_path):
    with create(tmp_path, PLAN, group="g1") as run:
        journal(run.path).close()
        before = load_recording(run.path)
        assert finalise(run.path, PLAN) == msgspec.structs.replace(
            before, stored_verdicts=None
        )  # only a reader has them
    assert not (run.path / JOURNALS).exists()
    assert load_recording(run.path) == before


def test_journals_stay_until_every_table_is_on_disk(tmp_path, monkeypatch):
    keep = tables.keep

    def full(path):
        if path.name == tables.EVENTS:
            raise OSError("disk full")
        keep(path)

    with create(tmp_path, PLAN, group="g1") as run:
        journal(run.path).close()
        before = load_recording(run.path)
        monkeypatch.setattr(tables, "keep", full)
        with pytest.raises(OSError, match="disk full"):
            finalise(run.path, PLAN)
    assert load_recording(run.path) == before


def test_a_journal_that_breaks_off_counts_up_to_there(tmp_path):
    with create(tmp_path, PLAN, group="g1") as run:
        journal(run.path).close()
        file = run.path / JOURNALS / "host.msgpack"
        file.write_bytes(file.read_bytes() + b"\x93\x93\xcd\x04")
    assert len(load_recording(run.path).history) == 2


@pytest.mark.parametrize("content", [b"", b"\x00\xff", b"[]", b"{", b'{"format": 99}'])
def test_a_folder_that_cannot_be_read_is_named_and_spoils_no_list(tmp_path, content):
    create(tmp_path, PLAN, group="g1").__exit__(None, None, None)
    (tmp_path / "broken").mkdir()
    (tmp_path / "broken" / "plan.json").write_bytes(content)
    listed = entries(tmp_path)
    assert len(listed) == 2
    assert ["broken" in entry.problem for entry in listed if entry.state == "unreadable"] == [True]


def test_a_newer_format_is_refused(tmp_path):
    with create(tmp_path, PLAN, group="g1") as run:
        run.finish(msgspec.structs.replace(summary_of(run), format=2))
    with pytest.raises(StoreError, match="format 2 is newer"):
        open_run(run.path)


def test_a_store_that_cannot_be_made_is_an_error_that_names_it(tmp_path):
    (tmp_path / "file").write_text("")
    with pytest.raises(StoreError, match=r"no run folder can be made in .*file"):
        create(tmp_path / "file", PLAN, group="g1")


def test_tables_that_are_no_parquet_are_an_error_that_names_the_folder(tmp_path):
    with create(tmp_path, PLAN, group="g1") as run:
        journal(run.path).close()
        finalise(run.path, PLAN)
    (run.path / tables.EVENTS).write_bytes(b"PAR1 or not")
    with pytest.raises(StoreError, match=run.path.name):
        load_recording(run.path)


@pytest.mark.costly
def test_a_run_with_more_events_than_are_held_is_opened_as_it_was_sealed(tmp_path, monkeypatch):
    monkeypatch.setattr(many_events, "MANY", 300)
    monkeypatch.setattr(many_events, "MANY_OF_A_KIND", 100)
    with create(tmp_path, PLAN, group="g1") as run:
        run_plan(PLAN, run.path, watch=lambda _: None)
        sealed = finalise(run.path, PLAN)
        drop_journals(run.path)
        opened = load_recording(run.path)
    assert isinstance(opened.events, many_events.LazyEvents)
    assert len(opened.events) == len(sealed.events) > 300
    assert list(opened.events) == list(sealed.events)
    kinds = {type(one.event) for one in sealed.events}
    for kind in kinds:
        assert list(recording.of_kinds(opened.events, kind)) == list(recording.of_kinds(sealed.events, kind))
    assert opened.events._rare.keys() == sealed.events._rare.keys() == kinds
    for name in ("end_ns", "reaches", "history", "abandoned", "faults", "traffic"):
        assert getattr(opened, name) == getattr(sealed, name)


@pytest.mark.costly
@pytest.mark.parametrize("of_a_kind", [100, 100_000])
def test_a_large_journal_with_few_events_is_held_all_the_same(tmp_path, monkeypatch, of_a_kind):
    with create(tmp_path, PLAN, group="g1") as run:
        run_plan(PLAN, run.path, watch=lambda _: None)
        shutil.copytree(run.path / "journal", tmp_path / "again" / "journal")
        held = finalise(run.path, PLAN)
        monkeypatch.setattr(recorded, "MANY_BYTES", 0)
        monkeypatch.setattr(many_events, "MANY_OF_A_KIND", of_a_kind)
        assert finalise(tmp_path / "again", PLAN) == held
    assert isinstance(held.events, recording.HeldEvents)
