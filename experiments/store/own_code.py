"""Copies of the user's own files in a run's folder, so that the run can be repeated after they change or are gone."""

from pathlib import Path

import msgspec

from splitbrain.cluster.own_class import Source, is_current, keep_copy, loaded_sources
from splitbrain.cluster.own_modules import imported_beside, keep_modules
from splitbrain.experiments.decoding import decode_json
from splitbrain.experiments.store import checksums

CODE = "code.json"


class OwnCode(msgspec.Struct, frozen=True):
    """The content of `code.json`."""

    files: tuple[Source, ...]  # those that the plan names
    modules: dict[str, Source]  # name -> what they have imported from their folders


def code_of(plan: bytes) -> bytes | None:
    """The files that a plan, as JSON, names; None if there are none."""
    named = (source for source in loaded_sources() if msgspec.json.encode(f"{source.path}:")[1:-1] in plan)
    files = tuple({source.path: source for source in sorted(named, key=is_current)}.values())  # one text a file
    if not files:
        return None
    folders = {Path(source.path).parent for source in files}
    modules = {name: source for name, source in imported_beside().items() if _lies_in(source, folders)}
    return msgspec.json.encode(OwnCode(files, modules))


def _lies_in(source: Source, folders: set[Path]) -> bool:
    return any(folder in folders for folder in Path(source.path).parents)


def kept_code(folder: Path) -> OwnCode | None:
    """A run's copies; None if it has no own files, or is of release 0.3.0 or before.

    Raises: DamagedRun; OSError, msgspec.DecodeError if there is such a file, and it can't be read.
    """
    try:
        code = (folder / CODE).read_bytes()
    except FileNotFoundError:
        return None
    checksums.verify(folder, CODE)
    return decode_json(code, OwnCode)


def use_code(folder: Path) -> None:
    """Trust a run: make its own classes loadable if their files are gone. Raises: see `kept_code`."""
    if (code := kept_code(folder)) is not None:
        for source in code.files:
            keep_copy(source)
        keep_modules(code.modules)
