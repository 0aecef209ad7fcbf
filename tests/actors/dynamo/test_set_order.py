"""A client sorts the elements of a set by their encodings, whatever their types."""

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.actors.protocols.dynamo.client import _union

ELEMENTS = (st.integers(0, 2**64 - 1), st.integers(-200, 200), st.integers(0, 3) | st.booleans() | st.text(max_size=1))


@pytest.mark.costly
@given(st.one_of(st.lists(st.lists(elements), max_size=3) for elements in ELEMENTS))
def test_a_union_has_each_element_once_in_the_order_of_encodings(siblings) -> None:
    union = _union(tuple(siblings))
    encoded = list(map(msgspec.msgpack.encode, union))
    assert encoded == sorted(set(encoded))
    assert set(union) == {element for sibling in siblings for element in sibling}
