"""Real servers refuse the faults that don't reach them, and mixes leave those out."""

import pytest
from support.command import splitbrain

from splitbrain.actors.real import faults
from splitbrain.actors.real.etcd import Etcd
from splitbrain.chaos.fault import Fault
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.schedule import every_step
from splitbrain.chaos.tolerance import Tolerance
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec.load import load_spec

FILE = "name: real\ncluster: {{nodes: 3}}\nsystem: {system}\nworkload: register\nduration: 9s\nchaos: {chaos}\n"
CLIENT = "from splitbrain.servers import Connection\nclass C(Connection):\n    def invoke(self, *operation): ...\n"


def written(folder, chaos, system="etcd"):
    (folder / "c.py").write_text(CLIENT)
    (folder / "real.yaml").write_text(FILE.format(system=system, chaos=chaos))
    return folder / "real.yaml"


def test_each_fault_is_supported_or_has_a_reason():
    listed = [*faults.SUPPORTED, *faults.REASONS]
    assert sorted(listed) == sorted(name for name in FAULTS if not FAULTS[name].acts_like), "declare `acts_like`"
    assert {like for kind in FAULTS.values() for like in kind.acts_like} <= set(listed)
    assert faults.DIFFERENCES.keys() <= set(faults.SUPPORTED)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("system", "fault", "reason"),
    [
        ("etcd", "torn_write: {nodes: n1}", "etcd does not support torn_write: a real server's reads and writes"),
        ("etcd", "retry_storm: {time: 1s}", "would apply twice"),
        ("etcd", "together: [{slow_cpu: {nodes: n1, time: 1ms}}]", "only emulated nodes have"),
        ("etcd", "clock_jump: {nodes: n1, by: 1s}", "as Go programs do"),
        ("{server: {run: x, client: c.py:C, clock_functions: []}}", "clock_freeze: {nodes: n1}", "as Go programs do"),
        ("redis", "clock_drift: {nodes: n1, ppm: 100}", "clock_sync slews the wall clock alone"),
        ("redis", "leap_second: {nodes: n1, by: smear}", "redis supports only by: step"),
        ("raft", "command: {nodes: n1, run: ls}", "raft has no container"),
        ("etcd", "command: {nodes: n1, run: ' '}", "it is empty"),
        ("raft", "bit_rot: {nodes: n1, files: a}", "raft has no real files"),
        ("etcd", "bit_rot: {nodes: n1}", "needs a pattern"),
        ("etcd", "bit_rot: {nodes: n1, files: a/../../b}", "must stay inside"),
        ("etcd", "bit_rot: {nodes: n1, files: /a}", "must stay inside"),
        ("etcd", "bit_rot: {nodes: n1, files: a, by: 1KiB}", "needs how: truncate"),
        ("raft", "reset: {nodes: n1}", "raft is emulated, and has no TCP connections to reset; etcd,"),
    ],
)
def test_validate_gives_the_reason(tmp_path, system, fault, reason):
    said = splitbrain("validate", written(tmp_path, f"[{{at: 1s, {fault}}}]", system))
    assert said.code == 2
    assert reason in " ".join((said.out + said.err).split())


def test_a_mix_keeps_only_faults_that_reach_the_server(tmp_path):
    (plan,) = unfold(load_spec(written(tmp_path, "{mixes: [everything], beyond_fault_model: true}")), fabric="sim")
    kept = {step.fault for step in every_step(plan.chaos)}
    assert {"partition", "crash", "wipe", "surge", "slow_fsync"} <= kept
    assert kept.isdisjoint({"torn_write", "slow_cpu", "retry_storm", "upgrade", "clock_jump"})


def test_validate_names_what_a_mix_leaves_out(tmp_path):
    said = splitbrain("validate", written(tmp_path, "{mixes: [disk-trouble], beyond_fault_model: true}"))
    left_out = "left out torn_write, disk_full, read_only, lost_writes, bit_rot, misdirected_read"
    assert left_out in " ".join((said.out + said.err).split())


@pytest.mark.parametrize(("like", "is_refused"), [("delay", False), ("slow_cpu", True)])
def test_a_new_fault_shares_the_support_of_those_that_it_acts_like(monkeypatch, like, is_refused):
    class New(Fault, frozen=True):
        acts_like = ("loss", like)

    monkeypatch.setitem(FAULTS, "new", New)
    reason = Tolerance(Etcd, None).why_unsupported("new")
    assert reason == (faults.REASONS[like] if is_refused else None)
