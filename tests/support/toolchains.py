"""The stepper, and the compilers and interpreters that tests of programs need.

Where one is missing a test is skipped, and says so; with SPLITBRAIN_REQUIRE="stepper toolchains", as in CI, it fails.
"""

import os
import shutil
import subprocess

import pytest

from splitbrain.cluster.processes.program import LOCKSTEP

REQUIRED = os.environ.get("SPLITBRAIN_REQUIRE", "")
REFUSING = r"""
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>
int main(int count, char **arguments) { /* runs a command in which one system call fails with EPERM */
    struct sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, atoi(arguments[1]), 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | 1), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){4, filter});
    return execv(arguments[2], arguments + 2);
}
"""

needs_stepper = pytest.mark.skipif(not LOCKSTEP.exists() and "stepper" not in REQUIRED, reason="no stepper is built")


def require(tool):
    if shutil.which(tool) is None:
        (pytest.fail if "toolchains" in REQUIRED else pytest.skip)(f"{tool} is not installed")


def refusing(folder):
    """Builds `refuse NUMBER COMMAND...`, which runs a command as a container does that forbids this system call."""
    require("cc")
    subprocess.run(["cc", "-xc", "-o", folder / "refuse", "-"], input=REFUSING, text=True, check=True)
    return folder / "refuse"
