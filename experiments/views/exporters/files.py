"""Writes a command's output file, completely or not at all."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from splitbrain.cluster.whole_files import STANDARD_OUTPUT, write_output
from splitbrain.experiments.text.bad_request import BadRequest


def write_lines(path: Path, lines: Iterable[str]) -> int:
    """Write lines that include their line feeds, in UTF-8. Returns their size in bytes. Raises BadRequest."""
    with writing(path):
        return write_output(path, map(str.encode, lines))


@contextmanager
def writing(path: Path) -> Iterator[None]:
    """Turn an OSError into a BadRequest that names the file."""
    try:
        yield
    except OSError as error:
        if isinstance(error, BrokenPipeError) and path == STANDARD_OUTPUT:  # a reader such as `head` needs no message
            raise
        raise BadRequest(f"{path} can't be written: {error.strerror or error}") from error
