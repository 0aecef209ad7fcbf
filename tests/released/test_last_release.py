"""The last release's own files, unedited and so with today's defaults, run as `record_files.py` saw them run.

A row in `CHANGES` protects only files that have the key `defaults`. So it excuses nothing here; `corrected.yaml` does.
"""

import json
import lzma
import subprocess
import sys

import pytest
from support.releases import RELEASED, RELEASES, assert_none_lost, observed

from splitbrain.experiments.define.defaults import values_at

LAST = RELEASES[-1]
RECORDED = json.loads(lzma.decompress((RELEASED / LAST / "files.json.xz").read_bytes()))
PREVIEWS = [step for step in RECORDED["facts"] if step.startswith("preview ")]
NUMBER = "experiments.define.spec.models:ExperimentFile.defaults "


def lost_facts(steps, folder, files=RECORDED["files"]):
    today = observed(json.dumps({"files": files, "steps": steps}), folder)
    return {(LAST, step): set(RECORDED["facts"][step]) - today[step] for step in steps}


def has_digest(facts):
    return any(fact.startswith("digest = ") for fact in facts)


def test_only_a_correction_changes_a_default():
    """This covers the settings that no file uses, and new settings that switch a behaviour on."""
    released = set((RELEASED / LAST / "settings.txt").read_text().splitlines())
    today = subprocess.check_output([sys.executable, RELEASED / "settings.py"], text=True).splitlines()
    (number,) = (line for line in released if line.startswith(NUMBER))
    changed = {line.split()[0] for line in released - {number, *today}}
    assert_none_lost({(LAST, "defaults"): changed | set(values_at(int(number.removeprefix(NUMBER))))})


def test_only_a_correction_changes_a_files_runs(tmp_path):
    lost = lost_facts(PREVIEWS, tmp_path)
    assert_none_lost(lost)
    moved = [step.removeprefix("preview ") for (_, step), facts in lost.items() if has_digest(facts)]
    whole_runs = {step.split()[1]: step for step in RECORDED["facts"] if step.startswith("run ")}
    unrecorded = " ".join(file for file in moved if file not in whole_runs)
    assert not unrecorded, f"with {LAST}'s Python, run tests/released/record_files.py {RELEASED / LAST} {unrecorded}"
    assert_none_lost(lost_facts([whole_runs[file] for file in moved], tmp_path))


def test_the_whole_catalogue_is_recorded():
    """`record_files.py` leaves out what the release refuses, so a broken installation would record nothing."""
    catalogue = {name for name in RECORDED["files"] if name.startswith("catalog/") and name.endswith(".yaml")}
    assert {f"preview {name}" for name in catalogue} <= set(PREVIEWS)
    assert sum(has_digest(RECORDED["facts"][step]) for step in PREVIEWS) > 100


def test_a_heal_that_is_a_millisecond_late_moves_the_digest(tmp_path):
    file = "docs/reference/commands/first.yaml"
    edited = RECORDED["files"][file].replace("leader}, for: 5s", "leader}, for: 5001ms")
    with pytest.raises(pytest.fail.Exception, match=r"lost 2 facts: chaos\[0\]\.for_ns = 5000000000; digest = "):
        assert_none_lost(lost_facts([f"preview {file}"], tmp_path, {file: edited}))
