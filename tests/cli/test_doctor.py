"""`splitbrain doctor` says what a run would say, and tests are skipped for the same reasons."""

import json
import platform
import subprocess
import sys
from functools import cache

import pytest
from support import moody, requirements
from support.command import ended, refused, splitbrain, start, write
from support.seccomp import PTRACE, refusing
from support.toolchains import needs_stepper

from splitbrain.cluster.features import FEATURES
from splitbrain.cluster.processes import program


def feature(name):
    said = splitbrain("doctor", name, "--json")
    found = said.document["features"][name]
    assert said.code == (0 if found["available"] else 1)
    return found


@pytest.mark.ray
@pytest.mark.smoke
def test_it_checks_everything_and_a_lack_is_no_error(tmp_path):
    said = ended(start("doctor", "--json", store=tmp_path, PATH=str(tmp_path)))
    features = said.document["features"]
    assert (said.code, list(features)) == (0, list(FEATURES))
    assert features["ray"] == {"available": True, "version": said.document["versions"]["ray"], "problems": []}
    assert not features["etcd"]["available"]


@pytest.fixture(autouse=True)
def _no_ray_in_this_process(monkeypatch):
    monkeypatch.setitem(sys.modules, "splitbrain.cluster.ray_fabric.startup.cluster_start", None)


def test_a_ray_that_cannot_be_imported_is_reported():
    assert "reinstall" in feature("ray")["problems"][0]


@requirements.skip_without("real-servers")
def test_real_servers_need_ray():
    assert feature("real-servers")["problems"] == feature("ray")["problems"]


@requirements.skip_without("real-servers")
def test_a_server_that_cannot_execute_is_reported_with_its_error(tmp_path, monkeypatch):
    write(tmp_path, "#!/bin/sh\necho no liblzf >&2; exit 127\n", "etcd").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    assert feature("etcd")["problems"] == ["`etcd --version` fails (no liblzf); reinstall the program"]


@requirements.skip_without("real-servers")
def test_a_damaged_libfaketime_is_named(tmp_path, monkeypatch):
    library = write(tmp_path, "junk", "libfaketimeMT.so.1")
    monkeypatch.setenv("LD_LIBRARY_PATH", str(tmp_path))
    assert str(library) in feature("clock-faults")["problems"][0]


def test_a_missing_server_has_the_words_of_a_run(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    file = write(tmp_path, "{name: e, cluster: {nodes: 1}, system: etcd, workload: register, duration: 5s}")
    found = feature("etcd")
    assert found["version"] is None
    assert found["problems"][0] in splitbrain("run", file, "--json", store=tmp_path).document["error"]


@pytest.mark.costly
def test_a_missing_stepper_has_the_words_of_a_run(tmp_path, monkeypatch):
    monkeypatch.setattr(program, "LOCKSTEP", tmp_path / "missing")
    monkeypatch.setattr(program, "_try_to_build", lambda: "there is no compiler")
    said = splitbrain("run", moody.write(tmp_path, clock="virtual"), "--json", store=tmp_path)
    assert feature("virtual-time")["problems"][0] in said.document["error"]


@pytest.mark.parametrize(
    ("script", "version"),
    [("echo Valkey server v=9.1.0 malloc=jemalloc-5.3.0", "9.1.0"), ("echo unstable", None), ("echo 1.2; false", None)],
)
def test_the_version_is_the_one_that_the_server_prints(script, version, tmp_path, monkeypatch):
    write(tmp_path, f"#!/bin/sh\n{script}\n", "valkey-server").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    assert feature("valkey")["version"] == version


@pytest.mark.costly
@needs_stepper
def test_stepping_is_really_tried():
    command = [*refusing(PTRACE), sys.executable, "-m", "splitbrain", "doctor", "virtual-time", "--json"]
    (problem,) = json.loads(subprocess.run(command, capture_output=True).stdout)["features"]["virtual-time"]["problems"]
    assert problem.startswith("ptrace is not allowed here")
    assert feature("virtual-time")["available"]


def test_on_a_mac_each_remedy_is_shown_once(monkeypatch):
    splitbrain("doctor", "virtual-time")  # the machine's description is cached, and must stay true
    monkeypatch.setattr(sys, "platform", "darwin")
    monkeypatch.setattr(platform, "system", lambda: "Darwin")
    shown = " ".join(splitbrain("doctor", *list(FEATURES)[1:]).out.split())
    assert " yes " not in shown
    assert "virtual-time, fixed-addresses: that needs Linux on x86-64" in shown
    assert shown.count("run splitbrain in a Linux VM") == 1


def test_an_unknown_feature_is_refused_with_the_known_ones():
    assert "virtual-time" in refused(splitbrain("doctor", "time"))


@pytest.mark.parametrize(
    ("name", "required", "outcome"),
    [("etcd", "", pytest.skip), ("etcd", "1", pytest.fail), ("valkey", "1", pytest.skip)],
)
def test_a_test_is_skipped_for_the_same_reason_unless_it_is_required(name, required, outcome, tmp_path, monkeypatch):
    monkeypatch.setattr(requirements, "problem_of", cache(requirements.problem_of.__wrapped__))
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("SPLITBRAIN_REQUIRE", required)
    with pytest.raises((pytest.skip.Exception, pytest.fail.Exception)) as raised:
        requirements.require(name)
    assert raised.type is outcome.Exception
    assert feature(name)["problems"][0] in raised.value.msg
    assert requirements.skip_without(name).args == (outcome is pytest.skip,)
