"""Runs a plan in a new process, which loads the user's code anew and has a known hash seed.

As a program, this module is that process: `python -m splitbrain.experiments.run.fresh_runs FOLDER`.
"""

import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import msgspec

from splitbrain.cluster.fabric import FabricError
from splitbrain.cluster.outside_inputs import OutsideInputs
from splitbrain.cluster.user_state import RunState, roots_of
from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.define import plan as plans
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.results.store.user_code import CODE, code_of
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.kept_code import running_code_of
from splitbrain.experiments.run.lingering_threads import limit_wait_at_exit
from splitbrain.experiments.run.trial import try_plan
from splitbrain.experiments.text.decoding import decode_json

PLAN, RESULT = "plan.json", "result.json"
BY_HASHES = "it depends on the order of a set or on `hash`, which differ between processes; iterate over `sorted(...)`"


class FreshRun(msgspec.Struct, frozen=True):
    """The first run of a process."""

    digest: str | None
    violated: frozenset[str]
    inputs: list[str]  # see `OutsideInputs.causes`
    unreadable: list[str]  # see `RunState.unreadable`

    def hidden_state(self) -> str:
        """The cause that is left if runs differ with one hash seed and without outside inputs."""
        if self.unreadable:
            return f"{' and '.join(self.unreadable)} can't be reset between runs; keep all state in the actor"
        return "it depends on something outside the run, such as a file, a cached object or an object's address"


def own_hash_seed() -> str:
    """The hash seed of this process; "" if Python has drawn one, which it does not reveal."""
    hash_seed = os.environ.get("PYTHONHASHSEED", "")
    return hash_seed if hash_seed.isdecimal() else ""


def fresh_run(plan: Plan, hash_seed: str) -> FreshRun:
    """Run and judge a plan on the simulator, in a new process. Raises FabricError if that process fails."""
    with folder_with(plan) as folder, started(__name__, [str(folder)], hash_seed) as process:
        output_of(process)
        return decode_json((folder / RESULT).read_bytes(), FreshRun)


@contextmanager
def folder_with(plan: Plan) -> Iterator[Path]:
    """A temporary folder with a plan and copies of the user's files."""
    with tempfile.TemporaryDirectory(prefix="splitbrain-twice-") as name:
        folder, encoded = Path(name), plans.encode(plan)
        write_atomically(folder / PLAN, encoded)
        if code := code_of(encoded):
            write_atomically(folder / CODE, code)
        yield folder


@contextmanager
def started(module: str, arguments: list[str], hash_seed: str) -> Iterator[subprocess.Popen[str]]:
    """A module that runs as a program, with this process's import path. It does not outlive the context."""
    paths = [*map(os.path.abspath, sys.path), str(Path(__file__).parents[3])]
    # Not through PYTHONPATH: the nodes of real servers would see that, and differ from those of this process.
    code = f"import runpy, sys; sys.path[:0] = {paths!a}; runpy.run_module({module!r}, None, '__main__', True)"
    with subprocess.Popen(
        [sys.executable, "-P", "-c", code, *arguments],
        env={**os.environ, "PYTHONHASHSEED": hash_seed},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        errors="replace",
    ) as process:
        try:
            yield process
        finally:
            process.kill()


def output_of(process: subprocess.Popen[str]) -> str:
    """Wait for a process, and return what it has printed. Raises FabricError if it has failed."""
    out, errors = process.communicate()
    if process.returncode:
        raise FabricError(f"a run in a process of its own failed: {errors.strip().rpartition(chr(10))[2]}")
    return out


def _main(folder: Path) -> None:
    plan, inputs = plans.decode((folder / PLAN).read_bytes()), OutsideInputs()
    with running_code_of(folder, say=lambda _: None), inputs:  # a file may read the clock as it is loaded
        unreadable = list(dict(RunState(roots_of(runner.setup_of(plan, name="fresh"))).unreadable()))
        trial = try_plan(plan)
    result = FreshRun(trial.digest, trial.violated, inputs.causes(), unreadable)
    write_atomically(folder / RESULT, msgspec.json.encode(result))


if __name__ == "__main__":
    try:
        _main(Path(sys.argv[1]))
    finally:
        limit_wait_at_exit()
