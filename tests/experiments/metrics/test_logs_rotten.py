"""`logs_rotten` counts damage, however often a node reports it."""

import pytest
import yaml
from support.command import splitbrain


@pytest.mark.parametrize(("second", "count"), [("restart", 1), ("bit_rot", 2)])
def test_a_restart_before_the_log_is_whole_finds_no_new_damage(tmp_path, second, count):
    chaos = [
        {"at": "1s", "partition": {"isolate": "n1"}, "for": "3s"},
        {"at": "1500ms", "bit_rot": {"nodes": "n1"}, "for": "100ms"},
        {"at": "2s", second: {"nodes": "n1"}} | ({"for": "100ms"} if second == "bit_rot" else {}),
        {"at": "3500ms", "restart": {"nodes": "n1"}},
    ]
    file = {
        "name": "rot",
        "cluster": {"nodes": 3},
        "system": {"raft": {}},
        "workload": {"register": {"clients": 5, "rate": "100/s"}},
        "duration": "5s",
        "seed": 1,
        "chaos": [step | {"max_affected": "all"} for step in chaos],
    }
    (tmp_path / "rot.yaml").write_text(yaml.safe_dump(file, sort_keys=False))
    (summary,) = splitbrain("run", tmp_path / "rot.yaml", "--json", store=tmp_path / "runs").document["runs"]
    assert summary["metrics"]["logs_rotten"] == count
