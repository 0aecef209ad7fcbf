"""Loads the evidence of stored runs. A command needs it in several stages, so the newest stays in memory."""

import hashlib
import threading
from collections import OrderedDict
from contextlib import suppress
from functools import lru_cache, partial
from pathlib import Path
from typing import TYPE_CHECKING

from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.folder import EVIDENCE, read_run

if TYPE_CHECKING:  # it imports numpy, which showing a summary does not need
    from splitbrain.experiments.results.harms.evidence.evidence import Evidence

MOST_HELD_BYTES = 128_000_000  # a table whose runs have more decodes them again in each stage
FACTS_BYTES = 50_000  # an allowance for the facts of one run, so that runs with few requests count too


class _HeldEvidence:
    """The evidence that was used last. It is found by the hash of its file, so it is never out of date."""

    def __init__(self) -> None:
        self._by_hash: OrderedDict[bytes, Evidence] = OrderedDict()  # the least recently used comes first
        self._size_bytes = 0
        self._lock = threading.Lock()  # the web UI has a thread for each request

    def decoded(self, content: bytes) -> Evidence | None:
        """None if the content is damaged, or of another version. Its arrays are read-only, so callers can share it."""
        from splitbrain.experiments.results.harms.evidence.file import unpacked

        key = hashlib.sha256(content).digest()
        with self._lock:
            if key in self._by_hash:
                self._by_hash.move_to_end(key)
                return self._by_hash[key]
            evidence = unpacked(content)
            if evidence is not None:
                self._hold(key, evidence)
            return evidence

    def _hold(self, key: bytes, evidence: Evidence) -> None:
        self._by_hash[key] = evidence
        self._size_bytes += _size_bytes(evidence)
        while self._size_bytes > MOST_HELD_BYTES:
            _, oldest = self._by_hash.popitem(last=False)
            self._size_bytes -= _size_bytes(oldest)


_held = _HeldEvidence()


def _size_bytes(evidence: Evidence) -> int:
    return FACTS_BYTES + sum(column.nbytes for column in evidence.requests)


def read_evidence(folder: Path) -> Evidence | None:
    """None if the folder has no intact file of this version."""
    try:
        return _held.decoded((folder / EVIDENCE).read_bytes())
    except OSError:
        return None


def stored_evidence(folder: Path) -> Evidence | None:
    """The evidence of a stored run, from its recording if it has no file of it; None if its folder can't be read."""
    if evidence := read_evidence(folder):
        return evidence
    try:
        changed_ns = max(path.lstat().st_mtime_ns for path in (folder, *folder.iterdir()))
    except OSError:
        return None
    content = _evidence_from_record(folder.absolute(), changed_ns)
    return _held.decoded(content) if content else None


@lru_cache(maxsize=512)
def _evidence_from_record(folder: Path, _changed_ns: int) -> bytes | None:
    """The compressed evidence of a run that stored none. Each stage needs it, so it is cached.

    `_changed_ns` is only a part of the cache's key: a folder that has changed is read again.
    """
    from splitbrain.experiments.results.store.derived import remembered

    return remembered([folder], "evidence", bytes | None, partial(_packed_recording, folder))


def _packed_recording(folder: Path) -> bytes | None:
    """Gathers the evidence from a run's whole recording, and compresses it; None if that can't be read."""
    from splitbrain.experiments.results.harms.evidence.file import packed
    from splitbrain.experiments.results.harms.evidence.gather import evidence_of
    from splitbrain.experiments.results.store.recorded import recording_of

    with suppress(StoreError):
        run = read_run(folder)
        metrics = run.summary.metrics if run.summary else {}
        return packed(evidence_of(run.plan, recording_of(run), metrics))
    return None
