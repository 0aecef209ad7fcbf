"""After any commands, a table or a sweep simulates what a simple model says, and its names lead to its runs."""

import shutil
from dataclasses import dataclass, field
from itertools import count
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

import duckdb
import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st
from support.command import splitbrain, write

from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.run import batch, runner

pytestmark = pytest.mark.costly

FILE = "name: reuse\nsystem: raft\ncluster: {nodes: 1}\nworkload: {register: {rate: 10/s}}\nduration: 1s\nrepeat: 2\n"
COMMANDS = {
    "table": ("run", "--set", "scenarios={calm: []}"),
    "slow": ("sweep", "--over", "cluster.fsync=9ms"),
    "fast": ("sweep", "--over", "cluster.fsync=1ms"),
}
SEEDS = (1, 2)
WHOLE = 3  # the run after which a command is interrupted, if it makes so many
REMOVALS = [("rm", "@last"), ("rm", "@last-group"), ("delete", "@last")]
STEPS = st.tuples(st.sampled_from(list(COMMANDS)), st.integers(1, WHOLE)) | st.sampled_from(REMOVALS)


@dataclass(eq=False)
class Group:
    command: str
    has_finished: bool = False


@dataclass
class Model:
    has_code: bool
    runs: list[tuple[Group, int]] = field(default_factory=list)  # with their seeds, oldest first

    def run(self, command, most):
        """Returns the seeds that are simulated."""
        earlier = [(group, seed) for group, seed in self.runs if group.command == command]
        group = earlier[-1][0] if earlier and not earlier[-1][0].has_finished else Group(command)
        missing = [seed for seed in SEEDS if (group, seed) not in self.runs]
        self.runs += [(group, seed) for seed in missing[:most]]
        group.has_finished = len(missing) <= most
        return [seed for seed in missing[:most] if self.has_code or seed not in {seed for _, seed in earlier}]

    def remove(self, name):
        self.runs = self.runs[:-1] if name == "@last" else [run for run in self.runs if run[0] is not self.runs[-1][0]]


def numbered(runs):
    groups = [group for group, _ in runs]
    return [(groups.index(group), seed) for group, seed in runs]


def call(file, command, store, most=WHOLE):
    """The command's answer, and the seeds that it simulated."""
    made = count(1)

    def interrupt(*_, **__):
        if next(made) == most:
            raise KeyboardInterrupt

    with patch.object(batch, "ends_batch", interrupt), patch.object(runner, "run_plan", wraps=runner.run_plan) as spy:
        said = splitbrain(*COMMANDS[command], file, "--jobs", 1, "--json", store=store)
    assert said.code in (0, 130), said
    return said, [called.args[0].seed for called in spy.call_args_list]


def experiment(folder, has_code):
    write(folder, "def constant(run):\n    return 1\n", "metric.py")
    return write(folder, FILE + "metrics: [metric.py:constant]\n" * has_code)


def ids(store, name):
    return [run.origin.run for run in find_runs(store, name)]


@settings(max_examples=max(5, settings().max_examples // 5))
@given(st.booleans(), st.lists(STEPS, min_size=3, max_size=8))
@example(False, [("slow", WHOLE), ("fast", WHOLE), ("slow", WHOLE)])
@example(True, [("table", WHOLE), ("rm", "@last"), ("table", WHOLE)])
@example(True, [("table", 1), ("slow", 1), ("table", WHOLE), ("slow", WHOLE)])
def test_any_sequence_of_commands(has_code, steps):
    with TemporaryDirectory() as folder:
        file, store, model = experiment(Path(folder), has_code), Path(folder, "runs"), Model(has_code)
        for command, argument in steps:
            if command in COMMANDS:
                said, simulated = call(file, command, store, argument)
                assert simulated == model.run(command, argument)
                stored = entries(store)
                newest = [entry.run for entry in stored if entry.group == stored[-1].group]
                assert ids(store, "@last-group") == ids(store, "reuse") == newest
                if command != "table" and said.code == 0:
                    with duckdb.connect() as database:
                        rows = database.sql(f"SELECT run FROM '{said.document['file']}'").fetchall()
                    assert ids(store, said.document["sweep"]) == [run for (run,) in rows] == newest
            elif model.runs:
                model.remove(argument)
                if command == "rm":
                    assert splitbrain("rm", argument, "--yes", store=store).code == 0
                else:
                    shutil.rmtree(store / entries(store)[-1].folder)
            assert numbered([(entry.group, entry.seed) for entry in entries(store)]) == numbered(model.runs)


def test_removal_does_not_interrupt_a_group_of_a_release_that_left_no_marks(tmp_path):
    file, store = experiment(tmp_path, has_code=True), tmp_path / "runs"
    call(file, "table", store)
    for removal in (("rm", "@last"), ("gc", "--keep", 1)):
        shutil.rmtree(store / ".groups")
        assert splitbrain(*removal, "--yes", store=store).code == 0
        assert call(file, "table", store)[1] == list(SEEDS)


def test_rm_takes_a_sweeps_id_as_that_of_the_listed_group(tmp_path):
    file, store = experiment(tmp_path, has_code=False), tmp_path / "runs"
    (name,) = {call(file, "slow", store)[0].document["sweep"] for _ in range(2)}
    splitbrain("rm", name, "--yes", store=store)
    assert [run.origin.group for run in find_runs(store, name)] == [f"{name}-2"] * 2
