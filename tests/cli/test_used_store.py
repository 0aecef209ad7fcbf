"""After any edit, with or without an interrupt, a command gives the same verdict in a used store as in an empty one.

The servers lose their writes if the sum of some numbers is odd. Each number is in another kind of input, so the test
also knows the right verdict without running anything.
"""

import gc
import os
import random
import shutil
import sys
from concurrent.futures import ProcessPoolExecutor
from itertools import product
from multiprocessing import get_context

import pytest
from support.command import splitbrain
from support.interrupted import as_if_never_run
from support.search import sized
from support.toolchains import needs_stepper

from splitbrain.experiments.tools.capacity.tip.probes import Probes

EXPERIMENT = """\
name: edited
services: {db: {nodes: 1, use: code/db.py:Db}}
workload: {register: {rate: 20/s, keys: 1, timeout: 200ms}}
duration: 3s
chaos: [{at: 500ms, for: 100ms, pause: {nodes: db1}}]
check: [linearizable]
seed: NUMBER
"""
SUM = """\
import json, os, pathlib, sys
import tuning
folder = pathlib.Path(__file__).parents[1]
data = [int((folder / name).read_text()) for name in (".hidden", "data/runs/ignored.json")]
IS_BROKEN = (NUMBER + tuning.number + sum(data) + int(os.environ.get("OUTSIDE", 0))) % 2
"""
CLASS = f"""\
{SUM}
from splitbrain.nodes import Service
class Db(Service):
    def start(self):
        self.value = None
    async def on_read(self, key):
        if IS_BROKEN and self.node.monotonic_ns() > 2e9:
            await self.sleep(10**9)
        return None if IS_BROKEN else self.value
    async def on_write(self, key, value):
        self.value = value
"""
PROGRAM = f"""\
{SUM}
values = dict()
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    reply = dict(type=body["type"] + "_ok", in_reply_to=body["msg_id"])
    if body["type"] == "write":
        values[body["key"]] = body["value"]
    elif body["type"] == "read":
        reply["value"] = None if IS_BROKEN else values.get(body["key"])
    elif body["type"] == "cas" and values.get(body["key"]) == body["from"]:
        values[body["key"]] = body["to"]
    elif body["type"] == "cas":
        reply.update(type="error", code=22 if body["key"] in values else 20)
    print(json.dumps(dict(src=message["dest"], dest=message["src"], body=reply)), flush=True)
"""
PROFILE = ",a,b\na,1,{ms}\nb,{ms},1\n"
SETTING = "edited.yaml"
FILES = {
    SETTING: EXPERIMENT,
    "code/db.py": CLASS,
    "code/tuning.py": "number = NUMBER\n",
    ".hidden": "NUMBER",
    "data/runs/ignored.json": "NUMBER",
}
SERVICE = "services: {db: {nodes: 1, use: code/db.py:Db}}"
SYSTEM = f"cluster: {{nodes: 1}}\nsystem: {{program: {{command: {sys.executable} -SB code/db.py}}}}"
FILES_OF_PROGRAM = FILES | {
    SETTING: EXPERIMENT.replace(SERVICE, SYSTEM)
    .replace("db1", "n0")
    .replace("register", "lin-kv")
    .replace(" keys: 1,", ""),
    "code/db.py": PROGRAM,
}
COMMANDS = {
    "sweep": ("--over", "duration=3s,4s", "--jobs", 1),
    "run": ("--set", "scenarios={calm: []}", "--jobs", 1, "--junit", "results.xml"),
    "hunt": ("--runs", 4, "--orders", 0, "--shrink", 0, "--jobs", 1, "--resume"),
    "tip": ("--seeds", 1),
}
SEARCHES = [pytest.param(command, marks=pytest.mark.slow) for command in ("hunt", "tip")]


def interrupt(_):
    raise KeyboardInterrupt


class Project:
    """A folder with an experiment. Each command has its own process, and so imports the modules anew."""

    def __init__(self, folder, command, files=FILES):
        self.folder, self.command, self.files = folder, command, files
        self.numbers = dict.fromkeys(files, 0)
        (folder / ".gitignore").write_text("data\n")
        for name in files:
            self.edit(name, 0)

    def edit(self, name, by=1):
        """Change a file's number, but neither its size nor its date."""
        self.numbers[name] = (self.numbers[name] + by) % 4
        (path := self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        path.write_text(self.files[name].replace("NUMBER", str(self.numbers[name])))
        os.utime(path, (0, 0))

    def call(self, store="used", *, is_interrupted=False):
        with ProcessPoolExecutor(1, get_context("fork")) as process:
            return process.submit(self._call, self.folder / store, is_interrupted).result()

    def _call(self, store, is_interrupted):
        gc.freeze()  # what earlier tests left may belong to threads that a forked process lacks
        os.chdir(self.folder)
        sys.dont_write_bytecode = False  # Python checks its bytecode only by size and date, which no edit changes
        if is_interrupted:
            Probes.finish = interrupt
        fewer = ("--runs", 1) if is_interrupted and self.command == "hunt" else ()
        before = set(store.glob("2*"))
        said = splitbrain(self.command, SETTING, *COMMANDS[self.command], *fewer, "--json", store=store)
        assert is_interrupted or said.code in (0, 1), said
        if is_interrupted and self.command in ("run", "sweep"):
            as_if_never_run(max(set(store.glob("2*")) - before))
        return said

    def verdict(self, said):
        if self.command == "tip":
            return said.document["cases"]
        if self.command == "hunt":
            return said.code, [finding["seed"] for finding in said.document["found"]]
        return said.code, said.document.get("points") or [run["digest"] for run in said.document["runs"]]

    def check(self):
        """Assert the law, and return what the command printed on standard error in the used store."""
        used, empty = self.call(), self.call("empty")
        shutil.rmtree(self.folder / "empty")
        assert self.verdict(used) == self.verdict(empty)
        is_broken = (sum(self.numbers.values()) - self.numbers[SETTING]) % 2
        assert self.command == "tip" or used.code == is_broken
        return used.err


@pytest.mark.slow
@pytest.mark.parametrize("command", ["sweep", "run", *SEARCHES])
def test_interrupted_work_is_reused_only_until_an_edit(tmp_path, command):
    project, name = Project(tmp_path, command), random.Random(command).choice(list(FILES)[1:])
    project.call(is_interrupted=True)
    shutil.copytree(tmp_path / "used", tmp_path / "unedited")
    unedited = project.call("unedited")
    assert "reused " in unedited.err
    project.edit(name)
    assert f"{name.removeprefix('code/')} changed" in project.check()


@pytest.mark.slow
@pytest.mark.parametrize("command", ["sweep", *SEARCHES])
def test_finished_work_runs_again(tmp_path, monkeypatch, command):
    project = Project(tmp_path, command)
    before = project.verdict(project.call())
    monkeypatch.setenv("OUTSIDE", "1")
    assert project.verdict(project.call()) != before


@pytest.mark.slow
@pytest.mark.parametrize(("name", "is_interrupted"), [("code/db.py", False), (SETTING, False), (SETTING, True)])
def test_a_table_that_runs_again_names_the_edited_file(tmp_path, name, is_interrupted):
    project = Project(tmp_path, "run")
    project.call(is_interrupted=is_interrupted)
    project.edit(name)
    assert project.call().err.count(f"{name.removeprefix('code/')} changed") == 1


@pytest.mark.costly
def test_a_finished_hunt_of_a_built_in_system_stands_until_its_profile_changes(tmp_path):
    def hunt():
        return splitbrain("hunt", file, *COMMANDS["hunt"], "--runs", 1, store=tmp_path / "runs").err

    (file := tmp_path / "raft.yaml").write_text(
        "name: far\nsystem: raft\ncluster: {regions: {a: 2, b: 1}, latency: far.csv}\n"
        "workload: {register: {rate: 5/s}}\nduration: 3s\n"
    )
    (tmp_path / "far.csv").write_text(PROFILE.format(ms=20))
    hunt()
    (tmp_path / "notes.txt").write_text("no run reads this")
    assert "reused 1 run" in hunt()
    (tmp_path / "far.csv").write_text(PROFILE.format(ms=30))
    assert "far.csv changed" in hunt()


@pytest.mark.slow
def test_a_finished_hunt_with_findings_runs_again(tmp_path, monkeypatch):
    project = Project(tmp_path, "hunt")
    for is_broken in (1, 0):
        monkeypatch.setenv("OUTSIDE", str(is_broken))
        assert project.call().code == is_broken


@pytest.mark.slow
def test_the_list_of_groups_names_a_changed_data_file(tmp_path):
    project = Project(tmp_path, "run")
    for _ in range(2):
        project.edit(".hidden")
        project.call()
    assert "file .hidden" in splitbrain("list", "groups", store=tmp_path / "used").out


@pytest.mark.slow
@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize(
    "files", [FILES, pytest.param(FILES_OF_PROGRAM, marks=needs_stepper)], ids=["class", "program"]
)
def test_any_series_of_edits(tmp_path, command, files):
    project, rng = Project(tmp_path, command, files), random.Random(command)
    steps = list(product(files, (False, True)))
    for name, is_interrupted in rng.sample(steps, len(steps))[: sized(3, search=len(steps))]:
        project.call(is_interrupted=is_interrupted)
        project.edit(name, rng.choice((1, 2, 3)))
        project.check()
