"""The user's own classes in a run's folder: copies of their files, to run again, and a description, to read the run."""

from functools import partial
from pathlib import Path

import msgspec

from splitbrain.cluster.own_class import Source, is_current, keep_copy, load_subclass, loaded_sources
from splitbrain.cluster.own_modules import imported_beside, keep_modules
from splitbrain.experiments.decoding import decode_json
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.plan.actors import known_of_services
from splitbrain.experiments.plan.own_classes import described, own_places
from splitbrain.experiments.plan.stored import OwnClasses, stand_in, with_classes
from splitbrain.experiments.store import checksums
from splitbrain.experiments.store.errors import DamagedRun

CODE, CLASSES = "code.json", "classes.json"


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


def classes_of(plan: Plan) -> bytes | None:
    """The content of `classes.json` for a plan that is about to run; None if it names no class of the user's own."""
    if not own_places(plan):
        return None
    try:
        classes = described(plan, load_subclass)
        _check(with_classes(plan, classes))
        return msgspec.json.format(msgspec.json.encode(classes), indent=2) + b"\n"
    except Exception:  # the run reports an error of the user's code with its line, and readers parse `code.json`
        return None


def _check(stored: Plan) -> None:
    """Raise ValueError, LookupError or TypeError unless each class of a plan has a stand-in that takes its settings."""
    for place, base in own_places(stored).items():
        stand_in(stored, place, base)
    known_of_services(stored)


def to_read(plan: Plan, folder: Path) -> Plan:
    """The plan of the run in a folder, with stand-ins for the classes of the user's own.

    Raises: StoreError, OSError; ValueError, LookupError or TypeError if what the folder says of them can't be read.
    """
    if not own_places(plan):
        return plan
    use_copies = partial(use_code, folder)
    if (text := checksums.read(folder, CLASSES, checksums.load(folder))) is None:
        from splitbrain.experiments.store.old_classes import derived  # here: only runs of earlier releases need it

        return with_classes(plan, derived(folder, plan, kept_code(folder)), use_copies)
    try:
        stored = with_classes(plan, decode_json(text, OwnClasses), use_copies)
        _check(stored)
    except (msgspec.DecodeError, LookupError, TypeError, ValueError) as error:
        raise DamagedRun(folder / CLASSES, str(error)) from error
    return stored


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
