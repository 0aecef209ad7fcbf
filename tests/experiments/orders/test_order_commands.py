"""The commands with a file that has an order."""

import pytest
from support.command import refused, splitbrain, write

import splitbrain as library

FILE = """\
name: o
cluster: {nodes: 1}
system: raft
workload: register
duration: 5s
record: messages
check: [invariants]
order:
  - {timer: election, node: n1}
  - {request: write, key: k, value: 3, to: n1}
  - {start: n1}
  - {wait: 1ms}
  - {deliver: Request, from: c1, to: n1}
  - {timer: replicate, node: n1}
  - {deliver: Reply, from: n1, to: c1}
"""


@pytest.fixture
def call(tmp_path):
    path = write(tmp_path, FILE)
    return lambda command, *options, target=path: splitbrain(command, target, *options, store=tmp_path / "runs")


@pytest.mark.costly
def test_a_run_repeats_and_names_its_skipped_steps(call):
    assert call("run", "--twice").code == 0
    said = call("run", "--json")
    (run,) = said.document["runs"]
    assert (said.code, run["verdicts"]["invariants"]["valid"]) == (0, True)
    assert "1 of the order's 7 steps was not possible and was skipped: step 3" in run["notes"]
    assert call("replay", "--json", target="@last").document["same"]
    assert [call(command, target="@last").code for command in ("report", "trace")] == [0, 0]
    assert "holds an interleaving (`order`), not a schedule of faults" in refused(call("why", target="@last"))


def test_a_run_says_that_its_duration_was_too_short(call):
    (run,) = call("run", "--duration", "1ms", "--json").document["runs"]
    assert "`duration` ended the order before step 1 of 7; make it longer" in run["notes"]


def test_a_replay_lists_the_held_messages(call, tmp_path):
    path = write(tmp_path, FILE.partition("  - {start")[0], "short.yaml")
    (held,) = call("replay", "--until", "4s", "--node", "n1", "--json", target=path).document["nodes"]["n1"]["coming"]
    assert held.startswith("held by the order from c1 (nth: 1): Request")


def test_ray_and_hunts_refuse_an_order(call):
    assert "only the simulator" in refused(call("run", "--fabric", "ray"))
    assert "only the simulator" in refused(call("replay", "--fabric", "ray", "--steer"))
    assert "leave it out to hunt" in refused(call("hunt"))
    call("run")
    assert "only the simulator" in refused(call("run", "--fabric", "ray", target="@last"))


def test_a_simulation_stops_before_a_deadline_and_lists_the_held_timer(tmp_path):
    simulation = library.simulate(write(tmp_path, FILE), store=tmp_path / "runs")
    simulation.run_for("1ms")
    assert ("timer", "n1", "election") in [(entry.kind, entry.node, entry.name) for entry in simulation.pending()]


@pytest.mark.parametrize(
    ("step", "error"),
    [
        ("{crash: c1}", "name a server"),
        ("{crash: n1, start: n1}", "exactly one"),
        ("{timer: election}", "needs the key 'node'"),
        ("{request: wrote, to: n1}", "no function 'wrote'"),
        ("{request: next, key: k, to: n1}", "name a function"),
    ],
)
def test_a_wrong_step_is_refused(call, tmp_path, step, error):
    assert error in refused(call("run", target=write(tmp_path, f"{FILE}  - {step}\n", "wrong.yaml")))
