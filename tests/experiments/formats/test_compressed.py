"""A compressed history is read to its last byte, or refused."""

import bz2
import gzip
import io
import json
import lzma
import subprocess
from itertools import pairwise

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.requirements import skip_without

from splitbrain.experiments.measure.formats import HistoryError, compressed, read_history
from splitbrain.experiments.measure.formats.source import opened

COMPRESSORS = {
    "gzip": lambda data: gzip.compress(data, mtime=0),
    "bzip2": lambda data: bz2.compress(data, 1),
    "xz": lambda data: lzma.compress(data, preset=0),
}
RECORDS = [{"client": 1, "f": "write", "value": n, "call": 2 * n, "return": 2 * n + 1} for n in range(20)]
HISTORIES = {
    "csv": "client,f,value,call,return\n" + "".join(",".join(map(str, one.values())) + "\n" for one in RECORDS),
    "json": json.dumps(RECORDS),
    "jsonl": "".join(json.dumps(one) + "\n" for one in RECORDS),
    "edn": "[{:process 1, :type :invoke, :f :write, :value 1} {:process 1, :type :ok, :f :write, :value 1}]",
}
TEXT = HISTORIES["jsonl"]

each_tool = pytest.mark.parametrize("tool", COMPRESSORS)
cuts = st.lists(st.integers(0, len(TEXT)), max_size=3).map(sorted)


def streams_of(tool, places):
    """TEXT, cut at these places, with a stream for each part."""
    return [COMPRESSORS[tool](TEXT[start:end].encode()) for start, end in pairwise([0, *places, len(TEXT)])]


def content(data):
    """The text of a file; None if it is refused."""
    try:
        with opened(io.BytesIO(data)) as file:
            return "".join(iter(file.read, ""))
    except HistoryError:
        return None


@each_tool
@given(places=cuts, padding=st.sampled_from([0, 4, 70_000]), block_bytes=st.sampled_from([7, 1 << 16]))
def test_every_stream_is_read(tool, places, padding, block_bytes):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(compressed, "BLOCK_BYTES", block_bytes)
        assert content(b"".join(stream + bytes(padding) for stream in streams_of(tool, places))) == TEXT


@each_tool
@given(places=cuts, place=st.integers(0, 10_000), change=st.integers(1, 255))
def test_a_wrong_byte_gives_the_whole_text_or_a_refusal(tool, places, place, change):
    data = bytearray(b"".join(streams_of(tool, places)))
    signature_bytes = 6  # without these the file is not taken as compressed
    data[signature_bytes + place % (len(data) - signature_bytes)] ^= change
    assert content(bytes(data)) in (TEXT, None)


@each_tool
@given(places=cuts, suffix=st.binary().filter(any), missing_bytes=st.integers(1, 8))
def test_a_suffix_and_a_missing_end_are_refused(tool, places, suffix, missing_bytes):
    data = b"".join(streams_of(tool, places))
    assert (content(data + suffix), content(data[:-missing_bytes])) == (None, None)


@each_tool
@pytest.mark.parametrize("form", HISTORIES)
def test_no_reader_stops_before_the_damage_even_if_it_is_lenient(tool, form):
    data = COMPRESSORS[tool]((HISTORIES[form] + "\n" * 200_000).encode())
    assert len(read_history(io.BytesIO(data)).history)
    with pytest.raises(HistoryError, match="damaged or cut off"):
        read_history(io.BytesIO(data + b"more"), lenient=True)


@pytest.mark.parametrize("tool", [pytest.param(tool, marks=skip_without(tool)) for tool in COMPRESSORS])
def test_the_streams_of_the_real_program_are_read(tool):
    stream = subprocess.run([tool, "-1"], input=TEXT.encode(), capture_output=True, check=True).stdout
    assert content(stream + stream) == TEXT + TEXT
