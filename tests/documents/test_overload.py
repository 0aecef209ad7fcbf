"""docs/systems/overload.md does what it shows, and names every cure."""

import re
from pathlib import Path

import splitbrain
from splitbrain.actors.services.hot_keys.likes import CURES as HOT_KEY_CURES
from splitbrain.actors.services.overload.service import CURES
from splitbrain.experiments.spec.load import read_extended
from splitbrain.experiments.tip.cases import cases_of
from splitbrain.experiments.tip.trigger import trigger_of

PAGE = (Path(__file__).parents[2] / "docs/systems/overload.md").read_text()


def test_two_cures_help_a_service_of_ones_own(tmp_path):
    blocks = dict(re.findall(r"```(?:python|yaml)\n# (careful\.\S+)\n(.*?)```", PAGE, flags=re.S))
    assert set(blocks) == {"careful.py", "careful.yaml"}
    for name, code in blocks.items():
        (tmp_path / name).write_text(code)
    runs = splitbrain.run(tmp_path / "careful.yaml", store=tmp_path / "runs")
    assert runs.ok, runs.expect


def test_every_cure_is_in_a_table():
    named = set(re.findall(r"^\| `(\w+)", PAGE, flags=re.M))
    assert {*CURES, "retry", *HOT_KEY_CURES} - {"none"} <= named


def test_the_answer_that_is_shown_has_the_cases_of_the_file_that_is_shown(tmp_path):
    file = tmp_path / "shop.yaml"
    file.write_text(re.search(r"```yaml\n# shop.yaml\n(.*?)```", PAGE, flags=re.S)[1])
    tree = read_extended(file)
    assert trigger_of(tree, None).path == "chaos.0.for"
    assert [case.name for case in cases_of(tree, file, {})] == re.findall(r"^(\S.*?)  .* s  .*[·█]$", PAGE, flags=re.M)
