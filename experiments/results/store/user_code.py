"""Copies of the user's Python files in a run's folder, so that it can be repeated after they change or are gone."""

from contextlib import suppress
from pathlib import Path

import msgspec

from splitbrain.cluster.user_class import Source, is_current, keep_copy, loaded_sources
from splitbrain.experiments.results.store import checksums
from splitbrain.experiments.results.store.errors import StoreError
from splitbrain.experiments.text.decoding import decode_json

CODE = "code.json"


class OwnCode(msgspec.Struct, frozen=True):
    """The content of `code.json`."""

    files: tuple[Source, ...]  # the files that the plan names
    modules: dict[str, Source]  # by name, the modules that those files import from their folders


def code_of(plan: bytes) -> bytes | None:
    """The content of `code.json` for a plan given as JSON; None if the plan names none of the user's files."""
    code = loaded_code(plan)
    return msgspec.json.encode(code) if code.files else None


def loaded_code(plan: bytes) -> OwnCode:
    """The user's files that this process has loaded for a plan given as JSON."""
    named = (source for source in loaded_sources() if msgspec.json.encode(f"{source.path}:")[1:-1] in plan)
    files = tuple({source.path: source for source in sorted(named, key=is_current)}.values())  # one version per file
    return OwnCode(files, _modules_beside(files) if files else {})


def code_with_late_modules(folder: Path) -> bytes | None:
    """A run's `code.json` with the modules that were imported since it was written; None if there are none."""
    if (code := kept_code(folder)) is None:
        return None
    modules = _modules_beside(code.files) | code.modules
    return None if modules == code.modules else msgspec.json.encode(OwnCode(code.files, modules))


def _modules_beside(files: tuple[Source, ...]) -> dict[str, Source]:
    from splitbrain.cluster.user_modules import imported_beside  # lazy: few runs have users' files

    folders = {Path(source.path).parent for source in files}
    return {name: module for name, module in imported_beside().items() if folders & set(Path(module.path).parents)}


def kept_code(folder: Path) -> OwnCode | None:
    """A run's `code.json`; None if it used no files of the user's, or kept no copies.

    Raises: DamagedRun; OSError or msgspec.DecodeError if the file exists but can't be read.
    """
    try:
        code = (folder / CODE).read_bytes()
    except FileNotFoundError:
        return None
    checksums.verify(folder, CODE)
    return decode_json(code, OwnCode)


def code_hashes(folder: Path) -> dict[str, str]:
    """A hash of each of the user's Python files in a run's folder, by its name."""
    with suppress(StoreError, OSError, ValueError):  # the commands that need the code report its damage
        if code := kept_code(folder):
            sources = {Path(source.path).name: source for source in code.files}
            sources |= {f"{name.replace('.', '/')}.py": source for name, source in code.modules.items()}
            return {name: checksums.sha256(msgspec.json.encode(source.text))[:16] for name, source in sources.items()}
    return {}


def use_code(folder: Path) -> None:
    """Trust a run: make its user-defined classes loadable even if their files are gone. Raises as `kept_code`."""
    if (code := kept_code(folder)) is not None:
        from splitbrain.cluster.user_modules import keep_modules  # lazy: few runs have users' files

        for source in code.files:
            keep_copy(source)
        keep_modules(code.modules)
