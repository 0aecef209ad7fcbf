"""The stepper, and the compilers and interpreters that tests of programs need.

Where one is missing a test is skipped, and says so; with SPLITBRAIN_REQUIRE="stepper toolchains", as in CI, it fails.
"""

import os
import shutil

import pytest

from splitbrain.cluster.processes.program import LOCKSTEP

REQUIRED = os.environ.get("SPLITBRAIN_REQUIRE", "")

needs_stepper = pytest.mark.skipif(not LOCKSTEP.exists() and "stepper" not in REQUIRED, reason="no stepper is built")


def require(tool):
    if shutil.which(tool) is None:
        (pytest.fail if "toolchains" in REQUIRED else pytest.skip)(f"{tool} is not installed")
