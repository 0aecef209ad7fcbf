"""An experiment's groups have names that count back, and `list groups` says what changed between them."""

import random
import shutil

import pytest
from support.command import splitbrain as command

import splitbrain
from splitbrain.experiments.compare.sides.named import sides_named
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.store import StoreError

pytestmark = pytest.mark.costly

DISK = {"name": "disk", "system": "raft", "workload": {"register": {"rate": "30/s"}}, "duration": "500ms"}
CHOICES = {"nodes": (1, 2), "fsync": ("1ms", "7ms")}
OWN = """
from splitbrain.actors.protocols.raft.raft import Raft

class Mine(Raft):
    VERSION = {}
"""


def run(store, **keys):
    return {one.stored.path for one in splitbrain.run(DISK | {"cluster": {"nodes": 1}} | keys, store=store).runs}


def groups(store):
    return command("list", "groups", "--json", store=store).document["groups"]


def test_each_listed_name_opens_its_group_and_its_changes_are_the_edits(tmp_path):
    draw, last, expected = random.Random(0), {}, []
    for _ in range(8):
        name, cluster = draw.choice(("disk", "other")), {key: draw.choice(values) for key, values in CHOICES.items()}
        old, last[name] = last.get(name, cluster), cluster
        edits = {(f"cluster.{key}", old[key], cluster[key]) for key in cluster if old[key] != cluster[key]}
        expected.append((run(tmp_path, name=name, cluster=cluster), edits))
    for group, (paths, edits) in zip(groups(tmp_path), reversed(expected), strict=True):
        assert {one.path for one in find_runs(tmp_path, group["name"])} == paths
        assert {(change["name"], change["before"], change["after"]) for change in group["changes"]} == edits
    with pytest.raises(StoreError, match=r"holds \d groups? of disk"):
        find_runs(tmp_path, "disk~8")


def test_compare_takes_the_previous_group_only_if_the_last_has_nothing_to_compare(tmp_path):
    def sides(name):
        return [side.name for side in sides_named(tmp_path, [name], group_by=None, baseline=None)]

    run(tmp_path)
    assert sides("disk") == ["disk"]
    run(tmp_path, cluster={"nodes": 1, "fsync": "7ms"})
    assert "fsync=7ms is worse than fsync=1ms" in splitbrain.compare("disk", store=tmp_path).text()
    assert sides("@last-group") == ["@last-group"]
    run(tmp_path, variants={"a": {}, "b": {}})
    assert (sides("disk"), sides("disk~1")) == (["a", "b"], ["disk~2", "disk~1"])


def test_an_edit_of_the_users_code_is_a_change(tmp_path):
    for version in (1, 22):
        (tmp_path / "mine.py").write_text(OWN.format(version))
        run(tmp_path / "runs", system=f"{tmp_path}/mine.py:Mine")
    assert "code of mine.py" in command("list", "groups", store=tmp_path / "runs").out


TABLE = {"variants": {"x": {}, "y": {}}, "scenarios": {"calm": [], "idle": []}, "duration": "50ms"}


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("part", [{"variants": {"x": {}}}, {"scenarios": {"calm": []}}])
def test_a_rerun_of_some_cells_does_not_precede_a_whole_table(part, tmp_path):
    smaller, table, rerun = (run(tmp_path, **TABLE | keys) for keys in (part, {}, part))

    def named(*names):
        return [{one.path for one in find_runs(tmp_path, name)} for name in names]

    assert named("disk", "disk~1", "disk~2") == [rerun, table, smaller]
    latest = run(tmp_path, **TABLE)
    assert named("disk", "disk~1", "disk~2") == [latest, table, smaller]
    assert named(*(group["name"] for group in groups(tmp_path))) == [latest, rerun, table, smaller]


def test_a_table_that_lost_runs_keeps_its_place_and_its_size(tmp_path):
    for _ in range(3):
        run(tmp_path, **TABLE)
    for one in find_runs(tmp_path, "disk~1"):
        if one.plan.variant == "y":
            shutil.rmtree(one.path)
    assert len(find_runs(tmp_path, "disk~1")) == 2
    listed = command("list", "groups", store=tmp_path).out
    assert "2 of 4, 2 missing" in listed
    assert "variant y" not in listed
