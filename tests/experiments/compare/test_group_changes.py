"""What `list groups` says has changed between two groups, from hand-made entries of the index."""

import pytest

from splitbrain.experiments.compare.sides.history import GroupChange, History, changes_text
from splitbrain.experiments.results.store.index import Entry


def entry(**fields):
    usual = {"folder": "run", "state": "complete", "seed": 1, "digest": "d", "code": {"app.py": "1"}, "settings": "s"}
    return Entry(**usual | fields)


@pytest.mark.parametrize(
    ("after", "text"),
    [
        ([entry()], ""),
        ([entry(digest="other")], "other results from the same settings"),
        ([entry(digest="other", state="cut off")], ""),
        ([entry(digest="other", code={"app.py": "2"})], "code of app.py"),
        ([entry(code={"app.py": "1", "new.py": "1"})], ""),
        ([entry(release=("9.9", 9))], "code of splitbrain"),
        ([entry(seed=3, digest="other"), entry(seed=2)], "seeds 2..3"),
        ([entry(variant="x")], "with variant x"),
        ([entry(settings="other")], "a plan can't be read"),
    ],
)
def test_other_results_are_named_only_without_another_cause(tmp_path, after, text):
    before = [entry()]
    assert changes_text(History(tmp_path, before + after).changes(before, after)) == text


def test_the_text_has_three_settings_of_faults_after_the_others():
    faults = [GroupChange("setting", f"chaos.{step}.for", "1s", "2s") for step in range(5)]
    text = changes_text([*faults, GroupChange("setting", "cluster.fsync", "1ms", "7ms")])
    assert text == "fsync 1ms → 7ms; chaos.0.for 1s → 2s; chaos.1.for 1s → 2s; chaos.2.for 1s → 2s; 2 more of chaos"


def test_an_axis_names_its_new_and_its_dropped_values_unless_its_setting_is_named():
    axis = GroupChange("axis", "cluster.nodes", [3, 5], [5, 7])
    assert changes_text([axis]) == "with nodes 7, without nodes 3"
    assert changes_text([axis, GroupChange("setting", "cluster.nodes", 3, 7)]) == "nodes 3 → 7"
