"""A stored run is rerun with today's emulator, and the user learns when that gives another run."""

import json
import shutil

import pytest
import yaml
from support.command import SMALL, splitbrain, write
from support.debugging import session_of
from support.releases import RELEASED

from splitbrain.experiments.define.revision import FIRST_REVISION, REVISION
from splitbrain.experiments.define.spec.finding_header import Header, header_of
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store.checksums import CHECKSUMS
from splitbrain.experiments.tools.search.counterexample.finding import write_finding
from splitbrain.experiments.tools.search.hunt.hunting import read_target
from splitbrain.experiments.tools.testing.hunts import Counterexamples

OLD = REVISION - 1
MADE_BY = f"made by revision {OLD} of the emulator, and this is revision {REVISION}"
DIFFERS = f"the rerun differs from the stored run, which was {MADE_BY}"
MAY_DIFFER = f"the rerun may differ from the stored run, which was {MADE_BY}"
HAS_CHANGED = "the rerun differs from the stored run: the file, its code or splitbrain has changed since"
OTHER_DIGEST = "0" * 32
WHOLE = [("run",), ("why", "--no-changes"), ("replay",), ("replay", "--node", "n1"), ("replay", "--watch", "n1.term")]
PARTS = [("replay", "--until", "1s"), ("replay", "--around", "1s")]


@pytest.fixture(scope="module")
def todays_store(tmp_path_factory):
    folder = tmp_path_factory.mktemp("today")
    splitbrain("run", write(folder), "--repeat", 2, "--jobs", 1, store=folder / "runs")
    return folder / "runs"


@pytest.fixture
def store(todays_store, tmp_path):
    return shutil.copytree(todays_store, tmp_path / "runs")


def stored(store, revision, digest=None):
    """The folder of the store's first run, as if this revision had stored it with this digest."""
    folder = min(store.glob("2*"))
    plan, summary = (json.loads((folder / name).read_text()) for name in ("plan.json", "summary.json"))
    plan["defaults"], plan["origin"]["checksums"] = revision, False
    summary["digest"] = digest or summary["digest"]
    (folder / CHECKSUMS).unlink()
    (folder / "plan.json").write_text(json.dumps(plan))
    (folder / "summary.json").write_text(json.dumps(summary))
    return folder


def notes_of(command, target, store):
    """The notes on the rerun in a command's JSON. Each must be on standard error too, once."""
    said = splitbrain(command[0], target, *command[1:], "--json", store=store)
    document = said.document["runs"][0] if command[0] == "run" else said.document
    notes = [note for note in document.get("notes", ()) if "the rerun" in note]
    assert said.err.count("the rerun") == len(notes)
    assert all(note in " ".join(said.err.split()) for note in notes)
    return notes


@pytest.mark.costly
@pytest.mark.parametrize("command", WHOLE, ids=" ".join)
@pytest.mark.parametrize(("digest", "notes"), [(None, []), (OTHER_DIGEST, [DIFFERS])], ids=["same", "other"])
def test_a_whole_rerun_says_exactly_when_it_differs(store, command, digest, notes):
    assert notes_of(command, stored(store, OLD, digest).name, store) == notes


@pytest.mark.costly
@pytest.mark.parametrize("command", WHOLE[:3], ids=" ".join)
def test_a_plan_of_todays_revision_may_differ_too(store, command):
    (note,) = notes_of(command, stored(store, REVISION, OTHER_DIGEST) / "plan.json", store)
    assert note.startswith(HAS_CHANGED)


@pytest.mark.parametrize("command", PARTS, ids=" ".join)
@pytest.mark.parametrize(("revision", "notes"), [(REVISION, []), (OLD, [MAY_DIFFER])], ids=["today", "old"])
def test_a_part_of_a_run_of_another_revision_may_differ(store, command, revision, notes):
    assert notes_of(command, stored(store, revision).name, store) == notes


def test_a_plan_without_its_run_may_differ_and_its_rerun_has_todays_revision(store, tmp_path):
    play = shutil.copy(stored(store, OLD) / "plan.json", tmp_path / "play.json")
    assert notes_of(["run"], play, tmp_path / "new") == [MAY_DIFFER]
    assert open_run(next(tmp_path.glob("new/2*"))).plan.revision == REVISION


def test_a_run_with_another_seed_is_no_rerun(store):
    assert notes_of(("run", "--seed", 77), stored(store, OLD, OTHER_DIGEST).name, store) == []


def test_a_group_counts_the_runs_that_differ(store):
    group = open_run(stored(store, OLD, OTHER_DIGEST)).origin.group
    assert f"in 1 of 2 runs, {DIFFERS}" in " ".join(splitbrain("run", group, "--jobs", 1, store=store).err.split())


@pytest.mark.costly
@pytest.mark.parametrize("digest", [None, OTHER_DIGEST], ids=["same", "other"])
def test_the_debugger_says_exactly_when_it_differs(store, digest):
    with session_of(stored(store, OLD, digest) / "plan.json") as session:
        assert [DIFFERS in note.lower() for note in session.outline()["notes"]] == ([True] if digest else [])


@pytest.mark.parametrize("revision", [OLD, REVISION], ids=["old", "today"])
def test_a_comparison_warns_of_different_revisions(store, revision):
    stored(store, revision)
    warnings = splitbrain("compare", *sorted(store.glob("2*")), "--json", store=store).document["warnings"]
    expected = (
        f"the runs were made by revisions {OLD} and {REVISION} of the emulator; "
        "it changed in between, so a difference need not come from the settings"
    )
    assert [text for text in warnings if "revision" in text] == ([expected] if revision == OLD else [])


def passing_finding(folder, revision):
    header = Header(violation="linearizable", digest=OTHER_DIGEST, revision=revision)
    write_finding(folder / "saved/small-0.yaml", header, yaml.safe_load(SMALL))
    return folder / "saved/small-0.yaml"


def test_a_finding_has_its_revision_in_its_header_alone(tmp_path):
    text = passing_finding(tmp_path, OLD).read_text()
    assert header_of(text).revision == OLD
    assert "defaults" not in text


@pytest.mark.parametrize(("key", "revision"), [("", FIRST_REVISION), ("defaults: 4\n", 4)])
def test_a_header_without_a_revision_has_that_of_its_file(key, revision):
    assert header_of(f"# finding: 1\n# violation: a\n{key}name: a\n").revision == revision


@pytest.mark.parametrize(("revision", "code"), [(REVISION, 0), (OLD, 3)], ids=["today", "old"])
def test_only_a_finding_of_todays_revision_no_longer_fails(tmp_path, revision, code):
    said = splitbrain("replay", passing_finding(tmp_path, revision), store=tmp_path)
    text = " ".join(said.out.split())
    assert (said.code, "no longer fails" in text) == (code, revision == REVISION)
    assert text.count(MADE_BY) == (revision == OLD)
    assert "hunt again" in text


def test_a_part_of_a_finding_of_another_revision_may_differ(tmp_path):
    assert notes_of(PARTS[0], passing_finding(tmp_path, OLD), tmp_path) == [MAY_DIFFER]


def test_the_plugin_warns_of_a_finding_of_another_revision_that_passes(tmp_path):
    file = passing_finding(tmp_path, OLD)
    target = read_target(write(tmp_path), sets={}, mutant=None, variant=None)
    with pytest.warns(UserWarning, match=f"a pass proves nothing, because the finding was {MADE_BY}; hunt again"):
        assert Counterexamples(file.parent, target, [tmp_path], tmp_path / "runs", {}).first_failing() is None


def test_an_unchanged_finding_of_a_release_is_not_called_changed(tmp_path):
    text = (RELEASED / "22c26c8/store/found/released-reads-2.yaml").read_text()
    file = write(tmp_path, text.replace(header_of(text).digest, OTHER_DIGEST))
    out = splitbrain("replay", file, store=tmp_path).out
    assert "not the run that was found" in out
    assert "the file was changed since" not in out
