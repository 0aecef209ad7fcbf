"""The command that runs once when all servers answer."""

from pathlib import Path
from unittest.mock import Mock

import pytest
from support.real_servers import needs, run_unprivileged
from support.shell_servers import CLIENT, SERVE, write_experiment

from splitbrain import load_run
from splitbrain.actors.real.bootstrap import NUMBER, Bootstrap
from splitbrain.actors.real.container import Executed
from splitbrain.actors.settings import SECOND


@pytest.mark.parametrize(
    ("statuses", "error"),
    [
        ([0], ""),
        ([1, 1, 0], ""),
        ([1, 1, 2], "exited with status 2: last"),
        ([127], "exited with status 127: last"),
        ([None], "has not ended"),
    ],
)
def test_it_is_repeated_until_it_succeeds_or_its_time_is_over(statuses, error):
    bootstrap, container = Bootstrap("initiate", 3 * SECOND), Mock()
    for second in range(5):
        bootstrap.advance(container, second * SECOND)
        if second < len(statuses):
            bootstrap.on_executed(Executed(NUMBER, statuses[second], "first\nlast"), second * SECOND)
    assert container.execute.call_count == len(statuses)
    assert (bootstrap.is_done, bootstrap.has_failed, bootstrap.error) == (not error, bool(error), error)


@pytest.mark.ray
@pytest.mark.slow
@needs()
def test_it_runs_after_all_answer_and_before_they_are_ready(tmp_path):
    """The run in which it fails keeps its folders, and the other does not."""
    command = "echo attempt $(ls ../n?/up); [ -e tried ] || { touch tried; exit 1; }; touch ../initiated"
    variants = {
        "works": {"chaos": [{"at": "100ms", "wipe": {"nodes": "n1"}, "for": "100ms"}]},
        "fails": {"system.server.bootstrap": "echo evidence > small; seq 100000 > large; no-such-program"},
    }
    server = {"bootstrap": command, "keep_files": "100KiB", "shared_paths": [str(tmp_path)]}
    file = write_experiment(tmp_path, f"[ $NAME = n1 ] || sleep 3; {SERVE}", server, variants=variants)
    (tmp_path / "client.py").write_text(f"{CLIENT}    def is_ready(self): return os.path.exists('../initiated')\n")
    works, fails = run_unprivileged("run", file, "--json", folder=tmp_path).document["runs"]
    assert load_run(works["dir"]).ok, works
    lines = [line for log in Path(works["dir"]).glob("logs/n?.log") for line in log.read_text().splitlines()]
    assert [line for line in lines if "attempt" in line] == ["attempt ../n1/up ../n2/up"] * 2
    assert not Path(works["dir"], "nodes").exists()
    assert "n1 was not ready: `bootstrap` exited with status 127" in fails["verdicts"]["servers-up"]["reason"]
    assert Path(fails["dir"], "nodes/n1/small").read_text() == "evidence\n"
    note = load_run(fails["dir"]).stored.summary.notes[-1]
    assert note.startswith("kept 3 files of n1, n2")
    assert note.endswith("left out 'n1/large' (588,895 bytes, beyond keep_files)")
