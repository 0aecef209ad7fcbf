"""A long history is read a fixed number of times, however many batches of keys it has."""

import tempfile
from pathlib import Path

import duckdb
import msgspec
import pytest
from support.histories.long import on_disk

from splitbrain.actors.history import Operation
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.linearizable.recorded import linearizable_run
from splitbrain.experiments.measure.recording import long_history, partitioned
from splitbrain.experiments.measure.recording.long_history import LongHistory, by_key

TOPOLOGY = Topology(("us-east-1",) * 4, 3)
HELD = 8


@pytest.fixture(autouse=True)
def temporary(monkeypatch, tmp_path) -> Path:
    monkeypatch.setattr(long_history, "HELD", HELD)
    monkeypatch.setattr(long_history, "FEW_PIECES", 2)
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    return tmp_path


def history_of(*, keys: int, rounds: int) -> list[Operation]:
    """In each round every key is written or read. The last read of the last key is stale."""
    history = []
    for place in range(keys * rounds):
        turn, key = divmod(place, keys)
        function, value, result = ("read", None, turn - 1) if turn % 2 else ("write", turn, None)
        times = {"intended_ns": 10 * place, "invoke_ns": 10 * place, "return_ns": 10 * place + 5}
        history.append(
            Operation(
                process=place % 3, node=3, workload="register", function=function, key=f"k'{key}", value=value,
                outcome="ok", result=result, ended_ns=10 * place + 5, **times,
            )
        )  # fmt: skip
    history[-1] = msgspec.structs.replace(history[-1], result=0)
    return history


@pytest.mark.costly
@pytest.mark.parametrize("rounds", [4, 10], ids=["two keys in a batch", "large keys"])
def test_linearizable_reads_no_more_rows_for_an_operation_when_the_batches_double(monkeypatch, rounds):
    rows_read, rows_of = [], LongHistory._rows

    def counted(history):
        rows_read[-1] += len(history)
        return rows_of(history)

    monkeypatch.setattr(LongHistory, "_rows", counted)
    batches = long_history.FEW_PIECES + 1
    for keys in (batches * max(1, HELD // rounds), 2 * batches * max(1, HELD // rounds)):
        history = history_of(keys=keys, rounds=rounds)
        rows_read.append(0)
        with on_disk(history, TOPOLOGY) as stored:
            found, whole = linearizable_run(stored), linearizable_run(history)
        assert found.valid is False
        assert found.evidence["anomalies"] == whole.evidence["anomalies"]
    assert rows_read[1] <= 2 * rows_read[0]


def test_the_files_last_as_long_as_a_piece_and_none_is_beside_the_history(temporary):
    history = history_of(keys=12, rounds=4)
    with on_disk(history, TOPOLOGY) as stored:
        before = set(stored.path.parent.iterdir())
        *_, last = stored.pieces()
        assert [one.place for one in last] == [10, 11, 22, 23, 34, 35, 46, 47]
        assert last.history[2] == history[22]
        assert len(list(temporary.glob("splitbrain-keys-*"))) == 1
        assert set(stored.path.parent.iterdir()) == before
        del last, _
        assert not list(temporary.glob("splitbrain-keys-*"))


def test_a_part_of_a_history_keeps_its_places():
    history = history_of(keys=24, rounds=4)
    with on_disk(history, TOPOLOGY) as stored:
        found = list(by_key(stored.only("function = ?", "read")))
    assert found == [(key, placed[1::2]) for key, placed in by_key(history)]


def test_without_room_for_the_files_the_operations_are_the_same(monkeypatch, temporary):
    def full(*_):
        raise duckdb.IOException("No space left on device")

    monkeypatch.setattr(partitioned.Partitions, "_in_order", full)
    history = history_of(keys=12, rounds=4)
    with on_disk(history, TOPOLOGY) as stored:
        pieces = stored.pieces()
        assert not list(temporary.glob("splitbrain-keys-*"))
        assert [pair for piece in pieces for pair in piece.by_key()] == list(by_key(history))


def test_rows_that_arrive_out_of_order_are_sorted():
    rows = "SELECT 'k' || (number % 2) AS key, 9 - number AS place FROM range(10) AS numbers(number)"
    files = partitioned.Partitions(rows, [], [["k1"], ["k0"]])
    places = [duckdb.read_parquet(str(path)).fetchnumpy()["place"].tolist() for path in files.paths]
    assert places == [[0, 2, 4, 6, 8], [1, 3, 5, 7, 9]]
