"""A key without a value."""

import pytest

from splitbrain.experiments.define.spec.load import load_spec
from splitbrain.experiments.define.spec.problem import InvalidFile

FILE = "name: blank\ncluster: {nodes: 3}\nduration: 10s\nsystem:\n  raft:\nworkload:\n  register:\n"


def load(folder, more):
    (folder / "blank.yaml").write_text(FILE + more)
    return load_spec(folder / "blank.yaml")


BLANK_FOR = "chaos:\n  - at: 2s\n    for:\n    crash: {nodes: n1}\n"


def blanks_in(problems):
    return [problem.path for problem in problems if "it has no value" in problem.message]


def test_a_forgotten_value_in_a_step_is_an_error(tmp_path):
    with pytest.raises(InvalidFile) as raised:
        load(tmp_path, BLANK_FOR)
    assert blanks_in(raised.value.problems) == ["chaos[0].for"]


@pytest.mark.parametrize(
    ("more", "path"),
    [
        ("    rate:\n", "workload.register.rate"),
        ("variants:\n  open:\n    workload.register.rate:\n", "workload.register.rate"),
        ("final:\n", "final"),
    ],
)
def test_other_forgotten_values_get_a_warning(tmp_path, more, path):
    assert blanks_in(load(tmp_path, more).warnings) == [path]


@pytest.mark.parametrize("more", ["", "variants:\n  base:\n", "    rate: null\n"])
def test_no_settings_and_null_get_none(tmp_path, more):
    assert blanks_in(load(tmp_path, more).warnings) == []
