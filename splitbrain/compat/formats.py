"""Functions of earlier releases that read history files."""

from collections.abc import Iterable
from typing import Any, BinaryIO

from splitbrain.experiments.measure.checkers.columns import Columns
from splitbrain.experiments.measure.formats.building import HistoryBuilder, Rows
from splitbrain.experiments.measure.formats.jepsen_log import forms_in
from splitbrain.experiments.measure.formats.recognition import recognise_head
from splitbrain.experiments.measure.formats.source import SEEN_BYTES


def columns_from(rows: Iterable[Rows], *, failed: str = "dropped") -> Columns:
    """All chunks as one history."""
    builder = HistoryBuilder()
    for chunk in rows:
        builder.add(chunk)
    return builder.finish(failed=failed)


def recognise(file: BinaryIO) -> str:
    """The name in FORMATS that the content fits. The file is rewound to its start.

    Raises: HistoryError if none does.
    """
    head = file.read(SEEN_BYTES)
    file.seek(0)
    return recognise_head(head).format


def first_form(text: bytes) -> Any:
    """The first EDN form of a line. Raises HistoryError."""
    return next(forms_in(text), None)
