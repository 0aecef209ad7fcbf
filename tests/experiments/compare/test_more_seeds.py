"""An undecided gate can fail, and has a command that runs its sides again with twice the seeds."""

import shlex
from pathlib import Path

import pytest
from msgspec.structs import replace
from support.command import splitbrain as command
from support.stores.compared_runs import PLAN, side

import splitbrain
from splitbrain.experiments.compare import compare_sides
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.more_seeds import Options
from splitbrain.experiments.run.stored_group import with_seeds
from splitbrain.experiments.views.terminal.comparison_junit import junit

P99 = "latency_p99_ms"
NOISY, EQUAL, WORSE = [80, 150, 95], [100, 104, 97], [300, 320, 290]
CHANGED = replace(PLAN, cluster=replace(PLAN.cluster, latency="other"))
STORE_CODE = """
from splitbrain.nodes import MS, Actor, KeyValue, Reply, Request

class Store(Actor):
    def start(self):
        self.machine, self.waiting = KeyValue(), []

    def on_request(self, client, request):
        self.waiting.append((client, request.command))
        self.node.set_timer("done", WORK_MS * MS, len(self.waiting))

    def on_done(self, number):
        client, command = self.waiting[number - 1]
        self.node.send(client, Reply(command.process, command.serial, *self.machine.apply(command)))

    handlers = {Request: on_request}
    timers = {"done": on_done}
"""
FILE = """
name: store
cluster: {nodes: 1}
system: {use: store.py:Store}
workload: {register: {rate: 50/s}}
duration: 2s
repeat: 2
"""
DRAWN = """
name: drawn
cluster: {nodes: 3}
system: dynamo
workload: {register: {rate: 5/s}}
duration: 2s
repeat: 2
chaos: [{at: 1s, one_of: [{pause: n1, for: 1s}, {crash: n2, for: 1s}]}]
"""


def compared(values, plan=CHANGED, **more):
    return compare_sides([side("old", P99, EQUAL), side("new", P99, values, plan=plan, **more)], metrics=[P99])


@pytest.mark.parametrize(
    ("values", "fail_on", "outcome", "ok"),
    [
        (NOISY, "worse", "undecided", True),
        (NOISY, "undecided", "undecided", False),
        (EQUAL, "undecided", "passed", True),
        ([30, 32, 29], "undecided", "passed", True),
        (WORSE, "undecided", "failed", False),
    ],
)
def test_only_fail_on_undecided_fails_a_gate_that_noise_leaves_open(values, fail_on, outcome, ok):
    comparison = compared(values)
    gate = gate_of(comparison, fail_on)
    assert (gate.outcome, gate.ok, b"<failure" not in junit(comparison, gate)) == (outcome, ok, ok)


def test_one_group_runs_once_and_is_split_as_before():
    options = Options(metrics=[P99], baseline="old", splits_a_group=True)
    assert gate_of(compared(NOISY), "worse", options).command == (
        "splitbrain run g1 --repeat 6 --store /nowhere; "
        f"splitbrain compare @last-group --baseline old --metric {P99} --fail-on worse --store /nowhere"
    )


def test_two_groups_run_in_the_order_of_their_sides():
    assert gate_of(compared(NOISY, group="g0"), "undecided", Options(Path("/nowhere"), baseline="main")).command == (
        "splitbrain run g1 --repeat 6; splitbrain run g0 --repeat 6; "
        "splitbrain compare '@last-group~1' @last-group --fail-on undecided"
    )


def test_parts_of_a_group_are_not_compared_as_the_whole_group():
    assert gate_of(compared(NOISY), "worse").command == "splitbrain run g1 --repeat 6 --store /nowhere"


def test_there_is_no_command_if_the_runs_did_not_keep_what_differs():
    gate = gate_of(compared(NOISY, PLAN, group="g2"), "worse")
    assert (gate.command, gate.reason.endswith("run each design with the same 6 seeds")) == ("", True)


def test_each_variant_gets_the_seeds_and_a_stored_seed_keeps_its_plan():
    stored = [replace(PLAN, variant=name, seed=seed, description=f"{name}{seed}") for name in "xy" for seed in (5, 3)]
    plans = with_seeds(stored, first=None, count=3)
    assert [(plan.place, plan.seed, plan.description) for plan in plans] == [
        *((0, 3, "x3"), (1, 4, "x5"), (2, 5, "x5")),
        *((3, 3, "y3"), (4, 4, "y5"), (5, 5, "y5")),
    ]
    assert [plan.seed for plan in with_seeds(stored, first=0, count=None)] == [0, 1, 0, 1]


def test_the_runs_of_all_variants_count_towards_the_limit():
    with pytest.raises(splitbrain.BadRequest, match="that makes 100,002 runs"):
        with_seeds([replace(PLAN, variant=name) for name in "xy"], first=None, count=50_001)


def test_a_group_runs_beside_a_folder_of_its_name(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("main").mkdir()
    Path("drawn.yaml").write_text(DRAWN)
    command("run", "drawn.yaml", "--jobs", 1, store=tmp_path / "runs")
    command("tag", "@last-group", "main", store=tmp_path / "runs")
    again = command("run", "main", "--repeat", 3, "--jobs", 1, store=tmp_path / "runs")
    assert again.code == 0


@pytest.mark.slow
def test_the_command_runs_each_side_with_its_own_code_and_leaves_the_earlier_runs(tmp_path):
    store, file = tmp_path / "runs", tmp_path / "store.yaml"
    file.write_text(FILE)
    for work_ms, tag in ((100, "main"), (101, "change")):
        (tmp_path / "store.py").write_text(STORE_CODE.replace("WORK_MS", str(work_ms)))
        command("run", file, "--jobs", 1, store=store)
        command("tag", "@last-group", tag, store=store)

    def digests(name):
        return {run.stored.plan.seed: run.stored.summary.digest for run in splitbrain.load_runs(name, store=store).runs}

    before = {tag: digests(tag) for tag in ("main", "change")}
    gate = splitbrain.compare("main", "change", fail_on="undecided", store=store).gate
    assert (bool(gate), gate.outcome) == (False, "undecided")
    assert command("compare", "main", "change", "--fail-on", "undecided", store=store).code == 1

    for line in gate.command.split("; "):
        assert command(*shlex.split(line)[1:], store=store).code == 0
    for tag, again in (("main", "@last-group~1"), ("change", "@last-group")):
        assert digests(tag) == before[tag]
        assert sorted(digests(again)) == [1, 2, 3, 4]
        assert digests(again).items() > before[tag].items()

    command("tag", "@last-group", "main", store=store)
    assert "main names runs of 2 groups" in command("run", "main", store=store).err
