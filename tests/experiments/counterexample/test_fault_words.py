"""The sentences for faults agree with the number of their nodes."""

import pytest
from msgspec.structs import replace
from support.command import SMALL

from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.define.spec.document import parse
from splitbrain.experiments.measure.recording import FaultRecord
from splitbrain.experiments.measure.recording.sides import Sides
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.search.counterexample.fault_words import beginning, ending

TOPOLOGY = topology_of(plan_of(parse(SMALL, "small.yaml").plain()))


def record(fault: str, nodes: tuple[int, ...], detail: str) -> FaultRecord:
    return FaultRecord(number=0, fault=fault, planned_ns=0, injected_ns=0, healed_ns=1, nodes=nodes, detail=detail)


def test_each_fault_has_a_start_and_an_end_that_differ():
    for name in FAULTS:
        fault = record(name, (0,), "n1 {braces}")
        assert beginning(fault, TOPOLOGY) != ending(fault, TOPOLOGY)


@pytest.mark.parametrize(
    ("fault", "nodes", "detail", "sentence"),
    [
        ("crash", (0,), "n1", "n1 crashes"),
        ("crash", (0, 2), "n1,n3", "n1, n3 crash"),
        ("loss", (1,), "n2 30% lost, outgoing", "links of n2 begin to lose messages (30% lost, outgoing)"),
        ("clock_drift", (1,), "n2 +1,000 ppm", "the clock of n2 begins to drift (+1,000 ppm)"),
        ("Flood", (0,), "n1 twice", "the Flood begins: n1 twice"),
    ],
)
def test_a_fault_begins_with_a_sentence(fault, nodes, detail, sentence):
    assert beginning(record(fault, nodes, detail), TOPOLOGY) == sentence


def test_a_one_way_partition_begins_with_its_direction():
    cut = replace(record("partition", (0,), "n1 <-x- n2,n3"), split=Sides(("n1",), "<-x-", ("n2", "n3")))
    assert beginning(cut, TOPOLOGY) == "a one-way partition drops messages from n2, n3 to n1"
