"""Journals are read as far as they are whole, whoever wrote them."""

from contextlib import suppress

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.cluster.journal import Entry, Journal, NodeStarted
from splitbrain.cluster.journal_reader import read_flushes, read_journal


def test_a_host_that_was_started_twice_has_written_one_journal(tmp_path):
    """Ray may start an actor anew that it believes lost; each process counts time from its own origin."""
    path = tmp_path / "h0-0.msgpack"
    for origin_ns in (100, 400):
        with Journal(path, host="h0", origin_ns=origin_ns) as journal:
            journal.write(origin_ns + 7, 1, NodeStarted(0, "h0"))
    assert list(read_journal(path, ())) == [Entry(7, 1, NodeStarted(0, "h0"))] * 2


@given(sizes=st.lists(st.integers(0, 60), max_size=12))
def test_a_journal_is_read_whole_in_whatever_portions_it_grows(tmp_path_factory, sizes):
    """The last portion comes between the reader's last look and the word that all is written."""
    folder = tmp_path_factory.mktemp("journal")
    with Journal(folder / "whole", host="h0", origin_ns=0, flush_at=2) as journal:
        for time_ns in range(9):
            journal.write(time_ns, 1, NodeStarted(time_ns, "h0"))
    portions = iter(sizes)
    with (folder / "whole").open("rb") as whole, (folder / "growing").open("wb", buffering=0) as growing:

        def may_grow():
            size = next(portions, None)
            growing.write(whole.read(size))
            return size is not None

        read = list(read_flushes(folder / "growing", (), may_grow=may_grow))
    assert read == list(read_flushes(folder / "whole", ()))
    assert len(read) == 5


@pytest.mark.costly
def test_a_flipped_bit_is_an_error_or_changes_nothing_and_a_cut_is_no_error(tmp_path):
    path = tmp_path / "h0-0.msgpack"
    with Journal(path, host="h0", origin_ns=100, flush_at=2) as journal:
        for time_ns in range(4):
            journal.write(time_ns + 100, 1, NodeStarted(time_ns, "h0" * 30))
    whole, data = list(read_journal(path, ())), path.read_bytes()
    for at in range(len(data)):
        path.write_bytes(data[:at])
        assert list(read_journal(path, ())) in ([], whole[:2])
        for bit in () if data[at] in b"h0" else range(8):
            path.write_bytes(data[:at] + bytes([data[at] ^ 1 << bit]) + data[at + 1 :])
            with suppress(msgspec.DecodeError):
                assert list(read_journal(path, ())) == whole, (at, bit)


def test_a_mirror_gets_the_bytes_of_the_file(tmp_path):
    path = tmp_path / "h0-0.msgpack"
    with Journal(path, host="h0", origin_ns=0, record="history") as journal:
        copy = bytearray(path.read_bytes())
        journal.mirror = copy.extend
        journal.write(7, 1, NodeStarted(0, "h0"))
    assert copy == path.read_bytes()
