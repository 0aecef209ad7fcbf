"""The screen, the JSON and the exit code of each file in `experiments/` are as recorded in `__snapshots__/`.

After a change that is meant, run `.venv/bin/pytest tests/screens --snapshot-update`, and read the diff. A snapshot
shows that an output has changed, not that it is right: that takes a test against an oracle.

The screen and the JSON each call the command, as users do, since `--json` changes what a command computes.
"""

import shutil
import time
from pathlib import Path

import pytest
from screens.documents import kept, laid_out
from screens.recording import document_of, fixed_surroundings, masked, screen_of
from syrupy.extensions.single_file import SingleFileSnapshotExtension, WriteMode

EXPERIMENTS = Path(__file__).with_name("experiments")
SNAPSHOTS = Path(__file__).with_name("__snapshots__") / "test_screens"
NAMES = sorted(path.stem for path in EXPERIMENTS.glob("*.yaml"))

GATE = "compare @last-group~1 @last-group --fail-on worse"
COMMANDS = {
    "dynamo-small-region": ["run FILE", "show @last"],
    "dynamo-sweep": ["sweep FILE --over cluster.fsync=1ms,5ms,20ms --repeat 2"],
    "gate-harmless": ["run FILE", "run FILE --seed 4", GATE],
    "gate-regression": ["run FILE", "run FILE --set cluster.fsync=10ms", GATE],
    "raft-breaking-point": ["run FILE", "tip FILE --by expect"],
    "raft-leader-crash": ["run FILE", "show @last", "why"],
    "raft-overlapping": ["run FILE", "why --no-changes"],
    "raft-regions-seeds": ["run FILE", "show"],
    "raft-scenarios": ["run FILE", "show --variant patient --scenario leader-down"],
    "raft-timeouts": ["run FILE", "compare @last-group --full"],
}
"""The commands that share an experiment's store, in their order. Any other experiment is only run."""
WITH_LABELS = {"api-two-workloads", "dynamo-small-region", "raft-leader-crash", "raft-overlapping"}
"""The experiments whose first JSON keeps the metrics by region, workload, function and period."""
QUICK = {"dynamo-lost-writes", "raft-healthy", "raft-no-quorum"}
CASES = [pytest.param(name, marks=[] if name in QUICK else [pytest.mark.costly]) for name in NAMES]


class TextFile(SingleFileSnapshotExtension):
    _write_mode = WriteMode.TEXT
    file_extension = "txt"


class JsonFile(TextFile):
    file_extension = "json"


def commands_of(name):
    """The name of a snapshot, such as `2-show` -> its command."""
    commands = {}
    for number, command in enumerate(COMMANDS.get(name, ["run FILE"]), start=1):
        commands[f"{number}-{command.split()[0]}"] = command.replace("FILE", f"{name}.yaml")
    return commands


@pytest.fixture
def commands(name, tmp_path, monkeypatch):
    """An experiment's commands. They run in a folder with only its file, so the paths that they print are relative."""
    shutil.copy(EXPERIMENTS / f"{name}.yaml", tmp_path)
    monkeypatch.chdir(tmp_path)
    return commands_of(name)


@pytest.mark.parametrize("name", CASES)
def test_screen(commands, snapshot):
    with fixed_surroundings():
        screens = {step: screen_of(command) for step, command in commands.items()}
    for step, screen in screens.items():
        assert screen == snapshot(name=step, extension_class=TextFile)


@pytest.mark.parametrize("name", CASES)
def test_json(name, commands, snapshot):
    with fixed_surroundings():
        documents = {step: document_of(command) for step, command in commands.items()}
    for step, document in documents.items():
        assert "error" not in document["output"]  # or an update would record an experiment that no longer runs
        text = laid_out(kept(document, with_labels=name in WITH_LABELS and step == "1-run")) + "\n"
        assert text == snapshot(name=step, extension_class=JsonFile)


def test_each_snapshot_has_its_experiment_and_command(request):
    """syrupy notices a stale file only if no test is deselected, and CI selects by marks."""
    if request.config.option.update_snapshots:
        pytest.skip("an update deletes stale files when it ends")
    expected = set()
    for name in NAMES:
        for step in commands_of(name):
            expected |= {f"test_screen[{name}][{step}].txt", f"test_json[{name}][{step}].json"}
    assert {path.name for path in SNAPSHOTS.glob("test_*")} == expected


def test_the_tables_name_only_experiments_that_exist():
    assert COMMANDS.keys() | WITH_LABELS | QUICK <= set(NAMES)


def test_a_mask_keeps_the_width_and_the_numbers():
    line = "digest: 507e2e4db0223471, runs/seb45b262.parquet, 12345678 requests"
    assert masked(line) == "digest: xxxxxxxxxxxxxxxx, runs/sxxxxxxxx.parquet, 12345678 requests"


def test_a_clock_that_a_module_has_kept_runs_again_afterwards():
    with fixed_surroundings():
        monotonic = time.monotonic
        assert monotonic() == 0
    assert time.monotonic() <= monotonic()
