"""Plans and findings keep the defaults that they were made with, and other files get the current ones."""

import inspect
import json
import re
import shutil
import subprocess
import sys
from annotationlib import Format
from hashlib import blake2b
from importlib import import_module

import msgspec
import pytest
import yaml
from support.command import ROOT, refused, splitbrain
from support.debugging import session_of, written
from support.releases import DIGESTS, FINDINGS, RELEASED, RELEASES, digest_of, relocated, runs_program

from splitbrain.actors.annotations import signature_of
from splitbrain.experiments.define.defaults import CHANGES, COUNTS_VOTERS, CURRENT, FIRST, values_at
from splitbrain.experiments.define.plan.actors import CATCHES_UP, DECLARES_READS, DECLARES_WAITS
from splitbrain.experiments.define.spec.blank_keys import REFUSES_IN_STEPS
from splitbrain.experiments.define.spec.finding_header import Header
from splitbrain.experiments.define.spec.scenarios.cases import RESENDS
from splitbrain.experiments.define.spec.scenarios.roles import HITS_BUSIEST
from splitbrain.experiments.define.spec.scenarios.times import CLEARS_LIMITS, SKIPS_UNUSED
from splitbrain.experiments.define.spec.service_roles import ROLES_OF
from splitbrain.experiments.results.store.index import entry_of
from splitbrain.experiments.run.runner import AWAITS_RESTARTS, RECORDS_UNSEEN, STRICT_INVARIANTS
from splitbrain.experiments.run.sweep import SHARES_TIMES
from splitbrain.experiments.tools.debug.debugger.session import Played
from splitbrain.experiments.tools.testing.saved import Saved

PAYMENTS = RELEASED / "3bfab59/programs/payments/payments.yaml"
NUMBER = "experiments.define.spec.models:ExperimentFile.defaults"
NESTED = {"actors.routing:ClientModel.routing", "actors.routing:CallModel.routing"}  # only their fields are listed
RELEASED_ROWS = 88  # the length of `CHANGES` at the last release
PLAIN = {
    "name": "plain",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"rate": "20/s"}},
    "duration": "1s",
    "check": ["invariants"],
}
BROKEN = PLAIN | {"system": {"raft": {"mutant": "commit-without-majority"}}}


def python(*words, cwd):
    """What Python prints with the splitbrain that is in `cwd`."""
    command = [sys.executable, *map(str, words)]
    done = subprocess.run(command, cwd=cwd, env={"PYTHONPATH": str(cwd)}, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


def settings_in(text):
    return dict(line.split(" ", 1) for line in text.splitlines())


def unrecorded(now):
    """The settings for which a release's files would get another default than they had."""
    wrong = set()
    for file in RELEASED.glob("*/settings.txt"):
        then = settings_in(file.read_text())
        earlier = values_at(int(then.pop(NUMBER, FIRST)))
        kept = now | {setting: msgspec.json.encode(value).decode() for setting, value in earlier.items()}
        wrong |= {setting for setting, value in then.items() if kept.get(setting) != value}
    return wrong


def test_each_changed_default_is_recorded():
    now = settings_in(python(RELEASED / "settings.py", cwd=ROOT))
    assert unrecorded(now) == set(), (
        "add a row to experiments/define/default_changes/since_5.py, with a number of no release"
    )
    # Plans omit the defaults of a step's own keys, so those can't change.
    changeable = {setting for setting in now if not setting.startswith("chaos.schedule:Step.")}
    assert {change.setting for change in CHANGES} <= changeable | NESTED | {
        "actors.preload:PreloadSettings.skips_unwritten",
        "chaos.controller:Behaviour.first_spares",
        "chaos.controller:Behaviour.strict_followers",
        "experiments.define.plan.schedule:HEALS_BLOCKS",
        "experiments.define.spec.removed_workloads:NULL_REMOVES",
        REFUSES_IN_STEPS,
        RECORDS_UNSEEN,
        COUNTS_VOTERS,
        *(CATCHES_UP, DECLARES_READS, DECLARES_WAITS),
        ROLES_OF,
        *(AWAITS_RESTARTS, STRICT_INVARIANTS),
        SHARES_TIMES,
        *(CLEARS_LIMITS, SKIPS_UNUSED, HITS_BUSIEST, RESENDS),
    }
    assert unrecorded(now | {"chaos.schedule:Step.repeat": "2"}) == {"chaos.schedule:Step.repeat"}


def test_rows_since_the_last_release_share_the_next_number():
    """A new behaviour with a released number would change the runs of that release's plans."""
    released = int(settings_in((RELEASED / RELEASES[-1] / "settings.txt").read_text())[NUMBER])
    advice = f"give new rows the number {released + 1}; only a release changes RELEASED_ROWS"
    assert sum(change.number <= released for change in CHANGES) == RELEASED_ROWS, advice
    assert CURRENT in (released, released + 1), advice


def is_declared(setting):
    """Whether a row names a member or parameter of a class, or a behaviour's constant, by its current module."""
    module_name, _, path = setting.partition(":")
    name, _, member = path.partition(".")
    module = import_module(f"splitbrain.{module_name}")
    declared = getattr(module, name, None)
    if declared is None or module.__name__ != f"splitbrain.{module_name}":
        return False
    if not member:
        return declared == setting
    members = {
        *vars(declared),
        *inspect.get_annotations(declared, format=Format.FORWARDREF),
        *signature_of(declared.__init__).parameters,
    }
    return declared.__module__ == module.__name__ and member in members


def test_each_row_names_a_setting():
    """A row that names none would match nothing, and old plans would silently get the new default."""
    assert [change.setting for change in CHANGES if not is_declared(change.setting)] == []


def test_a_misspelled_or_moved_setting_is_noticed():
    assert is_declared("cluster.models.disk:Disk.__init__")
    assert not is_declared("cluster.disk:Disk.__init__")
    assert not is_declared("actors.workload:Workload.timeout")
    assert not is_declared("actors.workload:TIMEOUT")


# A later version: this one with other values, and with new settings that switch new behaviours on.

EDITS = [
    ("actors/workload.py", r"(    timeout_ns: DurationNs = )", r"\g<1>7 * MS + "),
    ("actors/workload.py", r"(    attempts: .*)", r"\1\n    is_later: bool = True"),
    ("cluster/settings.py", r"(    fsync_ns: RandomDurationNs = )", r"    is_later: bool = True\n\g<1>2 * "),
    ("chaos/faults/crash.py", r"(\n    def )", r"    is_later: bool = True\n\1"),
    ("experiments/define/spec/models.py", r"(    timeout: Duration = key\(\s*default=)", r"\g<1>2 * "),
    (
        "experiments/measure/workloads/register.py",
        r"(    def call\(.*\n)",
        r"    is_later: bool = True\n\n\1        unique += 1000 * self.is_later\n",
    ),
]
CHANGED = (
    "actors.workload:Workload.timeout_ns",
    "cluster.settings:ClusterSettings.fsync_ns",
    "experiments.define.spec.models:FinalFile.timeout",
)
ADDED = (
    "actors.workload:Retry.is_later",
    "cluster.settings:ClusterSettings.is_later",
    "chaos.faults.crash:Crash.is_later",
    "experiments.measure.workloads.register:Register.is_later",
)
OWN = """
from splitbrain.chaos.faults.crash import Crash
from splitbrain.experiments.measure.workloads.register import Register

class Mine(Register, frozen=True):
    pass

class Impatient(Register, frozen=True):
    timeout_ns: int = 300_000_000

class MyCrash(Crash, frozen=True):
    pass
"""
REPEAT = """
import sys, msgspec, splitbrain
from pathlib import Path
from splitbrain.experiments.run.request import Changes, plans_of
from splitbrain.experiments.run.trial import plan_of, try_plan
from splitbrain.experiments.tools.testing.saved import Saved

for path in map(Path, sys.argv[1:]):
    (plan,) = plans_of(str(path), Path(), Changes()).plans
    if path.name == "plan.json":
        assert splitbrain.load_run(path.parent).stored.plan == plan
    if "counterexamples" in path.parts:
        assert plan_of(Saved.read(path).document) == plan
    print(try_plan(plan).digest, msgspec.json.encode(plan).decode())
"""


@pytest.fixture(scope="module")
def later(tmp_path_factory):
    """A function from files to the digest and the plan that the later version gives for each."""
    folder = tmp_path_factory.mktemp("later")
    shutil.copytree(ROOT / "splitbrain", folder / "splitbrain", ignore=shutil.ignore_patterns("*.c", "*.pyc.*"))
    now = settings_in(python(RELEASED / "settings.py", cwd=ROOT))
    before = {setting: now[setting] for setting in CHANGED} | dict.fromkeys(ADDED, False)
    rows = "".join(f"Change({CURRENT + 1}, {setting!r}, {value}, ''), " for setting, value in before.items())
    for name, old, new in [
        *EDITS,
        ("experiments/define/defaults.py", "\nCURRENT =", f"\nCHANGES += ({rows})\nCURRENT ="),
    ]:
        file = folder / "splitbrain" / name
        text, count = re.subn(old, new, file.read_text(), count=1)
        assert count, f"{name} no longer has {old}"
        file.write_text(text)

    def repeat(*files):
        lines = python("-c", REPEAT, *files, cwd=folder).splitlines()
        return dict(zip(files, (line.split(" ", 1) for line in lines), strict=True))

    return repeat


def digest_in(finding):
    return DIGESTS.get(finding) or re.search(r"# digest: (\w+)", finding.read_text())[1]


def stored(document, folder):
    splitbrain("run", written(folder, document), store=folder / "runs")
    (run,) = (folder / "runs").glob("2*")
    return run


def test_a_later_version_repeats_the_plans_and_findings_of_the_releases(later, tmp_path):
    rafts = [next(RELEASED.glob(f"{release}/store/*-raft-*")) for release in RELEASES[2:]]
    runs = [*RELEASED.glob("*/store/*-released-raft-*"), *RELEASED.glob("*/store/*-released-own-*")]
    expected = {run / "plan.json": digest_of(run) for run in runs}
    expected |= {raft / "experiment.yaml": digest_of(raft) for raft in rafts}
    expected |= {relocated(file, tmp_path): digest_in(file) for file in FINDINGS if not runs_program(file)}
    repeated = later(*expected)
    assert {file: digest for file, (digest, _) in repeated.items()} == expected
    assert {json.loads(plan)["defaults"] for _, plan in repeated.values()} == {FIRST, 2, 3, 4, 5, 6, 7, 8}


def test_a_later_version_changes_only_the_file_that_records_no_defaults(later, tmp_path):
    (own := tmp_path / "own.py").write_text(OWN)
    steps = [{"at": "500ms", "sequence": [{"fault": f"{own}:MyCrash", "with": {"nodes": "n1"}, "for": "10ms"}]}]
    document = PLAIN | {
        "workload": [{"use": f"{own}:{name}", "rate": "20/s"} for name in ("Mine", "Impatient")],
        "chaos": {"steps": steps, "mixes": ["standard"]},
        "final": {"wait": "100ms"},
    }
    run, pinned = stored(document, tmp_path), written(tmp_path, document | {"defaults": CURRENT}, "pinned.yaml")
    extending = written(tmp_path, {"extends": "pinned.yaml"}, "extending.yaml")
    plain, *kept = later(
        tmp_path / "target.yaml", pinned, extending, run / "plan.json", run / "experiment.yaml"
    ).values()
    assert plain[0] != digest_of(run)
    assert json.loads(plain[1])["defaults"] == CURRENT + 1
    assert '"is_later":false' not in plain[1]
    for digest, plan in kept:
        assert digest == digest_of(run)
        assert json.loads(plan) == json.loads(kept[0][1])
        assert plan.count('"is_later":false') == plain[1].count('"is_later":true') > 6


def test_each_kind_of_finding_records_its_defaults(later, tmp_path):
    broken = written(tmp_path, BROKEN)
    hunt = ("hunt", "--until-found", "--runs", 5, "--jobs", 1, "--shrink")
    splitbrain(*hunt, 0, broken, "--orders", 0, store=tmp_path / "unshrunk")
    splitbrain(*hunt, 3, broken, "--orders", 0, store=tmp_path / "timed")
    splitbrain(*hunt, 3, PAYMENTS, store=tmp_path / "ordered")
    splitbrain("explore", PAYMENTS, "--requests", 1, store=tmp_path / "explored")
    with session_of(broken) as session:
        session.save(Played(20, []), tmp_path / "played" / "found")
    Saved(tmp_path / "plugin" / "found" / "broken.yaml", Header(), BROKEN, None).write([tmp_path])
    documents = {file: yaml.safe_load(file.read_text()) for file in tmp_path.glob("*/found/**/*.yaml")}
    assert [document["defaults"] for document in documents.values()] == [CURRENT] * 7
    assert sum("order" in document for document in documents.values()) == 4
    expected = {  # without their comments
        written(file.parent, document): splitbrain("replay", file, "--json").document["digest"]
        for file, document in documents.items()
    }
    assert {file: digest for file, (digest, _) in later(*expected).items()} == expected


@pytest.mark.parametrize("command", ["run", "validate", "replay", "hunt", "explore"])
def test_a_file_with_newer_defaults_gets_one_error(command, tmp_path):
    file = written(tmp_path, PLAIN | {"defaults": CURRENT + 1, "a_later_key": 1})
    error = " ".join(refused(splitbrain(command, file, store=tmp_path)).split())
    assert error.count(f"defaults {CURRENT + 1}, and this splitbrain knows up to {CURRENT}; upgrade") == 1
    assert "a_later_key" not in error


@pytest.mark.parametrize(("command", "name"), [("show", ""), ("run", "plan.json"), ("run", "experiment.yaml")])
def test_a_run_with_newer_defaults_is_refused(command, name, tmp_path):
    run = shutil.copytree(next(RELEASED.glob("d2d33dd/store/*-bully-*")), tmp_path / "run")
    plan = json.loads((run / "plan.json").read_text()) | {"defaults": CURRENT + 1, "record": "a later level"}
    (run / "plan.json").write_text(json.dumps(plan))
    assert "upgrade splitbrain" in " ".join(refused(splitbrain(command, run / name, store=tmp_path)).split())


def test_the_first_number_changes_neither_the_name_of_a_sweep_nor_the_settings_of_its_runs(tmp_path):
    splitbrain("sweep", written(tmp_path, PLAIN | {"defaults": FIRST}), "--over", "cluster.nodes=3", store=tmp_path)
    (run,) = tmp_path.glob("2*")
    plan = json.loads((run / "plan.json").read_text())
    origin, number = plan.pop("origin"), plan.pop("defaults")
    assert number == FIRST
    assert origin["group"] == "s" + blake2b(f"{json.dumps(plan, indent=2)}\n".encode(), digest_size=4).hexdigest()
    (tmp_path / "plan.json").write_text(json.dumps(plan | {"origin": origin | {"checksums": False}}, indent=2))
    assert entry_of(str(tmp_path)).settings == entry_of(str(run)).settings != ""
