"""The fixture without pytest around it: failures, settings, and counterexamples that move with their project."""

import shlex
import shutil
from pathlib import Path

import pytest
from support.command import splitbrain as command

import splitbrain
from splitbrain.experiments.tools.testing import failures
from splitbrain.experiments.tools.testing.fixture import _folder_name
from splitbrain.experiments.tools.testing.saved import Saved, carried_over
from splitbrain.experiments.tools.testing.settings import settings_of

pytestmark = pytest.mark.costly

DESIGN = """
from splitbrain.nodes import Service, ServiceSettings

class Settings(ServiceSettings, frozen=True):
    durable: bool = False

class Counter(Service):
    settings_type = Settings

    def start(self):
        self.forgot = self.node.load().facts.get("used", False) and not self.settings.durable

    def on_add(self, key, number):
        self.node.save(used=True)

    def check(self):
        assert not self.forgot, "it forgets <nothing> & \\x1b[31m"

class Other(Counter):
    pass
"""
EXPERIMENT = """
name: count
services: {counter: {nodes: 1, use: design.py:Counter, with: {durable: false}}}
workload: {calls: {clients: 1, rate: 20/s, mix: {add: 100%}}}
duration: 2s
chaos: [{at: 1s, crash: {nodes: random}, for: 100ms}]
check: [invariants]
"""
FAULTS = {"orders": 0, "shrink_runs": 8, "jobs": 1, "runs": 5}


@pytest.fixture
def project(tmp_path, monkeypatch):
    """A design beside its tests' folder. The current folder is neither, and pages are left to test_plugin.py."""
    root = tmp_path / "my project"
    (root / "tests").mkdir(parents=True)
    (root / "design.py").write_text(DESIGN)
    (root / "count.yaml").write_text(EXPERIMENT)
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("SPLITBRAIN_STORE", raising=False)
    monkeypatch.setattr(failures, "_page", lambda name, store: name)
    return root


def fixture_in(root, **options):
    settings = settings_of(options, {}, root=root, cwd=Path.cwd(), is_worker=False)
    return splitbrain.PytestFixture(settings, root / "tests" / "test_it.py", "test_it")


def failure(method, *args, **arguments):
    with pytest.raises(AssertionError) as caught:
        method(*args, **arguments)
    return str(caught.value)


def typed(text, label):
    """Run the command that a failure prints after a label."""
    (line,) = (line for line in text.splitlines() if line.startswith(label))
    return command(*shlex.split(line.removeprefix(label))[1:])


def test_a_failed_run_has_its_reason_its_story_and_a_command_that_replays_it(project):
    text = failure(fixture_in(project).run, "../count.yaml")
    assert text.startswith("invariants failed: ")
    assert "it forgets <nothing> & \\x1b[31m" in text.splitlines()[0]
    assert "ASSERTION FAILS" in text.partition("What happens")[2]
    assert typed(text, "replay:").code == 1
    assert Path.cwd() == project.parent


def test_a_failed_expectation_of_a_group_has_the_story_of_a_run_against_it(project):
    variants = "variants: {good: {services.counter.with.durable: true}, bad: {}}\n"
    (project / "group.yaml").write_text(f"{EXPERIMENT}{variants}expect: [invariants is valid in 90% of runs]")
    text = failure(fixture_in(project).run, "../group.yaml")
    assert text.startswith('the expectation "invariants is valid in 90% of runs" failed')
    assert "ASSERTION FAILS" in text.partition("What happens in bad, seed 1:")[2]
    assert typed(text, "all runs again:").code == 1


def test_a_failed_metric_has_the_faults_for_a_story(project):
    sets = {"services.counter.with.durable": "true", "expect": "[operations > 1000]"}
    text = failure(fixture_in(project).run, "../count.yaml", sets=sets)
    assert text.startswith("operations > 1000 failed: measured ")
    assert "1,000 ms  counter1 crashes" in text


def test_options_apply_unless_the_test_has_its_own_arguments(project):
    fixture, sets = fixture_in(project, seed="5", repeat="2"), {"chaos": "[]"}
    runs = fixture.run("../count.yaml", sets=sets)
    assert [run.stored.plan.seed for run in runs.runs] == [5, 6]
    assert [run.stored.plan.seed for run in fixture.run("../count.yaml", sets=sets, seed=9, repeat=1).runs] == [9]
    assert [run.stored.plan.seed for run in fixture.run(fixture.load_run("@last")).runs] == [9]


def test_a_budget_on_the_command_line_lifts_the_runs_of_the_ini_file(tmp_path):
    places = {"root": tmp_path, "cwd": tmp_path, "is_worker": False}
    assert settings_of({"budget": "2m"}, {"runs": "5"}, **places)[5:7] == (None, 120)
    assert settings_of({}, {"budget": "2m", "runs": "5"}, **places)[5:7] == (5, 120)


@pytest.mark.parametrize("wrong", [{"seed": "-1"}, {"runs": "0"}, {"budget": "soon"}, {"fabric": "rai"}])
def test_a_wrong_setting_is_named(tmp_path, wrong):
    with pytest.raises(splitbrain.BadRequest, match=f"splitbrain_{next(iter(wrong))}"):
        settings_of({}, wrong, root=tmp_path, cwd=tmp_path, is_worker=False)


def test_the_fixture_stands_in_for_the_module_that_it_hides(project):
    assert fixture_in(project).check is splitbrain.check


@pytest.mark.parametrize("kind", ["chaos", "order"])
def test_a_counterexample_moves_with_its_project_and_is_tried_first(project, kind):
    if kind == "order":  # no timed run crashes a server that has served a request
        (project / "count.yaml").write_text(EXPERIMENT.replace("20/s", "0.001/s"))
    arguments = (
        FAULTS | ({"orders": 12} if kind == "order" else {}) | {"sets": {"services.counter.use": "../design.py:Other"}}
    )
    assert "Found in run" in failure(fixture_in(project).hunt, "../count.yaml", **arguments)
    (file,) = project.glob("tests/counterexamples/test_it/test_it/*.yaml")
    assert kind in Saved.read(file).document
    assert str(project) not in file.read_text()

    moved = project.rename(project.with_name("moved"))
    shutil.rmtree(moved / "runs")
    text = failure(fixture_in(moved).hunt, "../count.yaml", **arguments)
    assert "A saved counterexample still fails" in text
    assert "changes that were made" not in text
    assert "ASSERTION FAILS" in text
    replayed = typed(text, "replay:")
    assert replayed.code == 1
    assert ": the same run" in replayed.out


def test_a_counterexample_follows_the_experiment(project):
    hunt, experiment = fixture_in(project).hunt, project / "count.yaml"
    failure(hunt, "../count.yaml", **FAULTS)
    experiment.write_text(EXPERIMENT.replace("durable: false", "durable: true") + "expect: [operations > 20]")
    assert hunt("../count.yaml", **FAULTS | {"runs": 1}).runs == 1

    experiment.write_text(EXPERIMENT.replace(":Counter", ":Other"))
    text = failure(hunt, "../count.yaml", **FAULTS)
    assert "changes that were made" in text
    (file,) = project.glob("tests/counterexamples/*/*/*.yaml")
    assert Saved.read(file).document["services"]["counter"]["use"] == f"{project}/design.py:Other"
    assert ": the same run" in typed(text, "replay:").out

    experiment.write_text(EXPERIMENT.replace("durable: false", "durable: true").replace("name: count", "name: new"))
    renamed = fixture_in(project)
    renamed.hunt("../count.yaml", **FAULTS | {"runs": 1})
    with pytest.warns(UserWarning, match="was not tried: the test hunted no experiment"):
        renamed.close()


@pytest.mark.slow
def test_a_damaged_counterexample_is_named_and_kept(project):
    damaged = project / "tests/counterexamples/test_it/test_it/count-0.yaml"
    damaged.parent.mkdir(parents=True)
    damaged.write_text("name: [")
    with pytest.warns(UserWarning, match="count-0.yaml was not tried"):
        failure(fixture_in(project).hunt, "../count.yaml", **FAULTS | {"shrink_runs": 0})
    assert damaged.read_text() == "name: ["
    assert len(list(damaged.parent.iterdir())) == 2


@pytest.mark.slow
def test_a_handler_that_raises_is_a_counterexample_too(project):
    (project / "design.py").write_text(DESIGN.replace("self.node.save(used=True)", "1 / 0"))
    for _ in ("found", "saved"):
        text = failure(fixture_in(project).hunt, "../count.yaml", **FAULTS)
        assert "ZeroDivisionError" in text
    assert typed(text, "replay:").code == 1


def test_a_hunt_that_checks_nothing_fails(project):
    (project / "design.py").write_text(DESIGN.replace("def check(", "def unused("))
    assert "could not be checked" in failure(fixture_in(project).hunt, "../count.yaml", **FAULTS)


def test_a_hunt_fails_if_one_of_its_checks_is_never_decided(project):
    check = "from splitbrain.checks import MissingData\ndef mine(run):\n    raise MissingData('no refunds')\n"
    (project / "design.py").write_text(DESIGN + check)
    sets = {"chaos": "[]", "check": "[invariants, '../design.py:mine']"}
    text = failure(fixture_in(project).hunt, "../count.yaml", **FAULTS | {"sets": sets, "runs": 1})
    assert text.endswith("1 had an unknown result; in the first, mine: no refunds")


@pytest.mark.slow
def test_a_finding_of_the_command_replays_from_its_own_folder_after_set(project, monkeypatch):
    use = "services.counter.use=my project/design.py:Other"
    said = command("hunt", project / "count.yaml", "--set", use, "--until-found", "--shrink=0", "--jobs=1", "--json")
    file = Path(said.document["found"][0]["file"]).absolute()
    monkeypatch.chdir(file.parent)
    assert command("replay", file.name).code == 1


def test_changes_are_carried_over_and_what_was_shrunk_stays():
    then = {"a": {"nodes": 5, "with": {"x": 1, "y": 1}}, "gone": 1}
    now = {"a": {"nodes": 5, "with": {"x": 2}}, "new": 1}
    shrunk = {"a": {"nodes": 1}, "gone": 1, "chaos": []}
    assert carried_over(shrunk, then=then, now=now) == {"a": {"nodes": 1, "with": {"x": 2}}, "chaos": [], "new": 1}
    assert carried_over(shrunk, then=then, now=then) == shrunk


def test_each_test_has_a_folder_of_its_own():
    names = [_folder_name(name) for name in ("t[a]", "t[a/b]", "t[a b]", "t[../..]", "t" * 300, "t" * 301)]
    assert names[0] == "t-a"
    assert len(set(names)) == len(names)
    assert all("/" not in name and len(name) < 100 for name in names)


@pytest.mark.parametrize(("options", "shrink_runs"), [({}, 200), ({"shrink": "0"}, 0)])
def test_a_hunt_shrinks_within_a_limit(project, monkeypatch, options, shrink_runs):
    def hunt(file, **arguments):
        raise AssertionError(arguments["shrink_runs"])

    monkeypatch.setattr(splitbrain.library, "hunt", hunt)
    assert failure(fixture_in(project, **options).hunt, "../count.yaml") == str(shrink_runs)
