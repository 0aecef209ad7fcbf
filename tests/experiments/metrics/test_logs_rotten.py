"""`logs_rotten` counts damage, however often a node reports it."""

import pytest
import yaml
from support.command import splitbrain


def counted(tmp_path, system, chaos):
    file = {
        "name": "rot",
        "cluster": {"nodes": 3},
        "system": system,
        "workload": {"register": {"clients": 5, "rate": "100/s", "keys": 20}},
        "duration": "5s",
        "seed": 1,
        "chaos": [step | {"max_affected": "all"} for step in chaos],
    }
    (tmp_path / "rot.yaml").write_text(yaml.safe_dump(file, sort_keys=False))
    (summary,) = splitbrain("run", tmp_path / "rot.yaml", "--json", store=tmp_path / "runs").document["runs"]
    return summary["metrics"]["logs_rotten"]


@pytest.mark.costly
@pytest.mark.parametrize(("second", "count"), [("restart", 1), ("bit_rot", 2)])
def test_a_restart_before_the_log_is_whole_finds_no_new_damage(tmp_path, second, count):
    chaos = [
        {"at": "1s", "partition": {"isolate": "n1"}, "for": "3s"},
        {"at": "1500ms", "bit_rot": {"nodes": "n1"}, "for": "100ms"},
        {"at": "2s", second: {"nodes": "n1"}} | ({"for": "100ms"} if second == "bit_rot" else {}),
        {"at": "3500ms", "restart": {"nodes": "n1"}},
    ]
    assert counted(tmp_path, {"raft": {}}, chaos) == count


@pytest.mark.costly
@pytest.mark.parametrize("cut", [[], [{"at": "1s", "partition": {"isolate": "n1"}, "for": "3s"}]], ids=["whole", "not"])
def test_rot_in_the_log_of_one_group_is_no_new_damage_in_another(tmp_path, cut):
    rots = [{"at": f"{at}ms", "bit_rot": {"nodes": "n1"}, "for": "100ms"} for at in (1500, 2000, 2500)]
    assert counted(tmp_path, {"multi-raft": {"groups": 4}}, cut + rots) == 3
