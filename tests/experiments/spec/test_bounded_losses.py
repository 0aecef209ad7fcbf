"""The warning of limits on `writes_lost` that a register can't prove."""

from pathlib import Path

import pytest

from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.define.spec.warning_table import Warn

VARIANTS = {"a": {"workload": "register"}, "b": {"workload": "set"}}


def warns(line, **keys):
    file = {
        "name": "x",
        "cluster": {"nodes": 3},
        "system": "raft",
        "workload": "register",
        "duration": "5s",
        "final": {},
    }
    file = {key: value for key, value in (file | keys | {"expect": [line]}).items() if value is not None}
    return any(
        problem.name == Warn.LOWER_BOUND.label for problem in spec_of(tree_of(file, "x"), Path("x"), {}).warnings
    )


@pytest.mark.parametrize(
    "line",
    [
        "writes_lost == 0",
        "0 == writes_lost",
        "writes_lost <= 0",
        "writes_lost < 1",
        "5 >= writes_lost",
        "writes_lost + failed == 0",
        "writes_lost / ok < 1%",
        "ok - writes_lost >= 100",
        "writes_lost == 0 in 90% of runs",
    ],
)
def test_any_upper_limit_gets_it(line):
    assert warns(line)


@pytest.mark.parametrize("line", ["writes_lost > 0", "writes_lost != 0", "1 <= writes_lost", "failed == 0"])
def test_what_a_lower_bound_can_prove_does_not(line):
    assert not warns(line)


@pytest.mark.parametrize(
    ("keys", "is_warned"),
    [
        ({"workload": "set"}, False),
        ({"workload": "append"}, False),
        ({"workload": "siblings", "system": "dynamo"}, False),
        ({"workload": {"register": {"mix": {"read": "100%"}}}}, False),
        ({"workload": {"register": {"mix": {"cas": "100%"}}}}, True),
        ({"final": None}, False),
    ],
)
def test_it_needs_final_reads_and_writes_that_replace_each_other(keys, is_warned):
    assert warns("writes_lost == 0", **keys) == is_warned


@pytest.mark.parametrize(
    ("line", "is_warned"),
    [
        ("a: writes_lost == 0", True),
        ("b: writes_lost == 0", False),
        ("a.writes_lost + b.writes_lost == 0", True),
        ("a.writes_lost > b.writes_lost", False),
    ],
)
def test_only_the_variants_that_a_line_is_about_count(line, is_warned):
    assert warns(line, variants=VARIANTS) == is_warned
