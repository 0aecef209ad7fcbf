"""The advice on an invalid file keeps the meaning of what was typed."""

import pytest
from support.command import write

from splitbrain.experiments.define.spec.load import load_spec
from splitbrain.experiments.define.spec.problem import InvalidFile

FILE = "name: small\ndescription: größer\ncluster: {nodes: 3}\nsystem: raft\nduration: 6s\n"
WORKLOAD = "workload: register\n"


def messages(folder, more):
    with pytest.raises(InvalidFile) as raised:
        load_spec(write(folder, FILE + more + ("" if more.startswith("workload") else f"\n{WORKLOAD}")))
    return [problem.message for problem in raised.value.problems]


@pytest.mark.parametrize(
    ("more", "ending"),
    [
        ("workload: {register: {rate: 1,000/s}}", "without a comma: 1000/s, or decimals with a point: 1.000/s"),
        ("workload: {register: {keys: 1,000,000}}", "without a comma: 1000000"),
        ("workload: {register: {timeout: 1,500ms}}", "without a comma: 1500ms, or decimals with a point: 1.500ms"),
        ("workload: {register: {timeout: 0,500s}}", "write decimals with a point: 0.500s"),
        ("chaos: [{name: größer, at: 1,5s, kill: n1}]", "write decimals with a point: 1.5s"),
        ("expect: [availability > 99,9%]", "write decimals with a point: availability > 99.9%"),
        ("expect: [latency_p99_ms < 1,500ms]", "< 1500ms, or decimals with a point: latency_p99_ms < 1.500ms"),
        ("matrix: {cluster.fsync: [1,5ms]}", "write decimals with a point: 1.5ms"),
        ("chaos: [{every: 1s, count:2, for: 500ms, kill: leader}]", "write a colon and a space: count: 2"),
        ("chaos: [{every: 1s, count=2, for: 500ms, kill: leader}]", "write a colon and a space: count: 2"),
        ("chaos: [{at: 1s, for 500ms, kill: leader}]", "write a colon and a space: for: 500ms"),
        ("expect: [availability > 99.99999]", "99.99999%"),
    ],
)
def test_a_slip_gets_one_error_with_the_typed_value(tmp_path, more, ending):
    (message,) = messages(tmp_path, more)
    assert message.rstrip('"').endswith(ending)


@pytest.mark.parametrize(
    ("more", "wrong"),
    [
        ("chaos: [{every: 1s, count2, for: 500ms, kill: leader}]", "null"),
        ("chaos: [{at: 1s, for: 1s, delay: {nodes: n1, time_us: 500}}]", "500ms"),
        ("chaos: [{at_ms: 500, for: 1s, kill: n1}]", "500s"),
        ("chaos: [{at: 1s, start: 2s, every: 3s, for: 500ms, kill: n1}]", "write the step as"),
    ],
)
def test_no_advice_drops_or_changes_a_value(tmp_path, more, wrong):
    assert wrong not in " ".join(messages(tmp_path, more))


def test_a_list_needs_no_spaces(tmp_path):
    spec = load_spec(write(tmp_path, FILE + WORKLOAD + "matrix: {workload.register.keys: [1,200]}"))
    assert [point.matrix["workload.register.keys"] for point in spec.points] == [1, 200]
