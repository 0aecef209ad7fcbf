"""A finding is data: it reads back as it was written, those of releases too, and it moves with its project."""

import shutil
from pathlib import Path

import pytest
import yaml
from msgspec.structs import replace
from support.command import splitbrain
from support.debugging import session_of
from support.releases import FINDINGS, RELEASED
from support.toolchains import needs_stepper

import splitbrain as library
from splitbrain.experiments.define.spec.finding_header import Header, header_of
from splitbrain.experiments.define.spec.load import read_extended
from splitbrain.experiments.define.spec.relative_paths import locate
from splitbrain.experiments.tools.debug.debugger.session import Played
from splitbrain.experiments.tools.search.counterexample.finding import finding_text, write_finding, written_by

DESIGN = """
from splitbrain.faults import Fault, Injected, LinkRule
from splitbrain.nodes import MS, Service

class Store(Service):
    def on_add(self, key, number):
        pass

class Broken(Service):
    def on_add(self, key, number):
        raise ValueError(f"see {__file__}")

class Lag(Fault, frozen=True):
    def inject(self, control, resolve, rng):
        return Injected((0,), "late", control.lay((LinkRule(sources=(0,), targets=(1,), delay_ns=MS),)))

def calm(run):
    assert not run.faults, f"a fault, says {__file__}"
"""
BROKEN = {
    "name": "own",
    "cluster": {"nodes": 1},
    "system": {"use": "src/design.py:Broken"},
    "workload": {"calls": {"clients": 1, "rate": "10/s", "mix": {"add": "100%"}}},
    "duration": "1s",
    "check": ["invariants"],
}
LAGGING = BROKEN | {
    "system": {"use": "src/design.py:Store"},
    "chaos": [{"at": "100ms", "fault": "src/design.py:Lag", "for": "100ms"}],
    "check": ["src/design.py:calm"],
}
HUNT = ("--until-found", "--runs", 20, "--jobs", 1, "--orders", 0, "--shrink")


@pytest.fixture
def project(tmp_path, monkeypatch):
    root = tmp_path / "first place"
    (root / "src").mkdir(parents=True)
    (root / "src/design.py").write_text(DESIGN)
    (root / "broken.yaml").write_text(yaml.safe_dump(BROKEN))
    (root / "lagging.yaml").write_text(yaml.safe_dump(LAGGING))
    monkeypatch.chdir(root)
    return root


def replayed_after_a_move(project, monkeypatch):
    """The replay of a project's only finding, at another depth and from another folder."""
    (file,) = (*project.glob("runs/found/*"), *project.glob("runs/played/*"))
    assert project.parent.name not in file.read_text()
    assert "place/" not in file.read_text()
    moved = shutil.copytree(project, project.parent / "far/away")
    monkeypatch.chdir(project.parent)
    shutil.rmtree(project)
    said = splitbrain("replay", moved / file.relative_to(project), "--json")
    assert said.code in (0, 1), said
    return said.document


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("words", "same"),
    [
        (("hunt", "lagging.yaml", *HUNT, 0), None),
        (("hunt", "lagging.yaml", *HUNT, 4), True),
        (("explore", "broken.yaml", "--requests", 1, "--set", "system.use=src/design.py:Broken"), True),
    ],
    ids=["not shrunk", "shrunk", "order"],
)
def test_a_finding_moves_with_the_users_class_fault_and_check(project, monkeypatch, words, same):
    said = splitbrain(*words, store=project / "runs")
    assert said.code == 1, said
    replayed = replayed_after_a_move(project, monkeypatch)
    assert (replayed["fails"], replayed["same"]) == (True, same)


@pytest.mark.slow
@needs_stepper
def test_a_finding_moves_with_its_program(project, monkeypatch):
    shutil.copytree(RELEASED / "3bfab59/programs/broadcast", project, dirs_exist_ok=True)
    splitbrain("hunt", "broadcast.yaml", *HUNT, 0, store=project / "runs")
    assert replayed_after_a_move(project, monkeypatch)["fails"]


@pytest.mark.costly
@pytest.mark.parametrize("suffix", [".yaml", ".json"])
def test_a_play_moves_with_its_project(project, monkeypatch, suffix):
    target = project / "lagging.yaml"
    if suffix == ".json":
        library.run(read_extended(target).plain(), store=project / "runs")
        (target,) = project.glob("runs/*/plan.json")
    with session_of(target) as session:
        saved = session.save(Played(12, []), project / "runs/played")
    assert saved.path.suffix == suffix
    assert replayed_after_a_move(project, monkeypatch)["digest"] == saved.digest


@pytest.mark.parametrize(("folder", "cwd"), [(".", ".."), ("src", ".")])
def test_a_finding_that_is_copied_out_of_its_store_finds_its_files(project, monkeypatch, folder, cwd):
    write_finding(file := project / "runs/found/own.yaml", Header(), BROKEN)
    copy = Path(shutil.copy(file, project / folder))
    monkeypatch.chdir(cwd)
    assert read_extended(copy).plain()["system"]["use"] == f"{project}/src/design.py:Broken"


def test_a_command_keeps_the_machines_paths_and_survives_a_linked_store(project):
    (project / "disk/large").mkdir(parents=True)
    (project / "runs").symlink_to("disk/large")
    document = {"system": {"program": {"command": f"/bin/sh '{project}/src/design.py' /dev/null"}}}
    write_finding(file := project / "runs/found/own.yaml", Header(), document)
    assert "/bin/sh ../../../src/design.py /dev/null" in file.read_text()
    assert read_extended(file).plain()["system"] == document["system"]


@pytest.mark.parametrize("is_repeatable", [True, False])
def test_a_header_reads_back_whatever_its_explanation_says(is_repeatable):
    misleading = ("Found in run 1: another run of this file may pass", "", "finding: 1", "repeatable: false")
    header = Header(
        violation="a: latency_p99 < 5ms",
        digest="12ab",
        reason="; ".join(["digest: a well-known value"] * 20),
        is_repeatable=is_repeatable,
        summary=misleading,
        story=("  > 1.0 ms  n1 starts", "violation: other"),
        notes=misleading,
        hunted='{"name": "two  spaces"}',
    )
    text = finding_text(header, BROKEN)
    assert header_of(text) == header_of(text.replace("\n", "\r\n")) == replace(header, version=written_by())


WITH_FIELDS = [file for file in FINDINGS if "\n# finding: " in file.read_text()]
IN_ENGLISH = [file for file in FINDINGS if file not in WITH_FIELDS]


@pytest.mark.parametrize("file", WITH_FIELDS, ids=lambda file: f"{file.parent.name}/{file.name}")
def test_the_fields_of_a_released_finding_are_read(file):
    text = file.read_text()
    header = header_of(text)
    assert f"# violation: {header.violation}\n# reason: {header.reason}\n" in text.replace("\n#   ", " ")
    assert (f"# plan: {header.file_digest}\n" in text) == ("\n# revision: " in text)
    assert header.code_digest == text.partition("\n# code: ")[2].partition("\n")[0]  # built-in systems have none
    assert f"# written by: {header.version}\n" in text


@pytest.mark.parametrize("file", IN_ENGLISH, ids=lambda file: f"{file.parent.name}/{file.name}")
def test_a_finding_of_a_release_has_a_whole_header(file):
    text = file.read_text()
    header = header_of(text)
    marks = f"# violation: {header.violation}\n# digest: {header.digest}\n# written by: {header.version}\n"
    assert (marks if header.digest else f"# {header.violation} failed: {header.reason}\n") in text
    assert header.reason
    assert set(header.reason.replace(";", "").split()) <= set(text.replace(";", "").split())
    assert len(header.notes) == text.partition("\nname:")[0].count("\n") + 1
    assert (header.is_repeatable, bool(header.hunted)) == (True, "counterexamples" in file.parts)


@pytest.mark.parametrize(
    ("origin", "verb", "is_repeatable"),
    [
        ("Found by a hunt over a in its run 1, with seed 0.", "is violated", True),
        ("Found in run 1 of a hunt with a, with seed 0.", "is violated", True),
        ("Found in run 1 of a hunt with a, with seed 0.", "failed", True),
        ("Found in run 1. Real servers are not repeatable, so another run of this file may pass.", "failed", False),
    ],
)
def test_a_finding_that_a_release_did_not_shrink_has_a_header(origin, verb, is_repeatable):
    header = header_of(f"# {origin}\n# linearizable {verb}: k1: stale\nname: a\n")
    assert (header.violation, header.reason, header.is_repeatable) == ("linearizable", "k1: stale", is_repeatable)


def test_a_mailed_finding_prefers_the_file_beside_it_to_an_unrelated_one(tmp_path):
    folder = tmp_path / "mail" / "today"
    folder.mkdir(parents=True)
    for holder in (tmp_path, folder):
        (holder / "store.py").touch()
    assert locate("../../store.py", finding=folder / "found.yaml") == str(folder / "store.py")
