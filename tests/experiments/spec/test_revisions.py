"""A stored file has a revision of the emulator. Every file runs with today's."""

import json
import shutil

import msgspec
import pytest
from support.command import refused, splitbrain
from support.debugging import written
from support.releases import RELEASED

from splitbrain.cluster.settings import ONLY_IN_PLANS
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.revision import FIRST_REVISION, REVISION
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.define.spec.finding_header import Header, comments_of
from splitbrain.experiments.results.opening import open_run

FILE = {
    "name": "plain",
    "cluster": {"nodes": 3},
    "system": {"dynamo": {"like": "cassandra"}},
    "workload": {"register": {"rate": "20/s"}},
    "duration": "1s",
    "check": ["linearizable"],
}
OLD_RUN = next(RELEASED.glob("4e8ac39/store/*-released-raft-*"))


def stored(folder, document, revision):
    """A finding of this revision."""
    file = written(folder, document)
    file.write_text(comments_of(Header(revision=revision)) + file.read_text())
    return file


@pytest.mark.parametrize("revision", range(FIRST_REVISION, REVISION + 1))
def test_a_lower_number_changes_no_plan_and_gets_one_warning(revision, tmp_path):
    variants = {"variants": {"small": {}, "large": {"cluster.nodes": 5}}}
    plain = load_spec(written(tmp_path, FILE | variants))
    spec = load_spec(stored(tmp_path, FILE | variants, revision))
    assert unfold(spec, fabric="sim") == unfold(plain, fabric="sim")
    expected = ["other-run"] if revision < REVISION else []
    assert [warning.name for warning in spec.warnings] == expected


def test_the_file_in_an_old_runs_folder_has_the_revision_of_its_plan():
    (warning,) = (each for each in load_spec(OLD_RUN / "experiment.yaml").warnings if each.name == "other-run")
    assert "is for revision 2 of the emulator" in warning.message


@pytest.mark.parametrize(
    "words", [("run",), ("replay",), ("sweep", "--over", "cluster.nodes=3"), ("hunt", "--runs", 1, "--jobs", 1)]
)
def test_commands_warn_of_a_lower_number_in_an_extended_file(words, tmp_path):
    (file := tmp_path / "mine.yaml").write_text(f"extends: {stored(tmp_path, FILE, 1).name}")
    said = splitbrain(words[0], file, *words[1:], store=tmp_path / "runs")
    assert " ".join(said.err.split()).count("is for revision 1 of the emulator") == 1


def test_new_writes_the_file_of_an_old_run_and_promises_no_digest(tmp_path):
    assert splitbrain("new", tmp_path / "again", "--from", OLD_RUN).code == 0
    assert "have changed since" in (tmp_path / "again.yaml").read_text()
    spec = load_spec(tmp_path / "again.yaml")
    assert "other-run" not in [warning.name for warning in spec.warnings]
    expected = msgspec.structs.replace(open_run(OLD_RUN).plan.cluster, **ONLY_IN_PLANS)
    assert unfold(spec, fabric="sim")[0].cluster == expected


@pytest.mark.parametrize("command", ["run", "validate", "replay", "hunt", "explore"])
def test_a_file_of_a_later_revision_gets_one_error(command, tmp_path):
    file = stored(tmp_path, FILE | {"a_later_key": 1}, REVISION + 1)
    error = " ".join(refused(splitbrain(command, file, store=tmp_path)).split())
    assert error.count(f"revision {REVISION + 1} of the emulator, and this is {REVISION}; upgrade") == 1
    assert "a_later_key" not in error


@pytest.mark.parametrize(("command", "name"), [("show", ""), ("run", "plan.json"), ("run", "experiment.yaml")])
def test_a_run_of_a_later_revision_is_refused(command, name, tmp_path):
    run = shutil.copytree(next(RELEASED.glob("d2d33dd/store/*-bully-*")), tmp_path / "run")
    plan = json.loads((run / "plan.json").read_text()) | {"defaults": REVISION + 1, "record": "a later level"}
    (run / "plan.json").write_text(json.dumps(plan))
    assert "upgrade splitbrain" in " ".join(refused(splitbrain(command, run / name, store=tmp_path)).split())
