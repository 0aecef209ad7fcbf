"""A node's changes to files: those outside it are refused, and the others get their times as in Linux."""

import os

import pytest
from support.stepper import LINUX_CALLS, assert_conforms, command_for, new_node, run_to_exit

from splitbrain.cluster.failures import OutsideWrite
from splitbrain.cluster.processes.private_folders import clear_run

CHANGES = {
    "open(f'{out}/old', 'a')": "old",
    "open(f'{out}/old', 'r+')": "old",
    "os.open(f'{out}/old', os.O_TRUNC)": "old",
    "open(f'{out}/new', 'x')": "new",
    "os.symlink(f'{out}/new', 'link'); open('link', 'w')": "new",
    "os.symlink(out, 'link'); open('link/empty/../new', 'w')": "new",
    "open(f'../../..{out}/new', 'w')": "new",
    "os.chdir(out); os.mkdir('new/')": "new",
    "os.unlink('old', dir_fd=os.open(out, 0))": "old",
    "open(f'/proc/self/fd/{os.open(out + \"/old\", 0)}', 'w')": "old",
    "os.truncate(f'{out}/old', 0)": "old",
    "os.rename(f'{out}/old', f'{out}/new')": "new",
    "os.link(f'{out}/old', f'{out}/new')": "new",
    "os.rmdir(f'{out}/empty')": "empty",
    "os.fchmod(os.open(f'{out}/old', 0), 0o600)": "old",
    "os.utime(f'{out}/old')": "old",
    "os.system(f'setsid sh -c \"echo >{out}/old\"')": "old",
}
HARMLESS = """
for path in ("/dev/null", "/dev/stderr", "/dev/fd/1", "/tmp/own", "/var/tmp/own", "/run/own", "/dev/shm/own", "own"):
    open(path, "w")
open(f"/proc/self/fd/{memfd_create('memory')}", "w")
os.makedirs(f"{out}/empty", exist_ok=True)
os.fsync(os.open(f"{out}/old", os.O_RDONLY | os.O_CREAT))
for fails in (lambda: os.unlink(f"{out}/missing"), lambda: os.mkdir(f"{out}/__pycache__")):
    try: fails()
    except OSError: print("failed")
"""
TIMES = """
import os, time
def changed_times(change, path):
    before = time.time() - 0.02
    change()
    after = time.time() + 0.02
    time.sleep(0.05)
    file = os.lstat(path)
    print(path, before < file.st_mtime < after, before < file.st_ctime < after)
changed_times(lambda: os.mkdir("folder"), "folder")
changed_times(lambda: open("folder/file", "w"), "folder")
changed_times(lambda: os.chmod("folder/file", 0o600), "folder/file")
changed_times(lambda: os.utime("folder/file"), "folder/file")
changed_times(lambda: os.link("folder/file", "link"), "folder/file")
changed_times(lambda: os.rename("link", "other"), "other")
changed_times(lambda: os.truncate("other", 5), "other")
changed_times(lambda: os.utime("other", (5, 5)), "other")
changed_times(lambda: os.symlink("other", "link"), "link")
changed_times(lambda: os.unlink("folder/file"), "folder")
"""


@pytest.fixture
def out(tmp_path):
    (tmp_path / "old").write_text("old")
    (tmp_path / "empty").mkdir()
    return tmp_path


def state_of(folder):
    return {path: (path.stat().st_ctime_ns, path.stat().st_size) for path in (folder, *folder.iterdir())}


def run(code, out, *, is_guarded=True, **options):
    with new_node(visible=[out], **options) as node:
        return run_to_exit(node, command_for(f"import os; out = {str(out)!r}\n{code}"), is_guarded=is_guarded)


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(("code", "name"), CHANGES.items())
def test_a_change_outside_the_node_is_named_before_it_happens(out, code, name):
    before = state_of(out)
    with pytest.raises(OutsideWrite, match=f"on n1, `.*` would change {out / name}, "):
        run(code, out)
    assert state_of(out) == before


def test_harmless_writes_go_on(out):
    before = state_of(out)
    assert run(LINUX_CALLS + HARMLESS, out) == "failed\nfailed\n"
    assert state_of(out) == before


def test_only_the_shared_paths_may_change(out):
    code = "os.makedirs(f'{out}/a/logs'); os.fsync(open(f'{out}/a/logs/n1', 'w')); open(f'{out}/a/logs2', 'w')"
    with pytest.raises(OutsideWrite, match="logs2"):
        run(code, out, shared_paths=[f"{out}/a/logs"])
    assert (out / "a/logs/n1").exists()


def test_a_set_up_may_write_anywhere(out):
    run("os.fsync(open(f'{out}/new', 'w'))", out, is_guarded=False)
    assert (out / "new").exists()


@pytest.mark.costly
def test_a_change_sets_the_times_when_it_is_made():
    assert "True True" in assert_conforms(TIMES)


def test_a_file_in_run_has_the_time_of_its_last_write(out):
    code = "import time; file = open('/run/lock/own', 'wb', 0); time.sleep(5); file.write(b'1'); time.sleep(3)\n"
    assert run(code + "print(round(time.time() - os.stat(file.name).st_mtime))", out) == "3\n"


def test_a_boot_empties_run_but_for_the_nodes_own_paths(tmp_path):
    for folder in ("node/data", "node.tmp", "lock/store", "store", "media/user"):
        (tmp_path / "run" / folder).mkdir(parents=True)
    (tmp_path / "run/link").symlink_to("node")
    clear_run(tmp_path, ("/run/node", "/run/media/user"))
    assert sorted(os.listdir(tmp_path / "run")) == ["lock", "media", "node", "node.tmp", "postgresql"]
    assert (os.listdir(tmp_path / "run/lock"), os.listdir(tmp_path / "run/node")) == ([], ["data"])
