"""What tests need from the machine: a feature of `splitbrain doctor`, a key of CHECKS, or else a program on the PATH.

A test that lacks something is skipped, with the remedy. If SPLITBRAIN_REQUIRE is set, as in CI, it fails instead,
unless all that it lacks is OPTIONAL.
"""

import ctypes
import errno
import os
import shutil
import subprocess
import sys
from functools import cache
from pathlib import Path

import pytest
from support.seccomp import PIDFD_GETFD

from splitbrain.cluster.features import FEATURES
from splitbrain.experiments.catalog import cassandra_server

OPTIONAL = {"cassandra", "java", "valkey", "javac", "micromamba", "valgrind"}
OPENTELEMETRY = Path(sys.prefix) / "opentelemetry"


def find_chromium():
    return next(filter(None, map(shutil.which, ("chromium", "chromium-browser", "google-chrome"))), None)


@cache
def find_python(version):
    """The Python of a version such as 3.12: this one, one on the PATH, or one of pyenv. None if there is none."""
    if sys.version.startswith(f"{version}."):
        return sys.executable
    if (found := shutil.which(f"python{version}")) is None:
        return None
    command = [found, "-c", "import sys; print(sys.executable)"]
    ended = subprocess.run(command, env=os.environ | {"PYENV_VERSION": version}, capture_output=True, text=True)
    return ended.stdout.strip() or None


def _has_hosts():
    if not all(map(shutil.which, ("unshare", "nsenter", "ip", "nft", "tar"))):
        return False
    return subprocess.run(["unshare", "--net", "--time", "true"], capture_output=True).returncode == 0


def _has_pidfd_getfd():
    call = ctypes.CDLL(None, use_errno=True).syscall
    return sys.platform == "linux" and call(PIDFD_GETFD, -1, 0, 0) < 0 and ctypes.get_errno() == errno.EBADF


def _has_go(release):
    command = ["go", "list", "-f", '{{join context.ReleaseTags " "}}', "unsafe"]
    return shutil.which("go") and release in subprocess.run(command, capture_output=True, text=True).stdout.split()


CHECKS = {
    "go1.27": (lambda: _has_go("go1.27"), "put Go 1.27 or later on the PATH"),
    "cassandra": ((cassandra_server.home() / "lib").exists, f"set CASSANDRA_HOME, or run `{cassandra_server.FETCH}`"),
    "pidfd_getfd": (_has_pidfd_getfd, "in Docker, add `--security-opt seccomp=unconfined`"),
    "linux": (lambda: sys.platform == "linux", "it uses /proc or devices of Linux"),
    "hosts": (_has_hosts, "test hosts need root, namespaces, and `apt install iproute2 nftables`"),
    "chromium": (find_chromium, "install it, as with `apt install chromium`"),
    "opentelemetry": (OPENTELEMETRY.exists, f"`make setup` installs its types into {OPENTELEMETRY}"),
}


@cache
def problem_of(name):
    """Why the machine lacks this; "" if it has it."""
    if name in FEATURES:
        return "; ".join(FEATURES[name].problems())
    if name in CHECKS:
        is_there, remedy = CHECKS[name]
        return "" if is_there() else remedy
    return "" if shutil.which(name) else "it is not on the PATH"


def _lacking(names):
    """What is missing in words, and whether that skips the test."""
    missing = [name for name in names if problem_of(name)]
    is_required = os.environ.get("SPLITBRAIN_REQUIRE") and not OPTIONAL.issuperset(missing)
    return "; ".join(f"needs {name}: {problem_of(name)}" for name in missing), bool(missing) and not is_required


def skip_without(*names):
    """A mark for a test that needs all of these."""
    reason, is_skipped = _lacking(names)
    return pytest.mark.skipif(is_skipped, reason=reason)


def require(*names):
    """The same within a test or a fixture."""
    reason, is_skipped = _lacking(names)
    if reason:
        (pytest.skip if is_skipped else pytest.fail)(reason)
