"""Writes a text file atomically."""

from collections.abc import Iterable
from pathlib import Path

from splitbrain.experiments.bad_request import BadRequest

DRAFT = ".part"


def write_lines(path: Path, lines: Iterable[str]) -> int:
    """Write lines that include their line feeds. Returns the file's size in bytes. Raises BadRequest on failure."""
    draft = path.with_name(path.name + DRAFT)
    try:
        with draft.open("w", encoding="utf-8") as file:
            file.writelines(lines)
        draft.rename(path)
        return path.stat().st_size
    except OSError as error:
        raise BadRequest(f"{path} can't be written: {error.strerror or error}") from error
    finally:
        draft.unlink(missing_ok=True)
