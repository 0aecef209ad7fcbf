"""A run in virtual time is the same for a colleague, unless a program differs, which its replay then names."""

import compileall
import os
import resource
import shutil
from pathlib import Path

import pytest
from support import witnessed_run
from support.command import ended
from support.real_servers import start_unprivileged
from support.requirements import skip_without

from splitbrain.cluster.processes.hashes import other_programs, short_hashes
from splitbrain.cluster.processes.virtual.search_paths import link_programs, programs_of
from splitbrain.experiments.define.spec.finding_header import Header
from splitbrain.experiments.run.trial import try_document
from splitbrain.experiments.tools.search.counterexample.finding import write_finding

TELL_ALL = 'env; id; pwd; umask; ulimit -a; date; tool || echo other; "$PYTHON" "$CLIENT_DIR/timed.py"'


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    """A folder with a finding whose server logs its surroundings, and with the program `tool`."""
    folder = tmp_path_factory.mktemp("mine")
    for name in ("witness_client.py", "witness_server.py"):
        shutil.copy(Path(witnessed_run.__file__).with_name(name), folder)
    (folder / "timed.py").write_text("import time, witness_server; print(time.time_ns(), witness_server.__file__)")
    shutil.copy("/bin/true", folder / "tool")
    system = witnessed_run.server(setup=TELL_ALL, client=f"{folder}/witness_client.py:Client")
    document = witnessed_run.experiment(nodes=1, system=system)
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PATH", str(folder), prepend=os.pathsep)
        patch.setattr("sys.dont_write_bytecode", True)
        assert try_document(document).operations
        write_finding(folder / "found.yaml", Header(), document, project=[folder])
    return folder


def replayed_in_another_shell(folder):
    umask, files = os.umask(0o077), resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (500, files[1]))
    try:
        variables = {"PATH": f"/usr/bin:/bin:{folder}", "TZ": "Asia/Tokyo", "LANG": "C", "MORE": "x" * 999}
        return ended(start_unprivileged("replay", "found.yaml", folder=folder, **variables))
    finally:
        os.umask(umask)
        resource.setrlimit(resource.RLIMIT_NOFILE, files)


@pytest.mark.slow
@skip_without("virtual-servers")
def test_a_finding_replays_from_another_folder_user_and_shell(project, tmp_path):
    copy = shutil.copytree(project, tmp_path / "a colleague's")
    compileall.compile_dir(copy, quiet=1)
    assert ": the same run" in replayed_in_another_shell(copy).out


@pytest.mark.slow
@skip_without("virtual-servers")
def test_a_replay_names_the_program_that_differs(project, tmp_path):
    copy = shutil.copytree(project, tmp_path / "copy")
    shutil.copy("/bin/false", copy / "tool")
    assert "not the recorded program: tool (SHA-256 " in replayed_in_another_shell(copy).out


@pytest.mark.parametrize(
    ("present", "named"),
    [
        ({"/other/db": "1", "/lib/a-1.jar": "2"}, None),
        ({"/bin/db": "1"}, None),
        ({"/bin/db": "3"}, "db (SHA-256 3, recorded 1)"),
        ({"/bin/db": "1", "/lib/a-2.jar": "3"}, "a-2.jar in place of a-1.jar"),
    ],
)
def test_programs_are_compared_by_name(present, named):
    other = other_programs(short_hashes({"/bin/db": "1", "/lib/a-1.jar": "2"}), short_hashes(present))
    assert other == (named and f"not the recorded program: {named}")


def test_a_linked_script_still_finds_its_own_folder(tmp_path):
    script = tmp_path.resolve() / "serve"
    script.write_text('#!/bin/sh\necho "$0" "$@"')
    script.chmod(0o755)
    link_programs(tmp_path, {"link": programs_of(str(tmp_path))["serve"]})
    with os.popen(f"{tmp_path}/link now") as printed:
        assert printed.read() == f"{script} now\n"
