"""What is missing on the machine is one line with its remedy, before anything starts."""

import subprocess
import sys
from types import SimpleNamespace

import pytest
from support.command import splitbrain
from support.real_servers import needs

from splitbrain.actors.real.requirements import Program
from splitbrain.actors.real.server import RealServer, RealSettings, Server, ServerSettings
from splitbrain.cluster.processes import preflight
from splitbrain.cluster.processes.executables import why_unusable

FILE = "name: real\ncluster: {nodes: 1}\nsystem: etcd\nworkload: {register: {}}\nduration: 1s\ncheck: [linearizable]\n"


class Versioned(RealServer):
    folders = ""
    libraries = ("json",)

    @classmethod
    def programs(cls, settings):
        return (Program(("old-name", "new-name"), "install it", cls.folders),)


def run(folder):
    (folder / "real.yaml").write_text(FILE)
    said = splitbrain("run", folder / "real.yaml", "--quiet", store=folder / "runs")
    assert said.code == 3
    assert not (folder / "runs").exists()
    (line,) = said.err.strip().splitlines()
    return line


def test_a_hunt_in_virtual_time_from_a_mac_is_refused_before_it_joins_the_cluster(tmp_path, monkeypatch):
    monkeypatch.setattr(preflight, "sys", SimpleNamespace(platform="darwin"))
    monkeypatch.delattr("splitbrain.experiments.tools.search.hunt.other_machines.map_function")
    (tmp_path / "real.yaml").write_text(FILE.replace("etcd", "{etcd: {clock: virtual}}").replace("1s", "10s"))
    said = splitbrain("hunt", tmp_path / "real.yaml", "--address", "auto", store=tmp_path / "runs")
    (line,) = said.err.splitlines()
    assert (said.code, "on the cluster's head" in line, "this is darwin" in line) == (3, True, True)


@needs("virtual-servers")
def test_a_go_server_that_is_not_built(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert splitbrain("new", "mine", "--from", "real-hashicorp-raft").code == 0
    said = splitbrain("run", "mine.yaml", store=tmp_path / "runs")
    (line,) = said.err.strip().splitlines()
    assert (said.code, "is not built; run `go build -C raft_store -o raft_store`" in line) == (3, True), line


def test_a_missing_program(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    assert "there is no program etcd on the PATH; install it" in run(tmp_path)


@pytest.mark.parametrize(
    ("text", "mode", "says"),
    [
        ("#!/bin/sh\n", 0o644, "permission is denied; use `chmod +x`"),
        ("#! /no/such/java -jar\n", 0o755, "its interpreter '/no/such/java' is missing"),
        ("#!/bin/sh\r\n", 0o755, "its interpreter '/bin/sh\\r' is missing"),
    ],
)
def test_a_program_that_cannot_be_executed(tmp_path, monkeypatch, text, mode, says):
    (tmp_path / "etcd").write_text(text)
    (tmp_path / "etcd").chmod(mode)
    monkeypatch.setenv("PATH", str(tmp_path))
    assert f"{tmp_path}/etcd can't be executed: {says}" in run(tmp_path)


@pytest.mark.parametrize(("name", "says"), [("file", "permission"), ("folder", "a folder"), ("link", "a broken link")])
def test_a_full_path_that_cannot_be_executed(tmp_path, name, says):
    (tmp_path / "file").touch()
    (tmp_path / "folder").mkdir()
    (tmp_path / "link").symlink_to("gone")
    assert says in why_unusable(Program((f"{tmp_path}/{name}",), ""), "/bin").partition("executed")[2]


def test_a_file_that_the_shell_skips_is_no_problem(tmp_path):
    (tmp_path / "sh").touch()
    assert why_unusable(Program(("sh",), ""), f"{tmp_path}:/bin") is None


def test_macos(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "platform", "darwin")
    assert "run splitbrain in a Linux VM" in run(tmp_path)


def test_a_missing_library(monkeypatch):
    monkeypatch.setattr(Versioned, "libraries", ("no_such_client",))
    assert any("no_such_client; install the extra" in line for line in preflight.problems(Versioned, RealSettings()))


@pytest.mark.parametrize(
    ("file", "value", "says"),
    [
        ("kernel/apparmor_restrict_unprivileged_userns", 1, "sysctl kernel.apparmor_restrict_unprivileged_userns=0"),
        ("user/max_user_namespaces", 0, "sysctl user.max_user_namespaces="),
        ("user/max_user_namespaces", 5000, "in Docker, add `--security-opt seccomp=unconfined"),
    ],
)
def test_the_remedy_for_namespaces_fits_the_kernels_settings(tmp_path, monkeypatch, file, value, says):
    (tmp_path / file).parent.mkdir()
    (tmp_path / file).write_text(f"{value}\n")
    monkeypatch.setattr(preflight, "SYSCTL", tmp_path)
    monkeypatch.setattr(preflight, "_refusal", lambda: "unshare: Operation not permitted")
    (line,) = preflight.problems(RealServer, RealSettings())
    assert says in line


@pytest.mark.costly
@needs()
def test_namespaces_are_really_tried():
    """In a user namespace without a mapping of users, the kernel refuses to create another."""
    assert list(preflight.problems(RealServer, RealSettings())) == []
    code = f"from {preflight.__name__} import *; print(*problems(RealServer, RealSettings()))"
    said = subprocess.run(["unshare", "--user", sys.executable, "-c", code], capture_output=True, text=True)
    assert "need unprivileged user namespaces (unshare: Operation not permitted)" in said.stdout, said.stderr


def test_the_highest_version_outside_the_path_is_added(tmp_path, monkeypatch):
    for version in (9, 15):
        (tmp_path / str(version)).mkdir()
        (tmp_path / str(version) / "new-name").touch(0o755)
    (tmp_path / "16").mkdir()
    monkeypatch.setattr(Versioned, "folders", f"{tmp_path}/*")
    monkeypatch.setenv("PATH", "/bin")
    assert preflight.search_path(Versioned, RealSettings()) == f"/bin:{tmp_path}/15"
    assert not any("no program" in line for line in preflight.problems(Versioned, RealSettings()))


@pytest.mark.parametrize(
    ("command", "is_missing"),
    [
        ("no-such-server --port 1", True),
        ("exec no-such-server", True),
        ("/no/such/server -v", True),
        ("./built-by-setup", False),
        ("LEVEL=1 sleep 1", False),
        ("if true; then sleep 1; fi", False),
        ("cd data && sleep 1", False),
        ("start () { sleep 1; }; start", False),
        ('exec "$PYTHON" server.py', False),
    ],
)
def test_only_a_program_that_is_certainly_missing_is_reported(command, is_missing):
    lines = preflight.problems(Server, ServerSettings(run=(command,), client="client.py:Client"))
    assert any("no program" in line for line in lines) == is_missing
