"""The last release's own files, unedited and so with today's defaults, run as `record_files.py` saw them run."""

import json
import lzma

import pytest
from support.releases import LAST, LAST_REVISION, RAISE_REVISION, assert_none_lost, observed

from splitbrain.experiments.define.revision import REVISION

RECORDED = json.loads(lzma.decompress((LAST / "files.json.xz").read_bytes()))
PREVIEWS = list(RECORDED["facts"])
FIRST = "docs/reference/commands/first.yaml"


def previewed(steps, folder, files=RECORDED["files"]):
    return observed(json.dumps({"files": files, "steps": steps}), folder)


def assert_same_runs(today):
    assert_none_lost({step: set(RECORDED["facts"][step]) - facts for step, facts in today.items()}, RAISE_REVISION)


@pytest.mark.costly
def test_each_file_starts_and_only_a_new_revision_changes_its_runs(tmp_path):
    today = previewed(PREVIEWS, tmp_path)
    assert [step for step, facts in today.items() if not facts] == [], "see standard error"
    if REVISION == LAST_REVISION:
        assert_same_runs(today)


def test_the_whole_catalogue_is_recorded():
    """`record_files.py` leaves out what the release refuses, so a broken installation would record nothing."""
    catalogue = {name for name in RECORDED["files"] if name.startswith("catalog/") and name.endswith(".yaml")}
    assert {f"preview {name}" for name in catalogue} <= set(PREVIEWS)
    assert sum(fact.startswith("digest = ") for step in PREVIEWS for fact in RECORDED["facts"][step]) > 100


@pytest.mark.costly
@pytest.mark.skipif(REVISION != LAST_REVISION, reason="the recorded digests are those of another revision")
def test_a_heal_that_is_a_millisecond_late_moves_the_digest(tmp_path):
    edited = RECORDED["files"][FIRST].replace("leader}, for: 5s", "leader}, for: 5001ms")
    lost = r"lost 2 facts: chaos\[0\]\.for_ns = 5000000000; digest = .*\n.*raise REVISION, and write the upgrade step"
    with pytest.raises(pytest.fail.Exception, match=lost):
        assert_same_runs(previewed([f"preview {FIRST}"], tmp_path, {FIRST: edited}))
