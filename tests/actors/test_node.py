"""The class `Actor`."""

import pytest

from splitbrain.nodes import Actor


@pytest.mark.parametrize("table", ["handlers", "timers"])
def test_a_table_that_is_no_mapping_is_named_in_the_error(table):
    with pytest.raises(TypeError, match=f"Echo.{table} must be a mapping to methods"):
        type("Echo", (Actor,), {table: ("tick",)})
