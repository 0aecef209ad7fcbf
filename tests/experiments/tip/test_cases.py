"""What is tried of a file: its changes, and the sizes of its trigger."""

import pytest
from support.command import write

from splitbrain.experiments.define.spec.load import read_extended
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.capacity.tip.cases import cases_of, plan_of
from splitbrain.experiments.tools.capacity.tip.sizes import sizes_of
from splitbrain.experiments.tools.capacity.tip.trigger import step_in, trigger_of

FILE = """\
name: x
cluster: {nodes: 3}
system: raft
workload: {register: {clients: 10, rate: 10/s, timeout: 500ms}}
duration: 20s
chaos: STEPS
MORE
expect: ["slow: availability >= 1%"]
"""
STEPS = "[{at: 1s, crash: {nodes: n1}, for: 2s}]"
MATRIX = "matrix: {cluster.nodes: [3, 5], cluster.fsync: [1ms, 5ms], chaos.0.for: [1s]}"


def tree_of(folder, more, steps=STEPS):
    path = write(folder, FILE.replace("STEPS", steps).replace("MORE", more))
    return read_extended(path), path


def names(folder, more, **how):
    tree, path = tree_of(folder, more)
    return [case.name for case in cases_of(tree, path, {"chaos.0.for": "2s"}, **how)]


def test_each_change_is_tried_by_itself_and_what_the_file_has_anyway_only_once(tmp_path):
    variants = "variants: {fast: {}, slow: {cluster.fsync: 20ms}}\n"
    assert names(tmp_path, MATRIX) == ["as the file has it", "nodes=5", "fsync=5ms"]
    assert names(tmp_path, variants + MATRIX) == ["fast", "slow", "nodes=5", "fsync=5ms"], "the first variant, changed"


def test_combined_every_place_of_the_matrix_is_tried(tmp_path):
    tree, path = tree_of(tmp_path, MATRIX.replace(", chaos.0.for: [1s]", ""))
    cases = cases_of(tree, path, {}, combined=True)
    assert [case.name for case in cases] == [
        "nodes=3 fsync=1ms", "nodes=3 fsync=5ms", "nodes=5 fsync=1ms", "nodes=5 fsync=5ms",
    ]  # fmt: skip
    assert [case.is_single for case in cases] == [False, True, True, False]


@pytest.mark.parametrize(
    ("steps", "path"),
    [
        (STEPS, "chaos.0.for"),
        (
            "[{every: 5s, clock_freeze: {nodes: n1}, for: 1s}, {name: it, at: 1s, pause: {nodes: n2}, for: 1s}]",
            "chaos.1.for",
        ),
        ("{steps: [{at: 1s, pause: {nodes: n2}, for: 1s}]}", "chaos.steps.0.for"),
    ],
)
def test_the_only_step_that_begins_and_ends_is_the_trigger(tmp_path, steps, path):
    tree, file = tree_of(tmp_path, "", steps)
    trigger = trigger_of(tree, None)
    assert trigger.path == path
    (case,) = cases_of(tree, file, {})
    plan = plan_of(case, file, {trigger.path: trigger.sizes[0]})
    assert step_in(plan, trigger).for_ns in (1_000_000, 2_000_000), "a thousandth of the file's"


def test_sizes_are_round_a_tenth_apart_and_end_with_that_of_the_file():
    assert sizes_of("2s", "900ms") == ("910ms", "1s", "1.1s", "1.2s", "1.3s", "1.5s", "1.6s", "1.8s", "2s")
    assert sizes_of(2) == ("1", "1.1", "1.2", "1.3", "1.5", "1.6", "1.8", "2")
    assert (sizes_of("50%")[0], sizes_of("50%")[-1], len(sizes_of("10s"))) == ("0.051%", "50%", 73)


@pytest.mark.parametrize("value", ["minority", "-1s", True, None, 1, "0s"])
def test_what_has_no_size_is_refused(value):
    with pytest.raises(BadRequest, match="size"):
        sizes_of(value)
