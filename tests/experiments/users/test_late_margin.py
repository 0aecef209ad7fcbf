"""`late_margin` takes no name that a user's code has."""

import pytest
from support.command import splitbrain
from support.stores.listing import runs

from splitbrain.experiments.results.store.users import load_table

CODE = """
from splitbrain.actors.settings import DurationNs
from splitbrain.actors.workload import Call, Workload

class Mine(Workload, frozen=True):
    functions = ("write",)
    {field}

    def call(self, rng, unique, seen):
        assert {test}
        return Call("write", "k", unique)
"""


def run(folder, workload):
    text = f"name: margin\nsystem: dynamo\ncluster: {{nodes: 3}}\nduration: 1s\ncheck: []\nworkload: {{{workload}}}\n"
    (folder / "file.yaml").write_text(text)
    return splitbrain("run", folder / "file.yaml", store=folder / "runs")


@pytest.mark.parametrize("margin", ["0s", "-1s", "5"])
def test_a_margin_is_a_time_above_0(margin, tmp_path):
    said = run(tmp_path, f"register: {{late_margin: {margin}}}")
    assert (said.code, "late_margin" in said.err) == (2, True)


@pytest.mark.costly
@pytest.mark.parametrize(
    ("field", "value", "test"),
    [
        ("late_margin: int = 1", "7", "self.late_margin == 7"),
        ("late_margin_ns: DurationNs = 5", "0s", "self.late_margin_ns == 0"),
        ("late_margin_ns: DurationNs | None = None", "null", "self.late_margin_ns is None"),
    ],
)
def test_a_field_of_the_user_keeps_its_meaning(field, value, test, tmp_path):
    (tmp_path / "mine.py").write_text(CODE.format(field=field, test=test))
    said = run(tmp_path, f"use: 'mine.py:Mine', with: {{rate: 20/s, late_margin: {value}}}")
    assert said.code == 0, said.err
    (stored,) = runs(tmp_path / "runs")
    table = load_table(stored)
    assert table.downtime_ms(table.groups()) == 0
