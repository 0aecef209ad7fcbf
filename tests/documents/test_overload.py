"""docs/systems/overload.md does what it shows, and names every cure."""

import re
from pathlib import Path

from splitbrain.actors.services.hot_keys.likes import CURES as HOT_KEY_CURES
from splitbrain.actors.services.overload.service import CURES
from splitbrain.experiments.define.spec.load import read_extended
from splitbrain.experiments.tools.capacity.tip.cases import cases_of
from splitbrain.experiments.tools.capacity.tip.trigger import trigger_of

PAGE = (Path(__file__).parents[2] / "docs/systems/overload.md").read_text()


def test_every_cure_is_named():
    named = set(re.findall(r"`(\w+)", PAGE))
    assert {*CURES, "retry", *HOT_KEY_CURES} - {"none"} <= named


def test_the_example_has_a_trigger_and_a_case_for_each_value(tmp_path):
    file = tmp_path / "shop.yaml"
    file.write_text(re.search(r"```yaml\n# shop.yaml\n(.*?)```", PAGE, flags=re.S)[1])
    tree = read_extended(file)
    assert trigger_of(tree, None).path == "chaos.0.for"
    changes = ["attempts=1", "shop.queue=8", "shop.deadlines=true"]
    assert [case.name for case in cases_of(tree, file, {})][1:] == changes
