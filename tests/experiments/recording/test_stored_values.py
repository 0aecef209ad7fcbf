"""Values come back from a run's files as they were."""

from hypothesis import given
from hypothesis import strategies as st

from splitbrain.experiments.measure.recording.stored_values import to_json, value_of

ATOMS = st.none() | st.booleans() | st.integers(-(2**63), 2**63 - 1) | st.text(max_size=5)


@given(ATOMS | st.recursive(ATOMS, lambda inner: st.lists(inner, max_size=3).map(tuple), max_leaves=8))
def test_tuples_in_tuples_stay_so(value):
    assert value_of(to_json(value)) == value
