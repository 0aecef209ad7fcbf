"""Saves a hunt's progress in the store, so that it can resume after an interruption or an upgrade."""

import os
from collections.abc import Iterator
from hashlib import blake2b
from pathlib import Path
from typing import NamedTuple

import msgspec

from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.define import defaults
from splitbrain.experiments.define.plan.user_files import user_files
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.checksums import fails_checksum, with_checksum
from splitbrain.experiments.results.store.input_files import Snapshot
from splitbrain.experiments.results.store.inputs import Build, inputs_of, keep_inputs, note_edits, standing, this_build
from splitbrain.experiments.text.decoding import decode_json
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.search.counterexample import finding_paths
from splitbrain.experiments.tools.search.hunt.earlier_identities import earlier_identities, fields_of
from splitbrain.experiments.tools.search.hunt.keeping import file_of
from splitbrain.experiments.tools.search.hunt.kinds import CLASSES
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace
from splitbrain.experiments.tools.search.hunt.slow_code import Profile
from splitbrain.experiments.tools.search.hunt.target import HuntTarget

FOLDER = "hunts"
UNKNOWN = "unknown"  # the version of a splitbrain that is not installed


def path_of(store: Path, target: HuntTarget, first: int) -> Path:
    """The progress file for what the user wrote, its defaults and the first seed. It is the same in every version."""
    written = list(map(_written, target.swarm.spaces))
    identity = [written, target.mutant, sorted(target.properties or ()), first, _defaults_of(target)]
    return _path(store, target, msgspec.json.encode(identity))


def _written(space: SearchSpace) -> object:
    """The description is left out, since it changes no run."""
    if space.written is None:
        return fields_of(space)
    document = {key: value for key, value in space.written.document.items() if key != "description"}
    return space.written._replace(document=document)


def _path(store: Path, target: HuntTarget, identity: bytes) -> Path:
    return store / FOLDER / f"{target.name}-{blake2b(identity, digest_size=6).hexdigest()}.json"


def _defaults_of(target: HuntTarget) -> int:
    return int(target.swarm.spaces[0].base.get(defaults.KEY, defaults.CURRENT))


def find(store: Path, target: HuntTarget, first: int) -> tuple[HuntTarget, Path] | None:
    """A saved hunt's target, with the defaults that it began with, and its file; None if the store has none."""
    return next(((began, path) for began, path in _candidates(store, target, first) if os.path.exists(path)), None)


def _candidates(store: Path, target: HuntTarget, first: int) -> Iterator[tuple[HuntTarget, Path]]:
    for number in range(defaults.CURRENT, defaults.FIRST, -1):
        began = _with_defaults(target, number)
        yield began, path_of(store, began, first)
    for number, identity in earlier_identities(target, first):
        yield _with_defaults(target, number), _path(store, target, identity)


def _with_defaults(target: HuntTarget, number: int) -> HuntTarget:
    """The target as it was when these defaults were the newest. A file that names its defaults keeps them."""
    swarm = target.swarm
    if number == defaults.CURRENT or defaults.KEY in swarm.spaces[0].base:
        return target
    spaces = tuple(space._replace(base=space.base | {defaults.KEY: number}) for space in swarm.spaces)
    note = f"the hunt keeps defaults {number}, with which it began; leave --resume out for defaults {defaults.CURRENT}"
    return target._replace(swarm=swarm._replace(spaces=spaces, notes=(*swarm.notes, note)))


class Begun(NamedTuple):
    """What a hunt starts from."""

    target: HuntTarget
    progress: Progress
    notes: tuple[str, ...] = ()  # on the saved progress


def begin(store: Path, target: HuntTarget, first: int, *, resume: bool, runs: int, until_found: bool) -> Begun:
    """Begin a hunt of so many runs, or with `resume` continue it if its saved runs stand. Raises StoreError."""
    version, sources = this_build()
    inputs, new = _inputs(target, store), Progress(first=first, version=version or UNKNOWN, sources=sources)
    notes: tuple[str, ...] = ()
    if resume and (saved := find(store, target, first)) is not None:
        began, path = saved
        progress = load(path, first)
        build = Build(None if progress.version == UNKNOWN else progress.version, progress.sources)
        has_searched = not progress.lost and (progress.done >= runs or (until_found and bool(progress.found)))
        is_finished = has_searched and (progress.has_ended or not progress.found) and _has_user_code(target)
        stored = standing(store, path.name, inputs, builds=[build], is_finished=is_finished)
        notes = stored.notes("the saved hunt")
        if stored.stands:
            _inherit_findings(progress, began, store, is_upgrade=build.is_other_release)
            progress.version, progress.sources, progress.has_ended = new.version, sources, False
            keep_inputs(store, path_of(store, began, first).name, inputs)
            return Begun(began, progress, (*notes, f"reused {counted(progress.done - len(progress.lost), 'run')}"))
    if inputs is not None:
        path = path_of(store, target, first)
        if os.path.exists(path):
            save(path, new)  # first, so that a kill can't leave the old runs with the new inputs
        keep_inputs(store, path.name, inputs)
    return Begun(target, new, notes)


def _inputs(target: HuntTarget, store: Path) -> Snapshot | None:
    """A hunt's input files. Without code of the user's, they are the profiles that it names; None if it names none."""
    if _has_user_code(target):
        return inputs_of(target, target.swarm.folder, store)
    return inputs_of(target, None, store) if user_files(target).named else None


def _has_user_code(target: HuntTarget) -> bool:
    return target.swarm.kind is not CLASSES or bool(user_files(target).folders)


def _inherit_findings(progress: Progress, target: HuntTarget, store: Path, *, is_upgrade: bool) -> None:
    """Keep the findings of other versions that still have their files, and try the seeds of the rest again."""
    earlier = [one for one in progress.found if is_upgrade or one.seed in progress.inherited]
    progress.inherited = []
    for attempt in earlier:
        if file_of(target, attempt.seed, store, progress.failures.get(attempt.seed, finding_paths.UNKNOWN)):
            progress.inherited.append(attempt.seed)
        else:
            progress.try_again(attempt, "it failed in another version, and the store has no file of it")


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
