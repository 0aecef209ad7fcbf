"""What a node's preloaded library adds: loops on locks let time pass, and C++'s random numbers follow the seed."""

import subprocess
from pathlib import Path

import pytest
from support.requirements import require
from support.stepper import LINUX_CALLS, command_for, new_node, run_on_linux, run_to_exit

from splitbrain.cluster.processes.virtual.environment import PRELOAD_FILE

SPINS = Path(__file__).parent / "programs" / "spins.c"
RANDOM_DEVICE = """
#include <cstdio>
#include <random>
int main() { std::printf("%u", std::random_device()()); }
"""
STATUS = f"""{LINUX_CALLS}
import os
open("own", "w").close()
files = [os.__file__, "/usr", "/dev/null", "/proc/self/stat", "/run", "/dev/shm", "own", ".", "missing", "own/file"]
for file in [*files, os.open(os.__file__, 0), os.open("own", 0), os.pipe()[0], memfd_create(""), 999, -100]:
    try:
        print(os.stat(file))
    except OSError as error:
        print(error)
"""


def run_preloaded(program, *arguments, seed=1):
    with new_node(seed, visible=(program, PRELOAD_FILE)) as node:
        return run_to_exit(node, ["env", f"LD_PRELOAD={PRELOAD_FILE}", program, *arguments])


def test_the_library_gives_a_file_the_status_that_the_stepper_gives():
    with new_node() as node:
        assert run_preloaded(*command_for(STATUS)) == run_to_exit(node, ["env", *command_for(STATUS)])


def test_a_thread_that_spins_on_a_lock_lets_others_run():
    assert run_preloaded(*command_for(SPINS)) == run_on_linux(SPINS)


def test_it_spins_equally_often_in_each_run():
    assert run_preloaded(*command_for(SPINS), "polls") == run_preloaded(*command_for(SPINS), "polls")


@pytest.mark.costly
def test_the_random_device_of_cpp_follows_the_seed(tmp_path):
    require("c++")
    program = str(tmp_path / "random")
    subprocess.run(["c++", "-xc++", "-o", program, "-"], input=RANDOM_DEVICE, text=True, check=True)
    assert run_preloaded(program) == run_preloaded(program) != run_preloaded(program, seed=2)
