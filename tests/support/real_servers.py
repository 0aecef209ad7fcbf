"""What the tests of real servers need from the machine.

Where it is missing they are skipped, and say so; with SPLITBRAIN_REQUIRE=servers, as in CI, they fail.
"""

import os
import shutil
import subprocess
import sys
from functools import cache

import pytest


@cache
def has_namespaces():
    command = ["unshare", "--user", "--map-root-user", "--net", "true"]
    return sys.platform == "linux" and subprocess.run(command, capture_output=True).returncode == 0


def needs(*programs):
    """A mark for a test that starts containers, and in them these programs."""
    missing = [program for program in programs if not shutil.which(program)]
    missing += [] if has_namespaces() else ["user namespaces"]
    is_required = "servers" in os.environ.get("SPLITBRAIN_REQUIRE", "")
    return pytest.mark.skipif(bool(missing) and not is_required, reason=f"no {' and no '.join(missing)}")
