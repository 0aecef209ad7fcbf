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
        ("matrix:\n", "matrix"),
        ("scenarios:\n", "scenarios"),
    ],
)
def test_other_forgotten_values_are_errors_too(tmp_path, more, path):
    with pytest.raises(InvalidFile) as raised:
        load(tmp_path, more)
    assert blanks_in(raised.value.problems) == [path]


@pytest.mark.parametrize("more", ["", "variants:\n  base:\n", "    rate: null\n"])
def test_no_settings_and_null_are_valid(tmp_path, more):
    assert load(tmp_path, more).points


def test_a_forgotten_count_does_not_remove_its_region(tmp_path):
    with pytest.raises(InvalidFile, match="whole number"):
        load(tmp_path, "variants:\n  a:\n    cluster.regions:\n      us-east-1: 3\n      eu-west-1:\n")


@pytest.mark.parametrize(("path", "text"), [("final", ""), ("workload.register", "{rate: }")])
def test_a_forgotten_value_on_the_command_line_is_an_error(tmp_path, path, text):
    with pytest.raises(InvalidFile, match="it has no value"):
        load_spec(load(tmp_path, "").path, {path: text})


OLD_FINDING = "# finding: 1\n# violation: failed <= 5%\n# revision: 9\n"


@pytest.mark.parametrize(("name", "header"), [("found.yaml", OLD_FINDING), ("s0123abcd.yaml", "")])
def test_a_stored_file_still_opens_with_what_its_release_accepted(tmp_path, name, header):
    (tmp_path / name).write_text(header + FILE + "final:\nexpect: [failed <= 5%]\n")
    file = load_spec(tmp_path / name).points[0].file
    assert (file.final, list(file.expect)) == (None, ["failed <= 5%"])
