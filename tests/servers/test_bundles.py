"""What is read from a bundle before any server starts: its paths, its problems, and whether it has changed."""

import ctypes
import io
import json
import os
import struct
import tarfile
import tempfile
import time
from pathlib import Path

import pytest
from hypothesis import assume, given
from hypothesis import strategies as st
from support.command import refused, splitbrain
from support.images import add_file, written_bundle
from support.shell_servers import write_experiment

from splitbrain.cluster.processes.bundle.folder import fingerprint
from splitbrain.cluster.processes.bundle.paths import resolve
from splitbrain.cluster.processes.sent_paths import Selection, UserFiles
from splitbrain.experiments.results.store.input_files import changed_since
from splitbrain.experiments.results.store.inputs import inputs_of
from splitbrain.experiments.tools.search.counterexample.finding import made_relative

SYS_OPENAT2, RESOLVE_IN_ROOT = 437, 0x10
TICK_S = 0.011  # of the clock that dates files

names = st.sampled_from(["a", "b", "c"])
paths = st.lists(names | st.sampled_from(["..", ".", ""]), min_size=1, max_size=4).map("/".join).filter(bool)
links = st.dictionaries(st.lists(names, min_size=1, max_size=2).map("/".join), paths, max_size=4)


def resolved_by_linux(root, path, *, follows_last):
    """None if the path leads nowhere, or if the kernel lacks the call."""
    how = struct.pack("QQQ", os.O_PATH | (0 if follows_last else os.O_NOFOLLOW), 0, RESOLVE_IN_ROOT)
    folder = os.open(root, os.O_PATH)
    file = ctypes.CDLL(None).syscall(SYS_OPENAT2, folder, path.encode(), how, ctypes.c_size_t(len(how)))
    os.close(folder)
    if file < 0:
        return None
    target = os.readlink(f"/proc/self/fd/{file}")
    os.close(file)
    return target.removeprefix(root) or "/"


@pytest.mark.costly
@given(links, paths, st.booleans())
def test_a_path_resolves_as_for_a_process_with_that_root(links, path, follows_last):
    with tempfile.TemporaryDirectory() as folder:
        root = os.path.realpath(folder)
        for name in ("a", "b", "c", *(f"{outer}/{inner}" for outer in "abc" for inner in "abc")):
            if name in links and name.partition("/")[0] not in links.keys() - {name}:
                os.symlink(links[name], f"{root}/{name}")
            elif name.partition("/")[0] not in links:
                os.mkdir(f"{root}/{name}")
        expected = resolved_by_linux(root, path, follows_last=follows_last)
        assume(expected is not None)
        assert resolve(root, path, follows_last=follows_last) == expected


def error_of(folder, **settings):
    file = write_experiment(folder)
    document = json.loads(file.read_text())
    document["system"]["server"] = {"client": "client.py:Client", **settings}
    file.write_text(json.dumps(document))
    error = refused(splitbrain("run", file, store=folder / "runs"))
    assert error.endswith(refused(splitbrain("validate", file)))
    return " ".join(error.split())


def write_archive(path, member):
    with tarfile.open(path, "w") as archive:
        archive.addfile(tarfile.TarInfo(member), io.BytesIO())


@pytest.mark.parametrize(
    ("image", "source", "name"),
    [
        ("redis:7", "docker://redis:7", "redis-7"),
        ("docker://quay.io/coreos/etcd:v3.5", "docker://quay.io/coreos/etcd:v3.5", "etcd-v3-5"),
        ("saved.tar", "docker-archive:{folder}/saved.tar", "saved"),
        ("built.tar", "oci-archive:{folder}/built.tar", "built"),
        ("layout", "oci:{folder}/layout", "layout"),
    ],
)
def test_the_error_for_a_name_or_an_archive_has_the_commands_that_make_the_bundle(tmp_path, image, source, name):
    write_archive(tmp_path / "saved.tar", "manifest.json")
    write_archive(tmp_path / "built.tar", "oci-layout")
    add_file(tmp_path, "layout/oci-layout")
    error = error_of(tmp_path, image=image)
    assert f"skopeo copy {source.format(folder=tmp_path)} oci:{name}-oci:latest" in error
    assert (
        f"umoci unpack --rootless --image {name}-oci:latest {name}-bundle`, and write `image: {name}-bundle`" in error
    )


@pytest.mark.costly
@pytest.mark.parametrize(
    ("bundle", "settings", "words"),
    [
        ({"arguments": ["sh"]}, {}, "has no entrypoint and no command; give the server a `run`"),
        ({"arguments": ["other"]}, {}, "has no program other"),
        ({"stop_signal": "SIGHALT"}, {}, "has the stop signal 'SIGHALT', which is not a Linux signal"),
        ({}, {"run": "exec sleep 1"}, "has no program sleep; start one of its own in `run`"),
        ({}, {"volumes": ["/"]}, "/ can't be in `volumes`"),
        ({}, {"volumes": ["/var/run"]}, "/var/run can't be in `volumes`"),
        ({}, {"volumes": ["./data:/data"]}, "is not a folder of the image; write its absolute path"),
        ({}, {"image": "bundle/rootfs"}, "is not a bundle"),
        ({}, {"image": "./missing"}, "there is no bundle ./missing"),
        ({}, {"image": None}, "write the command that starts the server, or give an `image`"),
        ({}, {"image": None, "run": "true", "volumes": ["/data"]}, "give an `image`, or remove them"),
    ],
)
def test_what_cannot_run_is_refused_with_a_remedy(tmp_path, bundle, settings, words):
    root = written_bundle(tmp_path / "bundle", **{"arguments": ["store"]} | bundle)
    add_file(root, "/bin/store", mode=0o755)
    (root / "var").mkdir()
    (root / "var/run").symlink_to("/run")
    assert words in error_of(tmp_path, **{"image": "bundle"} | settings)
    assert not (tmp_path / "runs").exists()


def test_an_image_for_another_architecture_is_refused(tmp_path):
    written_bundle(tmp_path / "bundle", architecture="s390x")
    file = write_experiment(tmp_path, run="echo", server={"image": "bundle"})
    said = splitbrain("run", file, store=tmp_path / "runs")
    assert said.code == 3
    assert "is built for linux/s390x, and this machine is" in said.err


@pytest.mark.parametrize(
    ("file", "text", "words"),
    [
        ("config.json", '{"process": ', "unpack the image again"),
        ("config.json", '{"process": {"args": "store"}}', "unpack the image again"),
        ("umoci.json", '{"map_options": {"rootless": false}}', "again, with `umoci unpack --rootless`"),
    ],
)
def test_a_damaged_bundle_is_refused(tmp_path, file, text, words):
    written_bundle(tmp_path / "bundle")
    (tmp_path / "bundle" / file).write_text(text)
    assert words in error_of(tmp_path, image="bundle")


@pytest.mark.parametrize(("clock", "code"), [("real", 2), ("virtual", 0)])
def test_clock_faults_need_virtual_time(tmp_path, clock, code):
    add_file(written_bundle(tmp_path / "b"), "/bin/store")
    server = {"image": "b", "run": "store", "clock": clock}
    chaos = [{"at": "1s", "for": "1s", "clock_jump": {"nodes": "n1", "by": "1h"}}]
    said = splitbrain("validate", write_experiment(tmp_path, server=server, chaos=chaos))
    assert said.code == code, said
    assert ("the programs of an image; set `clock: virtual`" in " ".join(said.err.split())) == (clock == "real")


def keeping_size_and_date(path):
    status = path.stat()
    path.write_text(path.read_text().swapcase())
    os.utime(path, ns=(status.st_atime_ns, status.st_mtime_ns))


def relink(path):
    path.with_name("link").unlink()
    path.with_name("link").symlink_to("/usr")


@pytest.mark.parametrize("edit", [keeping_size_and_date, os.remove, relink, lambda path: path.chmod(0o600)])
def test_any_change_to_a_bundle_outdates_its_runs_and_no_others(tmp_path, edit):
    for name in ("used", "unused"):
        root = written_bundle(tmp_path / name)
        add_file(root, "/usr/share/deep/file", "text")
        (root / "usr/share/deep/link").symlink_to("/")

    def snapshot():
        return inputs_of({"system": {"server": {"image": str(tmp_path / "used")}}}, [tmp_path], tmp_path / "runs")

    before = snapshot()
    time.sleep(TICK_S)
    edit(tmp_path / "unused/rootfs/usr/share/deep/file")
    assert changed_since(before, snapshot(), tmp_path / "runs") == []
    edit(tmp_path / "used/rootfs/usr/share/deep/file")
    assert changed_since(before, snapshot(), tmp_path / "runs") == [str(tmp_path / "used")]


def test_a_change_behind_a_linked_root_is_noticed(tmp_path):
    root = written_bundle(tmp_path / "bundle").rename(tmp_path / "elsewhere")
    (tmp_path / "bundle/rootfs").symlink_to(root)
    before = fingerprint(tmp_path / "bundle")
    add_file(root, "/new")
    assert fingerprint(tmp_path / "bundle") != before


@pytest.mark.parametrize("place", ["project", "current"])
def test_an_image_from_an_override_gets_an_absolute_path(tmp_path, monkeypatch, place):
    for name in ("project", "current"):
        (tmp_path / name).mkdir()
    written_bundle(tmp_path / place / "other")
    monkeypatch.chdir(tmp_path / "current")
    file = write_experiment(tmp_path / "project", server={"image": "first"})
    said = splitbrain("run", file, "--set", "system.server.image=other", store=tmp_path / "runs")
    assert f"the image in {tmp_path / place / 'other'} has no program" in " ".join(refused(said).split())


def test_a_finding_moves_with_a_bundle_in_its_project(tmp_path):
    written_bundle(tmp_path / "bundle")
    document, found = {"system": {"server": {"image": str(tmp_path / "bundle")}}}, tmp_path / "runs/found"
    assert made_relative(document, found, [tmp_path]) == {"system": {"server": {"image": "../../bundle"}}}


def test_a_bundle_is_not_sent_to_a_cluster(tmp_path):
    add_file(written_bundle(tmp_path / "bundle"), "/bin/store")
    add_file(tmp_path, "client.py")
    walked = Selection(UserFiles(folders=frozenset([tmp_path]))).walk(tmp_path)
    assert {path.relative_to(tmp_path) for path, is_sent in walked if is_sent} == {Path(), Path("client.py")}
