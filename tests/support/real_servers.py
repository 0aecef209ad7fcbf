"""What the tests of real servers need from the machine."""

import os
import subprocess
import sys

from support import as_nobody
from support.command import ROOT, ended
from support.requirements import skip_without

from splitbrain.actors.real.addresses import address_of

HOSTS = f"127.0.0.1 localhost\n{address_of(0)} n1\n"  # of a container that a test starts alone


def needs(*names):
    """A mark for a test that starts containers, and needs these features or programs too."""
    return skip_without("real-servers", *names)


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


needs_libfaketime = skip_without("clock-faults")


def starts_real_servers(path):
    """Whether a file of the catalogue has a real system in any variant, by its name."""
    return path.stem.startswith("real-") or path.stem.endswith(("-vs-etcd", "-vs-postgres", "-vs-cassandra"))
