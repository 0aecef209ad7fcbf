"""What the tests of real servers need from the machine.

Where it is missing they are skipped, and say so; with SPLITBRAIN_REQUIRE=servers, as in CI, they fail.
"""

import glob
import os
import shutil
import subprocess
import sys
from functools import cache

import pytest
from support import as_nobody
from support.command import ROOT, ended


@cache
def has_namespaces():
    command = ["unshare", "--user", "--map-root-user", "--net", "true"]
    return sys.platform == "linux" and subprocess.run(command, capture_output=True).returncode == 0


def needs(*programs):
    """A mark for a test that starts containers, and in them these programs."""
    path = os.pathsep.join([os.environ["PATH"], *glob.glob("/usr/lib/postgresql/*/bin")])
    missing = [program for program in programs if not shutil.which(program, path=path)]
    missing += [] if has_namespaces() else ["user namespaces"]
    is_required = "servers" in os.environ.get("SPLITBRAIN_REQUIRE", "")
    return pytest.mark.skipif(bool(missing) and not is_required, reason=f"no {' and no '.join(missing)}")


def run_unprivileged(*args, folder):
    """Call the command in `folder` as a user that is not root. Returns its `Said`. The store is `folder / "runs"`."""
    return ended(start_unprivileged(*args, folder=folder))


def start_unprivileged(*args, folder, **variables):
    """The same without waiting. Where the tests run as root, the folder is given to the user nobody, who runs it."""
    command = [sys.executable, "-m", "splitbrain", *map(str, args)]
    env = os.environ | {"PYTHONPATH": str(ROOT), "SPLITBRAIN_STORE": str(folder / "runs"), **variables}
    if os.geteuid() == 0:
        for path in (folder, *folder.rglob("*")):
            os.lchown(path, as_nobody.NOBODY, as_nobody.NOBODY)
        env = {key: value for key, value in env.items() if key != "TMPDIR"} | {"HOME": str(folder), "USER": "nobody"}
        needed = [folder, ROOT, sys.prefix, sys.base_prefix, *sys.path, env["PATH"], env.get("LD_LIBRARY_PATH", "")]
        command = ["unshare", "--mount", sys.executable, "-I", as_nobody.__file__, ":".join(map(str, needed)), *command]
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    return subprocess.Popen(command, cwd=folder, env=env, text=True, start_new_session=True, **pipes)


def _lacks_libfaketime():
    from splitbrain.cluster.processes.wall_clock import find_library

    return find_library() is None and "servers" not in os.environ.get("SPLITBRAIN_REQUIRE", "")


needs_libfaketime = pytest.mark.skipif(sys.platform != "linux" or _lacks_libfaketime(), reason="no libfaketime")


def starts_real_servers(path):
    """Whether a file of the catalogue has a real system in any variant, by its name."""
    return path.stem.startswith("real-") or path.stem.endswith(("-vs-etcd", "-vs-postgres"))
