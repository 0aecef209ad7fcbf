"""Tags and a note of a run: `marks.json` in its folder."""

import fcntl
import os
import re
from collections.abc import Callable
from pathlib import Path

import msgspec

from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.results.store.errors import StoreError, as_store_error
from splitbrain.experiments.text.decoding import decode_json

MARKS = "marks.json"
TAG = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,63}")
RESERVED = re.compile(r"g?[0-9a-f]{8}")
LONGEST_NOTE = 10_000  # characters


class Marks(msgspec.Struct, frozen=True, kw_only=True):
    """The tags and the note that users have put on a run."""

    tags: tuple[str, ...] = ()  # sorted
    note: str = ""


def read_marks(folder: Path) -> Marks:
    """A run's marks; empty if it has no such file. Raises StoreError if the file can't be read."""
    try:
        return decode_json((folder / MARKS).read_bytes(), Marks)
    except FileNotFoundError:
        return Marks()
    except (OSError, msgspec.DecodeError, UnicodeDecodeError) as error:
        raise StoreError(f"{folder / MARKS} can't be read: {error}; delete it to drop the tags and note") from error


def tag(folder: Path, *, add: tuple[str, ...] = (), remove: tuple[str, ...] = ()) -> Marks:
    """Add and remove tags of a run. Raises StoreError for an invalid tag, or if they can't be written."""
    for name in add:
        if not TAG.fullmatch(name):
            raise StoreError(
                f"{name!r} is not a valid tag: use up to 64 ASCII letters, digits, dots, - and _, "
                "and begin with a letter or digit"
            )
        if RESERVED.fullmatch(name):
            raise StoreError(f"{name!r} is not a valid tag: it looks like the id of a run or a group")
    return _update(folder, lambda old: Marks(tags=tuple(sorted({*old.tags, *add} - set(remove))), note=old.note))


def note(folder: Path, text: str) -> Marks:
    """Replace a run's note; an empty text removes it. Raises StoreError."""
    if len(text) > LONGEST_NOTE:
        raise StoreError(f"a note of {len(text):,} characters; {LONGEST_NOTE:,} are allowed")
    return _update(folder, lambda old: Marks(tags=old.tags, note=text.encode("utf-8", "backslashreplace").decode()))


def _update(folder: Path, change: Callable[[Marks], Marks]) -> Marks:
    """Change the marks under a lock on the directory itself, not the run's lock file, so that no change is lost."""
    with as_store_error(f"{folder} is not a run folder"):
        descriptor = os.open(folder, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        marks = change(read_marks(folder))
        with as_store_error(f"{folder / MARKS} can't be written"):
            if marks == Marks():
                (folder / MARKS).unlink(missing_ok=True)
            else:
                write_atomically(folder / MARKS, msgspec.json.encode(marks) + b"\n")
    finally:
        os.close(descriptor)
    return marks
