"""When a hunt trusts another machine's result."""

import pytest
from msgspec.structs import replace

from splitbrain.experiments.tools.search.hunt.attempt import Attempt
from splitbrain.experiments.tools.search.hunt.other_machines import difference_of

PASSED = Attempt(seed=7, violated={}, programs="dash=1 db=2")
FAILED = replace(PASSED, violated={"servers-up": "n1 exited"})
LOST = Attempt(seed=7, violated={}, lost="no db")


@pytest.mark.parametrize("attempt", [PASSED, FAILED, LOST])
def test_the_same_result_is_trusted(attempt):
    assert difference_of(replace(attempt, wall_s=9), attempt) is None


@pytest.mark.parametrize(
    ("there", "here", "words"),
    [
        (LOST, PASSED, "can't run seed 7, but this one can: no db"),
        (FAILED, LOST, "but this one can't: no db"),
        (replace(PASSED, programs="dash=1 db=3"), PASSED, "it runs db=3 where this one runs db=2"),
        (replace(FAILED, programs="dash=1"), PASSED, "it runs nothing where this one runs db=2"),
        (FAILED, PASSED, "another result"),
    ],
)
def test_a_difference_is_named(there, here, words):
    assert words in difference_of(there, here)
