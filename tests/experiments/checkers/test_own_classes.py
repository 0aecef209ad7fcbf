"""An own check recognises the objects in a final state by their classes."""

from dataclasses import make_dataclass

import pytest

from splitbrain import run
from splitbrain.cluster.final_state import decoded

ROWS = """
from dataclasses import dataclass
from typing import NamedTuple
from splitbrain.nodes import Service

@dataclass
class Charge:
    order: int

class Fee(Charge):
    pass

class Debit(NamedTuple):
    order: int

class Credit(NamedTuple):
    order: int

class Rows(Service):
    def start(self):
        self.rows = [Charge(1), Fee(2), Debit(3), Credit(4)]

    def on_pay(self, key, order):
        pass
"""
CHECK = """
    found = []
    for row in run.server("bank1").rows:
        match row:
            case Charge(order) | Credit(order):
                found.append((order, isinstance(row, Charge), type(row).__name__))
    assert not found, found
"""


@pytest.mark.costly
@pytest.mark.parametrize(
    "head",
    [
        f"{ROWS}\ndef own(run):",
        "from rows import Charge, Credit\ndef own(run):",
        "def own(run):\n    from rows import Charge, Credit",
    ],
    ids=["defined", "imported", "imported-inside"],
)
def test_isinstance_and_match_find_the_rows(tmp_path, head):
    (tmp_path / "rows.py").write_text(ROWS)
    (tmp_path / "own.py").write_text(head + CHECK)
    experiment = {"name": "rows", "services": {"bank": {"use": f"{tmp_path}/rows.py:Rows"}}, "duration": "100ms"}
    experiment |= {"workload": {"calls": {"rate": "10/s", "mix": {"pay": "100%"}}}, "check": [f"{tmp_path}/own.py:own"]}
    (result,) = run(experiment, store=tmp_path / "runs").runs
    assert result.verdicts["own"].reason == "[(1, True, 'Charge'), (2, True, 'Fee'), (4, False, 'Credit')]"


def test_a_row_with_a_private_field_equals_its_copy():
    row = make_dataclass("Row", ["order", "_note"])
    copy = decoded('{"$object": "Row", "fields": {"order": 1}}', find_class=lambda _: row)
    assert isinstance(copy, row)
    assert row(1, "") == copy
    assert row(2, "") != copy
