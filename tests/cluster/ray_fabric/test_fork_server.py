"""A script that the fork server runs can't tell it from a process of its own, and Ray's workers are such forks."""

import json
import os
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest
import ray
from ray._private import services
from support.requirements import skip_without
from support.waiting import PATIENCE_S, until

from splitbrain.cluster.ray_fabric.startup import lean_start
from splitbrain.cluster.ray_fabric.startup.fork_server import CLIENT, fork_server, wait_for_imports
from splitbrain.cluster.user_class import Source

pytestmark = skip_without("linux")

SCRIPT = """
import json, os, sys
given = {"name": __name__, "arguments": sys.argv, "folder": os.getcwd(), "variable": os.environ.get("VARIABLE")}
print(json.dumps([given, os.getpid(), "colorsys" in sys.modules]), flush=True)
print(sys.stdin.read(), file=sys.stderr, end="")
"""


@pytest.fixture
def address():
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:  # a socket can't have a long path
        yield Path(folder, "forks")


def start(arguments, folder):
    (folder / "script.py").write_text(SCRIPT)
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    command = [sys.executable, *arguments, str(folder / "script.py"), "--one", "two words"]
    return subprocess.Popen(command, cwd=folder, env={**os.environ, "VARIABLE": "client's"}, text=True, **pipes)


def outcome(arguments, folder):
    """What a script was given, what it read, and whether a module was there before it imported any."""
    out, err = start(arguments, folder).communicate("input", timeout=PATIENCE_S)
    given, _, is_imported = json.loads(out)
    return given, err, is_imported


@pytest.mark.costly
def test_a_fork_is_given_what_a_process_of_its_own_is(address, tmp_path):
    given, read, is_imported = outcome([], tmp_path)
    assert (given["variable"], read, is_imported) == ("client's", "input", False)
    with fork_server(address, ["colorsys"], {"VARIABLE": "server's"}) as forked:
        assert outcome(forked, tmp_path) == outcome(forked, tmp_path) == (given, read, True)


@pytest.mark.costly
def test_a_script_runs_although_the_server_has_failed_or_is_not_there(address, tmp_path):
    alone = outcome([], tmp_path)
    assert outcome(["-IS", str(CLIENT), str(address)], tmp_path) == alone
    with fork_server(address, ["no_such_module"], {}) as forked:
        assert outcome(forked, tmp_path) == alone


def test_a_fork_ends_when_its_client_is_killed(address, tmp_path):
    with fork_server(address, [], {}) as forked, start(forked, tmp_path) as client:
        _, fork, _ = json.loads(client.stdout.readline())
        assert fork != client.pid
        client.kill()
        until(lambda: not Path(f"/proc/{fork}").exists(), "the fork's end")


def test_the_drivers_import_path_hides_no_module_of_the_server(address, tmp_path, monkeypatch):
    (tmp_path / "own").mkdir()
    (tmp_path / "own/colorsys.py").write_text("raise SystemExit")
    monkeypatch.syspath_prepend(tmp_path / "own")
    with fork_server(address, ["colorsys"], {}) as forked:
        assert outcome(forked, tmp_path)[2]


@pytest.mark.parametrize("sources", [(), (Source("mine.py", ""),)], ids=["built in", "own"])
def test_workers_have_hash_seeds_of_their_own_for_a_users_code(sources, address, monkeypatch):
    monkeypatch.setattr(lean_start, "TESTED_RAY", "")
    monkeypatch.setattr(lean_start, "loaded_sources", lambda: sources)
    monkeypatch.setattr(services, lean_start.WORKER_FLAGS, list)
    with lean_start.lean_start(address.parent):
        assert (str(CLIENT) in getattr(services, lean_start.WORKER_FLAGS)()) == (not sources)


@pytest.mark.parametrize("then", ["", "os._exit(1)"], ids=["imported", "exited"])
def test_the_raylet_is_started_only_after_the_imports(then, address, tmp_path, monkeypatch):
    """Ray builds the agents' command just before it starts the raylet."""
    (tmp_path / "slow.py").write_text(f"import os\nopen({str(tmp_path / 'imported')!r}, 'w').close()\n{then}")
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    monkeypatch.setattr(lean_start, "TESTED_RAY", "")
    monkeypatch.setattr(lean_start, "_modules", lambda: ["slow"])
    with lean_start.lean_start(address.parent):
        assert str(CLIENT) in getattr(services, lean_start.AGENT_COMMAND)()
        assert (tmp_path / "imported").exists()


def test_imports_that_never_end_are_an_error(address, monkeypatch):
    monkeypatch.setattr(f"{fork_server.__module__}.IMPORTS_TIMEOUT_S", 0.001)
    with socket.create_server(str(address), family=socket.AF_UNIX), pytest.raises(TimeoutError, match="importing"):
        wait_for_imports(address)


class Worker:
    def told(self):
        return os.getppid(), ray.ObjectRef.from_random().hex(), ray._raylet.get_authentication_mode()


@pytest.mark.ray
@pytest.mark.skipif(not ray.__version__.startswith(lean_start.TESTED_RAY), reason="this Ray starts as usual")
def test_workers_are_forks_that_draw_ids_of_their_own_and_want_a_token_as_the_driver_does(ray_session):
    """With equal ids two workers that start together kill each other."""
    ray.cloudpickle.register_pickle_by_value(sys.modules[__name__])
    workers = [ray.remote(num_cpus=0)(Worker).remote() for _ in range(4)]
    parents, ids, modes = zip(*ray.get([worker.told.remote() for worker in workers]), strict=True)
    assert all("fork_server.py" in Path(f"/proc/{parent}/cmdline").read_text() for parent in parents)
    assert len(set(ids)) == len(workers)
    assert set(modes) == {ray._raylet.get_authentication_mode()}


@pytest.mark.ray
def test_no_other_user_reaches_the_fork_server(ray_session):
    folder = Path(ray._private.worker.global_worker.node.get_temp_dir_path()).parent
    assert (folder / "forks").is_socket() == ray.__version__.startswith(lean_start.TESTED_RAY)
    assert folder.stat().st_mode & 0o077 == 0


def test_the_pinned_ray_is_the_one_that_starts_lean():
    """Whoever pins another one must try it, or runs on Ray start slowly again."""
    assert f"\nray=={lean_start.TESTED_RAY}" in (Path(__file__).parents[3] / "constraints.txt").read_text()
