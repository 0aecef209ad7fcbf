"""Faults' details are shown in plain words; the recorded text stays."""

import inspect

import pytest

from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.user_fault import built_in_wording
from splitbrain.cluster.journal import FaultInjected
from splitbrain.experiments.measure.recording.fault_details import shown_detail


@pytest.mark.parametrize("fault", [fault for fault in FAULTS if built_in_wording(fault).rewords])
def test_each_replaced_phrase_is_one_that_its_fault_records(fault: str) -> None:
    source = inspect.getsource(inspect.getmodule(FAULTS[fault]))
    phrase = built_in_wording(fault).rewords[0]
    assert any(phrase in line for line in source.splitlines() if "rewords=" not in line and "return " in line)


def test_a_table_shows_plain_words_and_ranges() -> None:
    fault = FaultInjected(0, "corrupt", 0, (0, 1, 2), "n1,n2,n3 20% spoiled")
    assert shown_detail(fault) == "n1..n3 20% of messages corrupted"
