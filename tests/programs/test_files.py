"""What `validate` says of a file with programs, and how it finds the command."""

import shutil
import sys

import pytest
import yaml
from support import moody
from support.command import refused, splitbrain
from support.toolchains import needs_stepper


def file_with(folder, command, **more):
    path = folder / "own.yaml"
    path.write_text(yaml.safe_dump(moody.experiment(system={"program": {"command": command}}, **more)))
    return path


def error_in(path):
    return " ".join(refused(splitbrain("validate", path)).split())


@pytest.mark.parametrize(
    ("command", "text", "mode", "words"),
    [
        ("./missing", "", 0o644, "there is no file ./missing"),
        ("mine", "#!/bin/sh\n", 0o755, "for a file of your own write ./mine"),
        ("./mine", "#!/bin/sh\n", 0o644, "chmod +x"),
        ("./mine", "print()\n", 0o755, "without a first line"),
        ("./mine", "#!/usr/bin/env no-such-python\n", 0o755, "'no-such-python', which is not installed"),
        ("./mine", "#!/bin/sh\r\n", 0o755, "'/bin/sh\\r', which is not installed"),
        ("sh missing.sh", "", 0o644, "there is no file missing.sh"),
        ("'./mine", "", 0o644, "quote it as for a shell"),
        (" ", "", 0o644, "name a program"),
    ],
)
def test_a_command_that_cannot_start_is_refused(command, text, mode, words, tmp_path):
    (tmp_path / "mine").write_bytes(text.encode())
    (tmp_path / "mine").chmod(mode)
    assert words in error_in(file_with(tmp_path, command))


@pytest.mark.parametrize(
    ("settings", "words"),
    [
        ({"workload": {"register": {}}}, "a program can't run register; the workloads for programs are"),
        ({"system": "raft"}, "broadcast is for programs"),
        ({"workload": {"broadcast": {"retry": {"attempts": 2}}}}, "leave retry out"),
        ({"chaos": [{"at": "0s", "wipe": {"nodes": "n0"}}]}, "a program has no emulated disk"),
        ({"chaos": [{"at": "0s", "crash": {"nodes": "n2"}}]}, "the servers are n0 to n1"),
        ({"chaos": [{"at": "0s", "clock_freeze": {"nodes": "n0"}}], "clock": "real"}, "leave `clock: real` out"),
        ({"env": {"A=B": "1"}}, "'A=B' is not a variable"),
        ({"record": "inputs"}, "use record: messages"),
    ],
)
def test_what_does_not_fit_a_program_is_refused(settings, words, tmp_path):
    assert words in error_in(moody.write(tmp_path, **settings))


@pytest.mark.costly
@needs_stepper
@pytest.mark.parametrize(
    "command", ["'./my node.py'", pytest.param(f"{sys.executable} -S 'my node.py'", marks=pytest.mark.slow)]
)
def test_paths_are_relative_to_the_file_and_a_changed_program_is_noticed(command, tmp_path, monkeypatch):
    (folder := tmp_path / "project").mkdir()
    node = folder / "my node.py"
    node.write_text(f"#!{sys.executable} -S\n{moody.NODE.read_text()}")
    node.chmod(0o755)
    monkeypatch.chdir(tmp_path)
    assert splitbrain("run", file_with(folder, command).relative_to(tmp_path)).code == 0
    assert "changed" not in splitbrain("replay", "@last").err
    node.write_text(node.read_text() + "# edited\n")
    assert "my node.py: it has changed since the run" in " ".join(splitbrain("replay", "@last").err.split())
    shutil.rmtree(folder)
    assert "there is no file" in refused(splitbrain("replay", "@last"))
    assert splitbrain("report", "@last").code == 0
