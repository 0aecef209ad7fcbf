"""Calls that come in any order are made in that of their numbers."""

from functools import partial

from hypothesis import given
from hypothesis import strategies as st

from splitbrain.cluster.ray_fabric.hosts.in_order import InOrder


@given(st.permutations(range(8)))
def test_each_call_waits_for_those_before_it(coming: list[int]) -> None:
    calls, made = InOrder(), list[int]()
    for place, number in enumerate(coming, start=1):
        calls.take(number, partial(made.append, number))
        without_a_gap = next((missing for missing in range(8) if missing not in coming[:place]), 8)
        assert made == list(range(without_a_gap))
