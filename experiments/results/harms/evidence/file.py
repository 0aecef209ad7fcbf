"""Keeps the evidence of a run in its folder.

A table measures each of its runs against the calm one whenever it is shown. Reading this file takes a fiftieth of the
time of reading the record, from which it can always be made again.
"""

import zlib
from pathlib import Path

import msgspec
import numpy as np

from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.measure.users.columns import RequestColumns
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, Facts
from splitbrain.experiments.results.store.folder import EVIDENCE

VERSION = 9  # a file of another version is ignored
_COLUMN = np.dtype("<i8")


class _File(msgspec.Struct, frozen=True):
    version: int
    facts: Facts
    requests: bytes = msgspec.field(name="rows")  # its key in the file


def write_evidence(folder: Path, evidence: Evidence) -> None:
    """Raises OSError."""
    write_atomically(folder / EVIDENCE, packed(evidence))


def packed(evidence: Evidence) -> bytes:
    """The content of the file."""
    stored = _File(VERSION, evidence.facts, np.array(evidence.requests, _COLUMN).tobytes())
    return zlib.compress(msgspec.msgpack.encode(stored, order="deterministic"), 1)


def unpacked(content: bytes) -> Evidence | None:
    """None if the content is damaged, or of another version."""
    try:
        stored = msgspec.msgpack.decode(zlib.decompress(content), type=_File)
        requests = RequestColumns._make(
            np.frombuffer(stored.requests, _COLUMN).reshape(len(RequestColumns._fields), -1)
        )
    except ValueError, zlib.error, msgspec.DecodeError:
        return None
    return Evidence(stored.facts, requests) if stored.version == VERSION else None
