"""The warning about a repair at a spare."""

from pathlib import Path

import pytest

from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import spec_of


def warns(word, system, *chaos):
    """Whether a warning has this word. The steps are a second apart."""
    steps = [{"at": f"{second}s"} | step for second, step in enumerate(chaos, start=2)]
    file = {"name": "x", "cluster": {"nodes": 5}, "system": system, "duration": "20s", "chaos": steps}
    file["workload"] = {"register": {"rate": "10/s"}}
    return any(word in problem.message for problem in spec_of(tree_of(file, "x"), Path("x"), {}).warnings)


@pytest.mark.parametrize(
    ("settings", "chaos", "is_warned"),
    [
        ({}, [{"repair": "n5"}], True),
        ({}, [{"repair": "n5"}, {"add_node": "n5"}], True),
        ({}, [{"add_node": "n5"}, {"repair": "n5"}], False),
        ({}, [{"repair": "all"}], False),
        ({"join_after": "1s"}, [{"repair": "n5"}], False),
        ({"join_after": "9s"}, [{"repair": "n5"}], True),
    ],
)
def test_a_repair_at_a_spare_is_warned_of_until_it_may_have_joined(settings, chaos, is_warned):
    assert warns("nothing is repaired", {"dynamo": {"spares": 1} | settings}, *chaos) == is_warned
