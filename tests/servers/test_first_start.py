"""A loss of power names the files of the first start exactly if `sync_at_start` would have saved something."""

import os
import tempfile
from pathlib import Path

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from support.real_servers import needs, run_unprivileged
from support.requirements import skip_without
from support.shell_servers import SERVE, write_experiment

from splitbrain.actors.real.events import FirstFilesLost
from splitbrain.actors.real.server import RealSettings
from splitbrain.cluster.models.power_cut import PowerCut
from splitbrain.cluster.processes.disk.model import Disk
from splitbrain.cluster.processes.disk.power import cut_power, names_mode, sync_at_start

pytestmark = skip_without("linux")

FILES = st.sampled_from("ab")
ACTIONS = st.lists(st.tuples(st.sampled_from(["append", "overwrite", "sync", "sync folder"]), FILES), max_size=4)


def act(disk, folder, actions):
    for action, name in actions:
        if action == "append":
            with (folder / name).open("ab") as file:
                file.write(b"x" * 3000)
        elif action == "overwrite":
            (folder / name).touch()
            with (folder / name).open("r+b") as file:
                counter = int.from_bytes(file.read(1))
                file.seek(0)
                file.write(bytes([counter + 1]))
        elif action == "sync folder":
            disk.sync(folder)
        elif action == "remove":
            (folder / name).unlink()
        elif action == "rename":
            (folder / name).rename(folder / "renamed")
        elif (folder / name).exists():
            disk.sync(folder / name)


def after_loss(boot, run, seed=None, **keys):
    """The content of the files that remain, and those that are said to be of the first start."""
    settings = RealSettings(**keys)
    with tempfile.TemporaryDirectory() as parent:
        (folder := Path(parent, "n1")).mkdir()
        disk = Disk(folder, names=names_mode(settings))
        disk.track()
        act(disk, folder, boot)
        sync_at_start(disk, settings, name="n1")
        act(disk, folder, run)
        events = cut_power(Disk(folder), PowerCut(seed=seed), node=0, name="n1")
        named = [name for event in events if isinstance(event, FirstFilesLost) for name in event.files.split(", ")]
        return {name: (folder / name).read_bytes() for name in os.listdir(folder)}, named


@pytest.mark.costly
@given(boot=ACTIONS, run=ACTIONS, dirsync=st.booleans())
@example(boot=[("append", "a")], run=[("sync", "a"), ("append", "a"), ("append", "b")], dirsync=True)
@example(boot=[("append", "a"), ("sync", "a"), ("append", "b")], run=[], dirsync=True)
@example(boot=[("append", "a"), ("sync", "a")], run=[], dirsync=False)
@example(boot=[("append", "a")], run=[("overwrite", "a")], dirsync=True)
def test_the_named_files_are_those_that_a_sync_at_the_start_changes(boot, run, dirsync):
    young, named = after_loss(boot, run, dirsync=dirsync)
    old, named_in_old = after_loss(boot, run, dirsync=dirsync, sync_at_start=True)
    assert (named, named_in_old) == (sorted(name for name in old if young.get(name) != old[name]), [])


@pytest.mark.parametrize(
    ("run", "named"), [([("rename", "a")], ["renamed"]), ([("remove", "a"), ("append", "a")], [])], ids=str
)
def test_a_file_is_followed_by_its_identity(run, named):
    assert after_loss([("append", "a")], run)[1] == named


def test_a_partial_loss_counts_only_if_it_reaches_the_first_bytes():
    losses = [after_loss([("append", "a")] * 2, [("append", "a")] * 3, seed) for seed in range(12)]
    assert {(len(files["a"]) < 6000, bool(named)) for files, named in losses} == {(True, True), (False, False)}


@pytest.mark.slow
@needs("virtual-servers")
def test_the_file_at_which_the_server_fails_is_named_first(tmp_path):
    first_start = "for name in a b c d e f g h i j k meta.json; do echo 1 >$name; done"
    run = f"[ -e a ] || {{ {first_start}; }}; [ -s meta.json ] || {{ echo cannot read $PWD/meta.json.; exit 1; }}"
    chaos = [{"at": "500ms", "for": "200ms", "power_loss": {"nodes": "n1"}}]
    file = write_experiment(tmp_path, f"{run}; {SERVE}", {"clock": "virtual"}, chaos=chaos, duration="2s")
    screen = " ".join(run_unprivileged("run", file, folder=tmp_path).out.split())
    assert "n1 had not synced meta.json, a, b, c, d, e, f, g, h, i and 2 more;" in screen


@pytest.mark.slow
@needs("virtual-servers")
@pytest.mark.parametrize(
    "clock", ["virtual", pytest.param("real", marks=[pytest.mark.ray, pytest.mark.slow, pytest.mark.timeout(300)])]
)
def test_the_cell_of_the_loss_of_power_says_so(tmp_path, clock):
    """Only n2 leaves its key unsynced, and its second loss of power finds nothing of the first start."""
    run = f"[ -e key ] || {{ echo 1 >key; [ $NAME = n2 ] || sync key; }}; {SERVE}"
    chaos = [
        {"name": name, "at": at, "for": "200ms", "power_loss": {"nodes": node}}
        for name, at, node in (("synced", "500ms", "n1"), ("young", "2s", "n2"), ("again", "3500ms", "n2"))
    ]
    file = write_experiment(tmp_path, run, {"clock": clock}, chaos=chaos, duration="5s")
    screen = " ".join(run_unprivileged("run", file, folder=tmp_path).out.split())
    table = screen[screen.index("without a fault") :]
    assert table.count("first start") == 1, screen
    assert table.index("young") < table.index("n2 lost files of its first start") < table.index("again"), screen
    assert "n2 had not synced key;" in table
    assert "`sync_at_start: true`" in table
