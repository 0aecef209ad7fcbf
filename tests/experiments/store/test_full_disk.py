"""A store whose disk is full or takes no writes, and short memory: told in a line, and what is there can be read."""

import errno
from pathlib import Path

import duckdb
import pytest
from support.command import splitbrain, write
from support.requirements import skip_without

from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.experiments.results.store import query, tables
from splitbrain.experiments.results.store.parquet_file import ParquetFile
from splitbrain.experiments.run import runner


def no_space(*_: object, **__: object) -> None:
    raise OSError(errno.ENOSPC, "no space left on the disk of a journal")


def read_only(*_: object, **__: object) -> None:
    raise OSError(errno.EROFS, "Read-only file system")


def test_a_run_whose_record_finds_no_room_is_cut_off(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with monkeypatch.context() as patch:
        patch.setattr(runner, "run_plan", no_space)
        said = splitbrain("run", write(tmp_path), "--quiet", store=tmp_path)
    assert (said.code, said.err.count("\n")) == (2, 1)
    assert "can't be written: no space left" in said.err
    assert [run["state"] for run in splitbrain("list", "--json", store=tmp_path).document["runs"]] == ["cut off"]


@pytest.mark.costly
@pytest.mark.parametrize("error", [MemoryError, duckdb.OutOfMemoryException])
def test_a_run_that_finds_no_memory_ends_in_a_line_and_can_be_judged_later(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, error: type[Exception]
) -> None:
    def no_memory(*_: object, **__: object) -> None:
        raise error("Allocation failure")

    with monkeypatch.context() as patch:
        patch.setattr(tables, "write_history", no_memory)
        said = splitbrain("run", write(tmp_path), "--quiet", store=tmp_path)
    assert (said.code, said.err.count("\n")) == (2, 1)
    assert "memory is too short to finish the run in" in said.err
    assert "`splitbrain check " in said.err
    judged = splitbrain("check", "@last", "--json", store=tmp_path)
    assert (judged.code, judged.document["ok"]) == (0, True)


@pytest.mark.parametrize(
    ("error", "says"),
    [
        (duckdb.OutOfMemoryException("Allocation failure"), "memory is too short"),
        (OSError(errno.ENOMEM, "Cannot allocate memory"), "memory is too short"),
        (OSError(errno.ENOSPC, "No space left on device", "/tmp/x"), "a disk is full"),
        (duckdb.IOException('Could not write file "/tmp/x": No space left on device'), "a disk is full"),
    ],
)
def test_any_command_says_in_a_line_what_the_machine_lacks(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, error: Exception, says: str
) -> None:
    def fails(*_: object, **__: object) -> None:
        raise error

    monkeypatch.setattr(query, "entries", fails)
    said = splitbrain("sql", "SELECT 1", store=tmp_path)
    assert (said.code, said.err.count("\n"), says in said.err) == (2, 1, True)


def test_a_store_that_takes_no_writes_can_be_read(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    splitbrain("run", write(tmp_path), "--quiet", store=tmp_path)
    monkeypatch.setattr(Path, "write_bytes", read_only)
    monkeypatch.setattr(Path, "unlink", read_only)
    assert len(splitbrain("list", "--json", store=tmp_path).document["runs"]) == 1


@skip_without("linux")
def test_a_table_that_finds_no_room_is_a_write_that_failed_like_any_other() -> None:
    with duckdb.connect() as connection, pytest.raises(OSError, match="the disk is full"):
        tables.write_rows_of(Path("/dev/full"), connection, "SELECT * FROM range(100000)")
    with (
        ParquetFile(Path("/dev/full"), {"number": "BIGINT"}) as file,
        pytest.raises(OSError, match="No space") as raised,
    ):
        file.end()
    assert raised.value.errno == errno.ENOSPC


@pytest.mark.costly
def test_a_run_that_finds_no_memory_before_it_has_a_record_does_not_advise_to_check_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def no_memory(*_: object) -> None:
        raise MemoryError

    monkeypatch.setattr(Raft, "start", no_memory)
    said = splitbrain("run", write(tmp_path), "--quiet", store=tmp_path)
    assert (said.code, said.err.count("\n")) == (2, 1)
    assert said.err.endswith("; make the experiment smaller, or give it more memory\n")
