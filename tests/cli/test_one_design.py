"""The commands that follow the run of a file with one design."""

import pytest
from support.command import splitbrain

pytestmark = pytest.mark.slow

DESIGN = "name: one\ncluster: {nodes: 3}\nsystem: dynamo\nworkload: {register: {rate: 5/s}}\n"


def screen_after(folder, keys, *words):
    (folder / "one.yaml").write_text(DESIGN + keys)
    assert splitbrain("run", str(folder / "one.yaml"), "--jobs", "1", store=folder / "runs").code == 0
    result = splitbrain(*words, store=folder / "runs")
    assert result.code == 0, result.err
    return result.out


def test_compare_takes_a_side_that_is_only_a_baseline(tmp_path):
    assert "\npacket-loss " in screen_after(tmp_path, "scenarios: common", "compare", "@last-group")


@pytest.mark.parametrize("length", ["", ", for: 3s"])
def test_why_lists_only_a_heal_within_the_run(tmp_path, length):
    keys = f"duration: 8s\nmax_affected: all\nchaos: [{{at: 3s, kill: {{nodes: [n1, n2]}}{length}}}]"
    out = screen_after(tmp_path, keys, "why", "@last-group", "--json")
    assert "kill: " in out
    assert ("kill healed" in out) == bool(length)
