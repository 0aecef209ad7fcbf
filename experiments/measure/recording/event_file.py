"""A temporary copy of a long run's events, sorted by kind, so that its journal is read once for all readers."""

import os
import tempfile
import weakref
import zlib
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator
from functools import cached_property
from itertools import islice, pairwise
from operator import itemgetter
from typing import Any, TypeAlias

import msgspec

from splitbrain.actors.message import Event, NodeId
from splitbrain.cluster.journal import Written
from splitbrain.cluster.journal_format import write_whole

BATCH = 4_096  # events in memory at once
FASTEST = 1  # zlib's level; the temporary folder may be in memory, so the copy should be small

Row: TypeAlias = tuple[int, int, NodeId, Event]
"""An event after its index in its batch, its time in ns and its node."""


class EventFile:
    """The events of a journal. The first reader copies them to a file, and each decodes only the kinds that it needs.

    The file is a series of batches of consecutive events. A batch maps the number of each kind to its compressed rows.
    The file has no name, so it ends with this object or its process. Without room for it, all read the journal.
    """

    def __init__(self, journal: Callable[[], Iterable[Written]]) -> None:
        """Args:
        journal: reads all events anew, in order.
        """
        self.journal = journal

    def read(self, kinds: Collection[type[Event]] | None = None) -> Iterator[Written]:
        """The events of exactly these types, in order; None: of all. Raises what reading the journal raises."""
        if self._copy is not None:
            yield from self._copy.read(kinds)
        else:
            yield from (entry for entry in self.journal() if kinds is None or type(entry[2]) in kinds)

    @cached_property
    def _copy(self) -> _Copy | None:
        try:
            return _Copy(self.journal())
        except OSError:
            return None


class _Copy:
    def __init__(self, entries: Iterable[Written]) -> None:
        """Write the file. Raises OSError if there is no room."""
        # No `with`: readers come long after this call, so the file is closed when this object is collected.
        self._file = tempfile.TemporaryFile(prefix="splitbrain-events-", buffering=0)  # noqa: SIM115
        weakref.finalize(self, self._file.close)
        self._numbers: dict[type[Event], int] = {}
        self._offsets = [0]  # where each batch begins, and the last one ends
        rest = iter(entries)
        while batch := list(islice(rest, BATCH)):
            write_whole(self._file, self._encoded(batch))
            self._offsets.append(self._file.tell())

    def _encoded(self, batch: list[Written]) -> bytes:
        rows_by_kind: dict[type[Event], list[Row]] = defaultdict(list)
        for index, (time_ns, node, event) in enumerate(batch):
            rows_by_kind[type(event)].append((index, time_ns, node, event))
        parts = {}
        for kind, rows in rows_by_kind.items():
            number = self._numbers.setdefault(kind, len(self._numbers))
            parts[number] = zlib.compress(msgspec.msgpack.encode(rows), FASTEST)
        return msgspec.msgpack.encode(parts)

    def read(self, kinds: Collection[type[Event]] | None) -> Iterator[Written]:
        decoders = {
            number: _decoder_of(kind) for kind, number in self._numbers.items() if kinds is None or kind in kinds
        }
        for begin, end in pairwise(self._offsets):
            batch = os.pread(self._file.fileno(), end - begin, begin)  # no seek: several readers may be under way
            rows: list[Row] = []
            for number, part in msgspec.msgpack.decode(batch).items():
                if number in decoders:
                    rows += decoders[number].decode(zlib.decompress(part))
            rows.sort(key=itemgetter(0))
            yield from map(itemgetter(1, 2, 3), rows)


def _decoder_of(kind: Any) -> msgspec.msgpack.Decoder[list[Row]]:
    return msgspec.msgpack.Decoder(list[tuple[int, int, NodeId, kind]])
