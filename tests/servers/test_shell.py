"""What is decided about commands and damaged files without a container: settings, restarts, verdicts and trust."""

from types import SimpleNamespace
from unittest.mock import Mock

import msgspec
import pytest

from splitbrain.actors.real.events import (
    Answering,
    ProcessExited,
    ServerNotReady,
    ShellEnded,
    ShellStarted,
    StopAllowed,
)
from splitbrain.chaos.faults.command import Command
from splitbrain.cluster.journal import NodeStarted
from splitbrain.cluster.models.node_impairments import NodeImpairments
from splitbrain.cluster.real_primitives import FAULT_OF, UnsupportedPrimitive, check_impairments
from splitbrain.cluster.shell import Shell
from splitbrain.experiments.measure.recording.shell_runs import excused_failures
from splitbrain.experiments.run.kept_code import running_code_of
from splitbrain.experiments.run.runner import setup_of
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.debug.debugger.target import needs_trust

FILE = {"name": "real", "cluster": {"nodes": 3}, "system": "etcd", "workload": "register", "duration": "9s"}
EXIT, UNREADY = ProcessExited("store", 1), ServerNotReady(1, True, "", "")
DAMAGE = ShellStarted(1, "flip *", may_fail=False, is_damage=True)
ALLOWED, ENDED = StopAllowed((1,), within_ns=1), ShellEnded(1, 0, "")
LATER = [(0, ALLOWED), (1, ENDED), (1, Answering())]  # each event takes 1 ns, so the next one is too late


@pytest.mark.parametrize("events", [(EXIT, ShellEnded(1, 0, "")), (ShellEnded(1, 0, ""), EXIT)])
def test_a_server_restarts_once_when_it_has_exited_and_the_commands_have_ended(events):
    control = Mock(now_ns=0)
    shell = Shell(control, Mock())
    shell.run((0,), "stop", timeout_ns=1, may_fail=False)
    shell.restart_exited((0, 1))
    restarts = []
    for event in (*events, EXIT):
        shell.observe(0, event)
        restarts.append(control.crash.call_count)
    assert restarts == [0, 1, 1]


@pytest.mark.parametrize(
    ("events", "excused"),
    [
        ([(0, EXIT), (0, ALLOWED), (0, EXIT), (1, EXIT)], [2]),
        ([(0, DAMAGE), (0, ShellEnded(1, 0, "")), (0, UNREADY), (1, EXIT)], [2]),
        ([(0, DAMAGE), (0, ShellEnded(1, 1, "no file matches")), (0, EXIT)], []),
        ([(0, ALLOWED), (0, EXIT), (1, UNREADY)], [1, 2]),
        ([(0, ALLOWED), (0, EXIT), (0, Answering()), (1, UNREADY)], [1]),
        ([*LATER, (0, EXIT)], []),
        ([*LATER, (0, UNREADY)], []),
        ([*LATER, (0, ProcessExited("store", -11))], []),
        ([*LATER, (0, ProcessExited("store", 143)), (1, ProcessExited("store", 0))], [3]),
        ([(0, ALLOWED), (1, ENDED), (0, EXIT), (0, NodeStarted(1, "all")), (0, EXIT)], [2, 4]),
        ([(0, ALLOWED), (1, ENDED), (0, EXIT), (0, Answering()), (0, EXIT)], [2]),
        ([(0, DAMAGE), (0, ALLOWED), (0, ENDED), (0, Answering()), (0, EXIT)], [4]),
    ],
)
def test_which_failures_are_excused(events, excused):
    observed = [SimpleNamespace(time_ns=index, node=node, event=event) for index, (node, event) in enumerate(events)]
    assert [seen.time_ns for seen in excused_failures(Mock(events=observed))] == excused


@pytest.mark.parametrize(
    ("field", "reason"),
    [("cpu_extra_ns", "only emulated nodes"), ("clock_offset_ns", "Go programs"), ("fsync_extra_ns", "acts_like")],
)
def test_a_primitive_without_effect_is_refused(field, reason):
    with pytest.raises(UnsupportedPrimitive, match=f"{field} doesn't reach n1: .*{reason}"):
        check_impairments(setup_of(plan_of(FILE), name="real"), 0, NodeImpairments(**{field: 1}))


def test_each_impairment_is_checked():
    of_stops = {"keeps_writes", "resets", "is_silent", "refuses_requests"}
    assert set(NodeImpairments.__struct_fields__) - FAULT_OF.keys() == {"injection", *of_stops}


def test_commands_are_the_users_code(tmp_path):
    document = FILE | {"chaos": [{"at": "1s", "sequence": [{"command": {"nodes": "n1", "run": "a", "at_heal": "b"}}]}]}
    (tmp_path / "plan.json").write_bytes(msgspec.json.encode(plan_of(document)))
    (tmp_path / "finding.yaml").write_bytes(msgspec.json.format(msgspec.json.encode(document)))
    assert needs_trust(tmp_path / "plan.json") == needs_trust(tmp_path / "finding.yaml") == ["a", "b"]
    lines = []
    with running_code_of(tmp_path, say=lines.append):
        assert lines == [f"executing the command of a fault: {command!r}" for command in "ab"]


def test_the_bootstrap_of_a_built_in_server_is_the_users_code(tmp_path):
    (tmp_path / "plan.json").write_bytes(msgspec.json.encode(plan_of(FILE | {"system": {"etcd": {"bootstrap": "a"}}})))
    assert needs_trust(tmp_path / "plan.json") == ["a"]
    lines = []
    with running_code_of(tmp_path, say=lines.append):
        assert lines == ["executing the bootstrap command: 'a'"]


@pytest.mark.parametrize(
    ("keys", "excused"), [({}, (1,)), ({"may_stop": "all"}, (0, 1, 2)), ({"may_stop": "nobody"}, ())]
)
def test_a_command_may_stop_only_its_own_servers_unless_it_says_otherwise(keys, excused):
    control = Mock(topology=Mock(servers=range(3)))
    Command(nodes=("n2",), run="true", **keys).inject(control, lambda _: (1,), Mock())
    assert control.shell.run.call_args.kwargs["may_stop"] == excused


def test_stops_are_allowed_before_any_command_starts():
    events = []
    shell = Shell(Mock(now_ns=0), lambda _, event: events.append(type(event)))
    shell.run((0, 1), "stop", timeout_ns=1, may_fail=False, may_stop=(0, 1))
    assert events == [StopAllowed, StopAllowed, ShellStarted, ShellStarted]
