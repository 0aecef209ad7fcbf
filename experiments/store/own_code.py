"""Copies of the user's own files in a run's folder, so that the run still opens when the originals are gone."""

from pathlib import Path

import msgspec

from splitbrain.cluster.own_class import Source, is_current, keep_copy, loaded_sources
from splitbrain.cluster.own_modules import imported_beside, keep_modules
from splitbrain.experiments.decoding import decode_json

CODE = "code.json"


class OwnCode(msgspec.Struct, frozen=True):
    """The content of that file."""

    files: tuple[Source, ...]  # those that the plan names
    modules: dict[str, Source]  # name -> what they have imported from their folders


def code_of(plan: bytes) -> bytes | None:
    """The files that a plan, as JSON, names; None if there are none."""
    named = (source for source in loaded_sources() if f"{source.path}:".encode() in plan)
    files = tuple({source.path: source for source in sorted(named, key=is_current)}.values())  # one text a file
    if not files:
        return None
    folders = {Path(source.path).parent for source in files}
    modules = {name: source for name, source in imported_beside().items() if _lies_in(source, folders)}
    return msgspec.json.encode(OwnCode(files, modules))


def _lies_in(source: Source, folders: set[Path]) -> bool:
    return any(folder in folders for folder in Path(source.path).parents)


def use_code(folder: Path) -> None:
    """Make a run's own classes loadable if their files are gone. Files that still exist are used as they are now.

    Raises: OSError, msgspec.DecodeError if there is such a file, and it can't be read.
    """
    try:
        code = decode_json((folder / CODE).read_bytes(), OwnCode)
    except FileNotFoundError:
        return  # no own files, or a run of release 0.3.0 or before
    for source in code.files:
        keep_copy(source)
    keep_modules(code.modules)
