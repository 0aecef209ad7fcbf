"""rm and gc: what they remove, and that neither harms a run in progress."""

import fcntl
import json
import os
import shutil
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from support.command import refused, splitbrain
from support.stores.made_store import made_store

from splitbrain.experiments.results.store.index import LOCK
from splitbrain.experiments.results.store.removal import ABANDONED_NS


@pytest.fixture
def store(tmp_path: Path) -> Path:
    return made_store(tmp_path / "runs")


@pytest.fixture
def in_progress(store: Path) -> Iterator[Path]:
    """The run that was cut off goes on after all."""
    folder = next(store.glob("*00000006"))
    with (folder / LOCK).open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield folder


def left(store: Path) -> list[int]:
    return sorted(int(path.name[-8:], 16) for path in store.iterdir() if path.is_dir() and path.name[0] != ".")


class TestRm:
    def test_a_run_a_group_and_a_tag(self, store: Path) -> None:
        splitbrain("tag", "00000005", "bad", store=store)
        said = splitbrain("rm", "@last-group~1", "bad", "--yes", "--json", store=store)
        assert (said.code, len(said.document["removed"])) == (0, 5)
        assert left(store) == [4, 6]

    def test_without_yes_nothing_goes_where_nobody_can_be_asked(self, store: Path) -> None:
        assert "add --yes" in refused(splitbrain("rm", "@last", store=store))
        assert splitbrain("rm", "@last", "--dry-run", store=store).out.startswith("20231114-000006")
        assert len(left(store)) == 7

    def test_a_run_in_progress_stays_and_so_do_those_named_with_it(self, store: Path, in_progress: Path) -> None:
        assert "in progress" in refused(splitbrain("rm", "@last-group", "--yes", store=store))
        assert len(left(store)) == 7

    def test_a_run_that_is_not_there_is_one_error(self, store: Path) -> None:
        assert "names no run" in refused(splitbrain("rm", "nope", "--yes", store=store))
        assert "Missing argument" in refused(splitbrain("rm", "--yes", store=store))


class TestGc:
    def unneeded(self, store: Path, *args: str) -> dict[int, str]:
        said = splitbrain("gc", *args, "--json", store=store)
        assert said.code == 0, said
        return {int(one["run"], 16): one["why"] for one in said.document["unneeded"] if one["run"]}

    def test_it_shows_first_and_removes_with_yes(self, store: Path) -> None:
        assert self.unneeded(store) == {5: "failed", 6: "cut off"}
        assert len(left(store)) == 7
        assert "would remove 2" in splitbrain("gc", store=store).out
        assert splitbrain("gc", "--yes", store=store).code == 0
        assert left(store) == [0, 1, 2, 3, 4]

    def test_what_is_old_and_what_has_newer_ones_of_its_kind(self, store: Path) -> None:
        old = {0: "old", 1: "old", 2: "old", 3: "old", 4: "old", 5: "failed", 6: "cut off"}
        assert self.unneeded(store, "--older-than", "30d") == old
        one_each = {0: "1 newer of its kind", 1: "1 newer of its kind", 5: "failed", 6: "cut off"}
        assert self.unneeded(store, "--keep", "1") == one_each

    def test_tags_notes_and_progress_keep_a_run(self, store: Path, in_progress: Path) -> None:
        splitbrain("tag", "00000000", "main", store=store)
        splitbrain("note", "00000005", "look at it", store=store)
        assert self.unneeded(store, "--older-than", "1d") == {1: "old", 2: "old", 3: "old", 4: "old"}

    def test_a_run_that_somebody_took_up_meanwhile_stays_and_is_told(
        self, store: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        folder = next(store.glob("*00000006"))
        with (folder / LOCK).open("w") as lock:
            monkeypatch.setattr("splitbrain.experiments.results.store.index.locked", lambda _: False)
            fcntl.flock(lock, fcntl.LOCK_EX)
            said = splitbrain("gc", "--yes", "--json", store=store)
        assert (said.code, 6 in left(store)) == (1, True)
        assert "in progress" in said.document["stayed"][0]

    def test_leftovers_of_killed_processes_go_once_they_are_old(self, store: Path) -> None:
        draft = store / ".20231114-000009-made-up-00000009"
        shutil.copytree(next(store.glob("*00000001")), draft)
        (store / ".mine").mkdir()
        names = [one["name"] for one in splitbrain("gc", "--json", store=store).document["unneeded"]]
        assert draft.name not in names
        long_ago = (time.time_ns() - ABANDONED_NS - 3600 * 10**9) / 1e9
        os.utime(draft, (long_ago, long_ago))
        assert splitbrain("gc", "--yes", store=store).code == 0
        assert (draft.exists(), (store / ".mine").exists()) == (False, True)

    def test_an_age_that_is_none_is_one_error(self, store: Path) -> None:
        assert "write 30d" in refused(splitbrain("gc", "--older-than", "old", store=store))

    def test_an_empty_store_has_nothing_to_remove(self, tmp_path: Path) -> None:
        said = splitbrain("gc", "--yes", "--json", store=tmp_path / "none")
        assert json.loads(said.out)["removed"] == []
