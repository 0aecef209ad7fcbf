"""Writes that lost to older ones, against the definition: every write and every read of its key."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.metrics.clocks import lost_to_older

TIMES = st.tuples(st.integers(0, 12), st.integers(1, 6))


@st.composite
def histories(draw):
    """Writes of 1, 2, ... and reads that show any of them, at any time."""
    writes = draw(st.lists(TIMES, min_size=1, max_size=5))
    reads = draw(st.lists(st.tuples(TIMES, st.integers(1, len(writes))), max_size=5))
    asked = [("write", value, None, times) for value, times in enumerate(writes, 1)]
    asked += [("read", None, value, times) for times, value in reads]
    return [
        Operation(
            process=place,
            node=9,
            workload="register",
            function=function,
            key="k1",
            value=value,
            invoke_ns=begin,
            intended_ns=begin,
            return_ns=begin + lasts,
            outcome="ok",
            result=result,
        )
        for place, (function, value, result, (begin, lasts)) in enumerate(asked)
    ]


@pytest.mark.costly
@given(histories())
def test_a_write_is_lost_if_a_later_read_shows_one_that_had_ended_before_it(history):
    writes = {one.value: one for one in history if one.function == "write"}
    lost = {
        value
        for value, write in writes.items()
        for read in history
        if read.function == "read"
        and read.invoke_ns > write.return_ns
        and writes[read.result].return_ns < write.invoke_ns
    }
    assert len(lost_to_older(history)) == len(lost)
