"""What another machine gets of a user's folder."""

import os
import pickle
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from support.fabrics.shop_project import write_files

import splitbrain
from splitbrain.cluster.processes.sent_folders import MOST_BYTES, archive_of, extract, is_here
from splitbrain.cluster.processes.sent_paths import UserFiles
from splitbrain.cluster.ray_fabric.payload import Sent, pack
from splitbrain.cluster.user_imports import UserImports
from splitbrain.experiments.define.plan.user_files import user_files
from splitbrain.experiments.run.batch import RunTask, run_task
from splitbrain.installed_package import choose_package, sources_hash


def test_a_copy_has_programs_and_links_but_nothing_hidden_or_generated(tmp_path):
    mine = tmp_path / "mine"
    for name in ("bin/serve", "bin/.env", ".git/config", "runs/20260101-120000-a-0123abcd/plan.json", "env/pyvenv.cfg"):
        (mine / name).parent.mkdir(parents=True, exist_ok=True)
        (mine / name).write_text(name)
    (mine / "bin/serve").chmod(0o755)
    (mine / "shell").symlink_to("/bin/sh")
    (mine / "bin/settings").hardlink_to(mine / "bin/.env")
    os.mkfifo(mine / "pipe")
    for _ in range(2):
        copies = extract(archive_of(UserFiles(frozenset([mine]))), tmp_path / "worker")
    copy = Path(copies[str(mine)])
    assert {str(path.relative_to(copy)) for path in copy.rglob("*")} == {"bin", "bin/serve", "bin/settings", "shell"}
    assert (copy / "bin/settings").read_text() == "bin/.env"
    assert os.access(copy / "bin/serve", os.X_OK)
    assert os.readlink(copy / "shell") == "/bin/sh"


@pytest.mark.parametrize("folder", ["mine", "alias"])
@pytest.mark.parametrize("is_relative", [False, True])
@pytest.mark.parametrize("target", ["mine/data", "mine/data/price", "mine/.env", "other", "other/key"])
def test_a_link_works_in_a_copy_or_is_named(target, is_relative, folder, tmp_path):
    write_files(laptop := tmp_path / "laptop", {"mine/data/price": "", "mine/.env": "s3cret", "other/key": "s3cret"})
    (laptop / "alias").symlink_to("mine")
    mine = laptop / folder
    (mine / "link").symlink_to(f"../{target}" if is_relative else laptop / target)
    archive = archive_of(UserFiles(frozenset([mine])))
    assert b"s3cret" not in archive.data
    link = Path(extract(archive, tmp_path / "worker")[str(mine)], "link")
    assert link.exists(), "this machine has the target"
    shutil.rmtree(laptop)
    (note,) = archive.notes
    assert link.exists() == ("data" in target) == (not note.endswith(f"stay behind: {mine}/link"))


def test_a_profile_that_is_a_link_is_sent_with_its_target(tmp_path):
    write_files(laptop := tmp_path / "laptop", {"other/pings.csv": "1"})
    (link := laptop / "pings.csv").symlink_to("other/pings.csv")
    archive = archive_of(user_files({"cluster": {"latency": str(link)}}))
    shutil.rmtree(laptop)
    assert Path(extract(archive, tmp_path / "worker")[str(link)]).read_text() == "1"


@pytest.mark.parametrize("reason", ["over 256 MiB", "home directory"])
def test_of_a_large_folder_or_a_home_only_named_files_are_sent(reason, tmp_path, monkeypatch):
    write_files(mine := tmp_path / "mine", {"node.py": "", "diary": ""})
    if reason == "home directory":
        monkeypatch.setenv("HOME", str(mine))
    else:
        os.truncate(mine / "diary", MOST_BYTES + 1)
    archive = archive_of(user_files({"program": {"command": f"{sys.executable} {mine}/node.py"}}))
    warning, sent = archive.notes
    assert reason in warning
    assert f"{mine}/node.py (1 file," in sent
    assert os.listdir(extract(archive, tmp_path / "worker")[str(mine)]) == ["node.py"]


def test_installed_and_hidden_files_in_a_command_bring_no_folder(tmp_path):
    write_files(tmp_path, {".keys/key": "", "env/pyvenv.cfg": "", "env/bin/python": ""})
    command = f"/bin/sh {tmp_path}/env/bin/python {tmp_path}/.keys/key /"
    assert user_files({"program": {"command": command}}) == UserFiles()


def test_a_machine_needs_a_copy_unless_it_has_the_same_files(tmp_path):
    write_files(mine := tmp_path / "mine")
    archive = archive_of(UserFiles(frozenset([mine])))
    assert is_here(archive)
    mine.rename(tmp_path / "elsewhere")
    assert not is_here(archive)
    write_files(mine)
    assert is_here(archive)
    (mine / "data/price").write_text("31")
    assert not is_here(archive)


WORKER = """
import pickle, sys, ray
from splitbrain.cluster.ray_fabric.tasks import carry_out
parcel, archive = pickle.load(sys.stdin.buffer)
ray.get = lambda _: archive
print(carry_out(parcel).finished.summary.digest)
"""


@pytest.mark.slow
def test_a_task_without_the_folder_gives_the_same_run(tmp_path, monkeypatch):
    write_files(mine := tmp_path / "mine")
    monkeypatch.chdir(mine)
    with UserImports():
        run = splitbrain.run("shop.yaml", store=tmp_path / "runs").runs[0]
        plan, sent = run.stored.plan, Sent(f"splitbrain-{os.getpid()}", None, str(mine))
        task = pack((run_task, RunTask(plan, "g", None)), sent), archive_of(user_files(plan, [mine]))
    monkeypatch.chdir(tmp_path)
    shutil.rmtree(mine)
    printed = subprocess.check_output([sys.executable, "-c", WORKER], input=pickle.dumps(task))
    assert printed.decode().strip() == run.stored.summary.digest


@pytest.mark.parametrize(
    ("files", "chosen"),
    [
        ({"cluster/processes/lockstep": "", "commit.txt": "", "__init__.py": "\r\n"}, "installed"),
        ({"cluster/processes/lockstep": "", "cluster/processes/lockstep.c": "edited"}, "sent"),
        ({}, "sent"),
    ],
)
def test_a_machine_uses_its_own_package_if_that_is_the_same_and_compiled(files, chosen, tmp_path, monkeypatch):
    sources = {"__init__.py": "\n", "cluster/processes/lockstep.c": ""}
    write_files(sent := tmp_path / "sent/splitbrain", sources)
    write_files(tmp_path / "installed/splitbrain", sources | files)
    monkeypatch.setattr(sys, "path", [str(sent.parent), str(tmp_path / "installed"), *sys.path])
    monkeypatch.setenv("PYTHONPATH", str(sent.parent))
    assert choose_package(str(sent), sources_hash(str(sent))) == str(tmp_path / chosen / "splitbrain")
    assert ("PYTHONPATH" in os.environ) == (str(sent.parent) in sys.path) == (chosen == "sent")
