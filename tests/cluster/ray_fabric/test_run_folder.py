"""A run's folder is copied in chunks, and a run that lacks a part of its recording has failed."""

import os
import pickle
import subprocess
from types import SimpleNamespace

import pytest

from splitbrain.cluster.fabric import FabricError
from splitbrain.cluster.ray_fabric.coordination import fleet
from splitbrain.cluster.ray_fabric.coordination.host_slot import HostSlot
from splitbrain.cluster.ray_fabric.coordination.whole_journals import check_whole, written_sizes
from splitbrain.cluster.ray_fabric.hosts.event_forwarder import FLIGHT, JOURNAL, LOG, copied_path
from splitbrain.cluster.ray_fabric.run_folder import CHUNK_BYTES, read_chunks, write_blocks


def write(folder, files):
    for name, data in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(data)
    return folder


def copied(folder):
    copy = folder.with_name("copy")
    for chunk in read_chunks(folder):
        assert len(pickle.dumps(chunk)) < 1.1 * CHUNK_BYTES
        write_blocks(copy, chunk)
    return copy


def test_the_copy_equals_the_folder(tmp_path):
    zeros = bytes(200_000)
    files = {"journal/n1-0.msgpack": os.urandom(2 * CHUNK_BYTES + 7), "logs/n1.log": b"", "nodes/n1/data/zeros": zeros}
    folder = write(tmp_path / "run", files | {"nodes/n1/wal": zeros + b"entry" + zeros, "nodes/n1.left-out": b"x"})
    (folder / "nodes/n1/empty").mkdir(0o700)
    (folder / "nodes/n1/wal").chmod(0o700)
    copy = copied(folder)
    subprocess.run(["diff", "-r", folder, copy], check=True)
    for name in ("nodes/n1/empty", "nodes/n1/wal"):
        assert (copy / name).stat().st_mode == (folder / name).stat().st_mode
    assert (copy / "nodes/n1/wal").stat().st_mtime_ns == (folder / "nodes/n1/wal").stat().st_mtime_ns


def test_zeros_and_the_disks_of_nodes_are_not_sent(tmp_path):
    write(tmp_path, {"nodes/n1/wal": bytes(1 << 20), "disk/n1.log": b"x", "data/n1/file": b"x"})
    assert not any(block.data for chunk in read_chunks(tmp_path) for block in chunk)


def sizes_of(report, host_loss, actor="running"):
    slot = SimpleNamespace(name="n1", life=2, actor=actor)
    return written_sizes([slot], {"n1": SimpleNamespace(copied=report)} if report else {}, host_loss)


@pytest.mark.parametrize("host_loss", ["fail", "stay_down", "restart"])
@pytest.mark.parametrize("kind", [JOURNAL, FLIGHT])
def test_a_file_of_a_host_that_has_ended_in_order_must_be_whole(tmp_path, host_loss, kind):
    sizes, name = sizes_of({kind: 5, LOG: 9}, host_loss), copied_path("n1", 2, kind)
    with pytest.raises(FabricError, match=f"incomplete: {name} is missing"):
        check_whole(tmp_path, sizes)
    with pytest.raises(FabricError, match="has 4 of 5 bytes"):
        check_whole(write(tmp_path, {name: b"1234"}), sizes)
    check_whole(write(tmp_path, {name: b"12345"}), sizes)


def test_a_host_without_a_report_fails_the_run(tmp_path):
    with pytest.raises(FabricError, match=r"n1-2\.msgpack was not closed"):
        check_whole(write(tmp_path, {"journal/n1-2.msgpack": b"x"}), sizes_of(None, "fail"))


@pytest.mark.parametrize(("host_loss", "actor"), [("stay_down", "silent"), ("restart", "silent"), ("fail", None)])
def test_a_host_that_may_be_lost_or_was_crashed_needs_no_report(host_loss, actor):
    assert sizes_of(None, host_loss, actor) == {}


@pytest.mark.parametrize(("quiet_s", "reports"), [(1, {"n1": "report"}), (5, {})])
def test_the_last_report_of_a_busy_host_is_awaited_unless_it_has_an_outage(monkeypatch, quiet_s, reports):
    answers = iter([[], [], ["call"]])
    done = []

    def wait(calls, **_):
        done.extend(next(answers))
        return done, [call for call in calls if call not in done]

    monkeypatch.setattr(fleet.ray, "wait", wait)
    monkeypatch.setattr(fleet, "_answer", lambda call: "report" if call in done else None)
    slot = HostSlot("n1", None)
    slot.actor = SimpleNamespace(finish=SimpleNamespace(remote=lambda is_early: "call"))
    hosts = object.__new__(fleet.Fleet)
    hosts.slots = {"n1": slot}
    hosts.lookout = SimpleNamespace(silent=lambda for_ns: {"n1": 0} if quiet_s * 1e9 > for_ns else {})
    monkeypatch.setattr(hosts, "settle", lambda: None)
    assert hosts.finish() == reports
