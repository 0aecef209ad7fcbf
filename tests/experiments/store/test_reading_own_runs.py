"""Reading a run loads no class of the user's own, and gives what it gives with these classes loaded."""

import os
import re
import shutil
import sys
from importlib import import_module
from pathlib import Path

import msgspec
import pytest
from support.command import ROOT
from support.command import splitbrain as called
from support.stores.damage import without_checksums

import splitbrain
from splitbrain.actors.election import RoleChanged
from splitbrain.cluster import user_class, user_modules
from splitbrain.experiments.define import plan as plans
from splitbrain.experiments.define.plan import imported_events
from splitbrain.experiments.define.plan.parameters import parameters_of
from splitbrain.experiments.define.plan.timeline import describe
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.metrics import measure
from splitbrain.experiments.results.judge import judge_run
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import user_classes
from splitbrain.experiments.run.execute import execute

pytestmark = pytest.mark.costly

OWN = Path(__file__).with_name("own")
COMMANDS = (
    "show RUN --json",
    "report RUN --out OUT",
    "compare RUN RUN --all --json",
    "export RUN --to edn --out OUT",
    "prometheus RUN --out OUT",
    "trace RUN --to otlp --out OUT",
    "trace RUN --why p99 --json",
    "sql FROM/**/settings/**/ORDER/**/BY/**/ALL --json",
)


@pytest.fixture(scope="module")
def made(tmp_path_factory):
    """The folder of a run with an actor, a service, a mutant, a workload, a fault and a model of the user's own."""
    home = shutil.copytree(OWN, tmp_path_factory.mktemp("own") / "files")
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(home)
        import_module("parts")  # as a program does that looks for events of its classes
    (run,) = splitbrain.run(home / "mine.yaml", store=home.with_name("runs")).runs
    yield run.stored.path
    del sys.modules["parts"]


@pytest.fixture
def no_loading(monkeypatch):
    """From its call on, loading a file of the user's own fails the test. Readers see no class that is loaded."""
    monkeypatch.setattr(imported_events, "with_imported_events", lambda system: system)
    before = [list(sys.path), list(sys.meta_path)]

    def forbid():
        before[:] = list(sys.path), list(sys.meta_path)
        monkeypatch.setattr(user_class, "load_source", lambda source: pytest.fail(f"loaded {source.path}"))

    yield forbid
    assert [sys.path, sys.meta_path] == before


def copy_of(made, tmp_path, *without, edit=lambda text: text):
    """The run in another store, as a release would have left it that did not write some of its files."""
    folder = shutil.copytree(made, tmp_path / "runs" / made.name)
    for name in without:
        (folder / name).unlink()
    plan = without_checksums(folder) / "plan.json"
    plan.write_text(edit(plan.read_text()))
    return folder


def outputs(folder):
    """What each command that reads a run prints and writes."""
    found = {}
    for number, line in enumerate(COMMANDS):
        out = folder.parent.with_name(f"out{number}")
        said = called(*({"RUN": folder, "OUT": out}.get(word, word) for word in line.split()), store=folder.parent)
        assert said.code == 0, said
        found[line] = said.out, out.exists() and out.read_bytes()
    return found


def seen(run):
    """What a program gets of a run, with the names of classes in place of these."""
    recording, plan = run.recording(), run.stored.plan

    def named(kinds):
        return [kind.__name__ for kind in kinds]

    return {
        "events": [(repr(one), isinstance(one.event, RoleChanged)) for one in recording.events],
        "known": {
            name: msgspec.structs.replace(known, system_events=named(known.system_events))
            for name, known in recording.known_of.items()
        },
        "models": recording.models,
        "metrics": measure(recording),
        "parameters": parameters_of(plan),
        "chaos": [describe(step, plan) for step in plan.chaos],
        "verdicts": msgspec.json.decode(msgspec.json.encode(run.check().verdicts)),
    }


@pytest.fixture(scope="module")
def with_code(made):
    return seen(splitbrain.load_run(made, trust=True))


def test_each_command_gives_what_it_gives_with_the_classes_loaded(made, tmp_path, monkeypatch, no_loading):
    folder = copy_of(made, tmp_path)
    with monkeypatch.context() as loading:
        loading.setattr(user_classes, "to_read", lambda plan, _: plan)
        expected = outputs(folder)
    no_loading()
    assert outputs(folder) == expected


@pytest.mark.parametrize("without", [(), ("classes.json",), ("classes.json", "code.json")], ids=str)
def test_a_run_of_any_release_is_read_whole(made, with_code, tmp_path, no_loading, without):
    no_loading()
    run = splitbrain.load_run(copy_of(made, tmp_path, *without))
    assert seen(run) == with_code
    assert run.stored.plan.classes.is_exact
    assert any("motto='first'" in event and is_role for event, is_role in with_code["events"])


def test_without_any_text_the_record_and_the_plan_stand_for_the_classes(made, with_code, tmp_path, no_loading):
    no_loading()
    folder = copy_of(made, tmp_path, "classes.json", "code.json", edit=lambda text: text.replace("/files/", "/gone/"))
    found = seen(splitbrain.load_run(folder))
    assert len(found["events"]) == len(with_code["events"])
    assert [one for one in found["events"] if "Passed" in one[0]] == [
        one for one in with_code["events"] if "Passed" in one[0]
    ]
    assert found["parameters"]["services.db.Store.lag"] == "20ms"
    assert {name: one["valid"] for name, one in found["verdicts"].items()} == dict.fromkeys(with_code["verdicts"], True)
    assert called("report", folder, "--out", tmp_path / "page.html").code == 0


def test_check_shows_the_stored_verdict_of_an_own_model_and_trust_judges_again(made, tmp_path, no_loading):
    folder = copy_of(made, tmp_path)
    code = (folder / "code.json").read_text()
    (folder / "code.json").write_text(code.replace("result == state else", "False else"))
    trusting = called("check", folder, "--trust", "--json")
    assert (trusting.code, trusting.document["verdicts"]["linearizable"]["valid"]) == (1, False)
    assert "stored_verdicts" not in trusting.document
    assert "mine.py: the copy that the run kept; the file has changed since" in trusting.err
    no_loading()
    said = called("check", folder, "--json")
    assert (said.code, said.document["stored_verdicts"]) == (0, ["linearizable"])
    assert "linearizable: the stored result" in called("check", folder).out


def test_no_checker_loads_the_model_of_a_run_that_is_not_trusted(made, tmp_path, no_loading):
    no_loading()
    run = splitbrain.load_run(made)
    assert CHECKERS["linearizable"](run.recording()).valid == "unknown"
    assert judge_run(msgspec.structs.replace(run.stored.plan, seed=2), run.recording()).stored == ("linearizable",)
    cut_off = splitbrain.load_run(copy_of(made, tmp_path, "summary.json", "verdicts.json")).check()
    assert (cut_off.verdicts["linearizable"].valid, cut_off.stored, cut_off.ok) == ("unknown", (), False)


def test_crash_points_are_not_run_for_own_classes(made, tmp_path, no_loading):
    no_loading()
    folder = copy_of(made, tmp_path, edit=lambda text: text.replace('"crash_points": null', '"crash_points": "all"'))
    assert "--trust" in splitbrain.load_run(folder).check().verdicts["crash-points"].reason


def test_no_reader_imports_a_function_that_loads_classes():
    """The functions that readers may use take a plan, and that of a stored run has stand-ins."""
    loading = re.compile(
        r"\b(class_of|system_class|workload_of|fault_of|load_class|load_spec|(?!files_|metrics_)\w+_named)\b"
    )
    packages = ("compare", "measure/metrics", "tools/debug/diagnosis", "views/exporters", "views/notebook")
    packages += ("views/report", "results/anomalies", "results/judge", "results/meters", "results/overview")
    packages += ("results/survival",)
    assert all((ROOT / "experiments" / name).is_dir() for name in packages)
    files = [file for name in packages for file in (ROOT / "experiments" / name).rglob("*.py")]
    imports = [(file.name, line) for file in files for line in file.read_text().splitlines() if " import " in line]
    assert imports
    assert [one for one in imports if loading.search(one[1])] == []


def test_a_stored_plan_equals_the_plan_that_was_run(made):
    plan, stored = plans.decode((made / "plan.json").read_bytes()), splitbrain.load_run(made).stored.plan
    assert plan == stored
    assert plans.encode(plan) == plans.encode(stored)


def test_a_plan_that_names_a_pipe_is_read_without_opening_it(made, tmp_path, no_loading):
    no_loading()
    os.mkfifo(tmp_path / "mine.py")
    home = str(made.parents[1] / "files")
    folder = copy_of(made, tmp_path, "classes.json", "code.json", edit=lambda text: text.replace(home, str(tmp_path)))
    assert splitbrain.load_run(folder).recording().history


def test_the_page_shows_no_file_that_a_link_in_the_folder_leads_to(made, tmp_path):
    folder = copy_of(made, tmp_path, "experiment.yaml")
    (tmp_path / "private").write_text("name: not-for-the-page")
    (folder / "experiment.yaml").symlink_to(tmp_path / "private")
    assert called("report", folder, "--out", tmp_path / "page.html").code == 0
    assert "not-for-the-page" not in (tmp_path / "page.html").read_text()


def test_a_run_is_repeated_with_its_copies_unless_the_current_code_is_asked_for(made, tmp_path):
    parts = made.parents[1] / "files" / "parts.py"
    text = parts.read_text()
    parts.write_text(f"{text}\nraise RuntimeError('edited')\n")
    try:
        kept, current = called("replay", made, "--json"), called("run", made, "--current-code", store=tmp_path)
    finally:
        parts.write_text(text)
    assert kept.document["same"] is True
    assert f"executing {parts}: the copy that the run kept; the file has changed since" in kept.err
    assert current.code == 2
    assert current.err.index(f"executing {parts}: the file as it is now") < current.err.index("RuntimeError: edited")


def test_the_experiment_file_of_a_run_finds_its_copies_from_any_folder(made, tmp_path):
    (again,) = splitbrain.run(made / "experiment.yaml", store=tmp_path).runs
    assert again.stored.summary.digest == splitbrain.load_run(made).stored.summary.digest


def noted(run):
    """How many events of a run are of the class that this process has imported."""
    return sum(isinstance(one.event, sys.modules["parts"].Noted) for one in run.recording().events)


@pytest.mark.parametrize("trust", [False, True])
def test_events_are_of_the_classes_that_the_program_has_imported_also_after_an_edit(made, trust):
    parts = made.parents[1] / "files" / "parts.py"
    text = parts.read_text()
    parts.write_text(f"{text}\nraise RuntimeError('edited')\n")
    try:
        run = splitbrain.load_run(made, trust=trust)
        assert noted(run) == sum(type(one.event).__name__ == "Noted" for one in run.recording().events) > 0
        assert user_modules.imported_beside()["parts"].text == text
    finally:
        parts.write_text(text)


def test_an_imported_class_with_other_fields_is_not_taken_for_an_event(made, tmp_path):
    folder = copy_of(made, tmp_path)
    (folder / "classes.json").write_text((made / "classes.json").read_text().replace("raw: bytes", "raw: str"))
    assert noted(splitbrain.load_run(folder)) == 0


def test_the_plan_of_an_opened_run_is_executed_with_its_copies_if_the_files_are_gone(made, tmp_path, monkeypatch):
    monkeypatch.setattr(user_class, "_copies", {})
    home = made.parents[1] / "files"
    stored, away = open_run(made), home.rename(home.with_name("away"))
    try:
        again = execute(stored.plan, tmp_path, group="g", watch=lambda _: None)
    finally:
        away.rename(home)
    assert again.summary.digest == stored.summary.digest


@pytest.mark.parametrize("change", [("mine.py:Hot", "mine.py:Cold"), ("    writes:", "    reads:"), ("{", "[")])
def test_a_description_that_does_not_fit_the_plan_is_damage(made, tmp_path, change):
    folder = copy_of(made, tmp_path)
    (folder / "classes.json").write_text((made / "classes.json").read_text().replace(*change))
    said = called("show", folder)
    assert (said.code, "classes.json is damaged" in said.err) == (2, True)


def test_a_computed_list_of_events_is_completed_with_the_classes_in_the_text(made, with_code, tmp_path, no_loading):
    no_loading()
    folder = copy_of(made, tmp_path, "classes.json")
    code = (folder / "code.json").read_text().replace("events = (parts.Noted,", "events = f(parts.Noted,")
    (folder / "code.json").write_text(code)
    found = seen(splitbrain.load_run(folder))["events"]
    assert [one for one in found if "Crowned" in one[0]] == [one for one in with_code["events"] if "Crowned" in one[0]]
