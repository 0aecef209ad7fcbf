"""Saves a hunt's progress in the store, so that it can resume after an interruption."""

import os
from hashlib import blake2b
from pathlib import Path
from typing import NamedTuple

import msgspec

from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.define.plan.user_files import user_files
from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.checksums import fails_checksum, with_checksum
from splitbrain.experiments.results.store.input_files import Snapshot
from splitbrain.experiments.results.store.inputs import Build, inputs_of, keep_inputs, note_edits, standing, this_build
from splitbrain.experiments.text.decoding import decode_json
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.search.hunt.kinds import CLASSES
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace
from splitbrain.experiments.tools.search.hunt.slow_code import Profile
from splitbrain.experiments.tools.search.hunt.target import HuntTarget

FOLDER = "hunts"
UNKNOWN = "unknown"  # the version of a splitbrain that is not installed


def path_of(store: Path, target: HuntTarget, first: int) -> Path:
    """The progress file for what the user wrote, the first seed and the emulator's revision."""
    written = list(map(_written, target.swarm.spaces))
    identity = msgspec.json.encode([written, target.mutant, sorted(target.properties or ()), first, REVISION])
    return store / FOLDER / f"{target.name}-{blake2b(identity, digest_size=6).hexdigest()}.json"


def _written(space: SearchSpace) -> object:
    """The description is left out, since it changes no run."""
    if space.written is None:
        # A flag replaces the kind of system, which has a set whose order differs between processes.
        return space._asdict() | {"system_kind": not space.is_simulated}
    document = {key: value for key, value in space.written.document.items() if key != "description"}
    return space.written._replace(document=document)


class Begun(NamedTuple):
    """What a hunt starts from."""

    progress: Progress
    notes: tuple[str, ...] = ()  # on the saved progress


def begin(store: Path, target: HuntTarget, first: int, *, resume: bool, runs: int, until_found: bool) -> Begun:
    """Begin a hunt of so many runs, or with `resume` continue it if its saved runs stand. Raises StoreError."""
    version, sources = this_build()
    inputs, new = _inputs(target, store), Progress(first=first, version=version or UNKNOWN, sources=sources)
    notes: tuple[str, ...] = ()
    path = path_of(store, target, first)
    if resume and os.path.exists(path):
        progress = load(path, first)
        build = Build(None if progress.version == UNKNOWN else progress.version, progress.sources)
        has_searched = not progress.lost and (progress.done >= runs or (until_found and bool(progress.found)))
        is_finished = has_searched and (progress.has_ended or not progress.found) and _has_user_code(target)
        stored = standing(store, path.name, inputs, builds=[build], is_finished=is_finished)
        notes = stored.notes("the saved hunt")
        if stored.stands:
            progress.has_ended = False
            keep_inputs(store, path.name, inputs)
            return Begun(progress, (f"reused {counted(progress.done - len(progress.lost), 'run')}",))
    if inputs is not None:
        if os.path.exists(path):
            save(path, new)  # first, so that a kill can't leave the old runs with the new inputs
        keep_inputs(store, path.name, inputs)
    return Begun(new, notes)


def _inputs(target: HuntTarget, store: Path) -> Snapshot | None:
    """A hunt's input files. Without code of the user's, they are the profiles that it names; None if it names none."""
    if _has_user_code(target):
        return inputs_of(target, target.swarm.folders, store)
    return inputs_of(target, (), store) if user_files(target).named else None


def _has_user_code(target: HuntTarget) -> bool:
    return target.swarm.kind is not CLASSES or bool(user_files(target).folders)


def load(path: Path, first: int) -> Progress:
    """Load a hunt's progress; empty if it never ran. Raises StoreError if the file can't be read."""
    try:
        if fails_checksum(data := path.read_bytes()):
            raise StoreError(f"{path} is damaged: it fails its checksum; leave --resume out")
        return decode_json(data, Progress)
    except FileNotFoundError:
        return Progress(first=first)
    except (OSError, msgspec.DecodeError) as error:
        raise StoreError(f"{path} is damaged: {error}; leave --resume out") from error


def save(path: Path, progress: Progress) -> None:
    """Save a hunt's progress. Raises StoreError if the store can't be written to."""
    progress = msgspec.structs.replace(progress, profile=Profile())  # it depends on the wall clock
    note_edits(path.parent.parent, path.name)
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        write_atomically(path, with_checksum(msgspec.json.encode(progress)))
    except OSError as error:
        raise StoreError(f"{path} can't be written: {error.strerror or error}") from error
