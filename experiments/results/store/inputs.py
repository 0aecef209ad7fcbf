"""The rule that says whether stored results of the same plans still stand: see `standing`.

Each command that runs the user's code keeps a snapshot of its input files in the store, under the name of its group or
search. That is taken on the machine that has the files, before the first run.
"""

import json
from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

import msgspec

from splitbrain.cluster.processes.bundle.folder import fingerprint
from splitbrain.cluster.store_folders import INPUTS
from splitbrain.cluster.user_class import is_current, loaded_sources, text_in
from splitbrain.cluster.whole_files import draft_of
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.user_classes import has_user_code
from splitbrain.experiments.results.store.errors import as_store_error
from splitbrain.experiments.results.store.input_files import (
    Snapshot,
    changed_since,
    content_hash,
    snapshot_of,
    written_since,
)
from splitbrain.experiments.results.store.naming import some
from splitbrain.experiments.results.store.origin import sources_hash, versions

FINISHED = "it has finished, and your code may read more than its files"


class Build(NamedTuple):
    """The splitbrain that made a result."""

    version: str | None
    sources: str  # "": no hash was stored

    @property
    def is_other_release(self) -> bool:
        return not self.sources or self.version != this_build().version


class Standing(NamedTuple):
    """Whether stored results may be reused."""

    stands: bool
    why: str = ""  # why they don't

    def notes(self, work: str) -> tuple[str, ...]:
        """What to tell the user about some work, such as "the hunt"."""
        return (f"{work} is not reused: {self.why}",) if self.why else ()


OF_OTHER_RELEASE = Standing(False, "another release of splitbrain began it")


def this_build() -> Build:
    return Build(versions().get("splitbrain"), sources_hash())


def standing(store: Path, name: str, now: Snapshot | None, *, builds: Iterable[Build], is_finished: bool) -> Standing:
    """Whether the stored results of a group or a search stand, given that its plans are the same.

    They do if the input files and splitbrain's sources are unchanged. The user's code may also read the environment or
    the network, so its results only serve to finish interrupted work.

    Args:
        now: today's input files; None if there are none.
        builds: those that made the results.
        is_finished: whether the user's code made them, and no work is left.
    """
    made_by = set(builds)
    if any(build.is_other_release for build in made_by):
        return OF_OTHER_RELEASE
    if now is not None:
        if outdated := outdated_since(store, name, now):
            return outdated
        if is_finished:
            return Standing(False, FINISHED)
        if made_by and kept_inputs(store, name) is None:
            return Standing(False, "the store has no record of its input files")
    if made_by - {this_build()}:
        return outdated_by(["splitbrain's code"])
    return Standing(True)


def outdated_since(store: Path, name: str, now: Snapshot) -> Standing | None:
    """Names the input files that have changed since a group or a search began; None if none is known to have."""
    before = kept_inputs(store, name)
    changed = changed_since(before, now, store) if before else []
    return outdated_by(map(now.name_of, changed)) if changed else None


def outdated_by(names: Iterable[str]) -> Standing:
    return Standing(False, f"{some(names)} changed")


def inputs_of_plans(plans: Sequence[Plan], folders: Sequence[Path], store: Path) -> Snapshot | None:
    """As `inputs_of`; None if no plan has code of the user's, since a plan holds all else that its run reads."""
    with_code = [plan for plan in plans if has_user_code(plan)]
    return inputs_of(with_code, folders, store) if with_code else None


def inputs_of(experiment: object, folders: Sequence[Path], store: Path) -> Snapshot:
    """The files in an experiment's folder and in those of its code, and what that code imports from elsewhere.

    Args:
        experiment: plans or documents.
        folders: as `Spec.folders`. That of an extended file counts only if the code is below it.
    """
    from splitbrain.cluster.user_modules import imported_beside  # lazy: only for the user's code
    from splitbrain.experiments.define.plan.code_digest import texts_with_imports  # lazy: only for the user's code
    from splitbrain.experiments.define.plan.user_files import user_files  # lazy: only for the user's code

    files = user_files(experiment, folders)
    imported = texts_with_imports(path for path in files.named if path.suffix == ".py")
    snapshot = snapshot_of((*files.folders, *folders[:1]), {*files.named, *imported}, store)
    for bundle in files.bundles:
        snapshot.hashes[str(bundle)] = fingerprint(bundle)
    # What runs may not be what is on disk: a stored run's copy, or a module that was imported before an edit.
    for path, text in (*filter(is_current, loaded_sources()), *imported_beside().values()):
        if path in snapshot.hashes and text != text_in(path):
            snapshot.hashes[path] = content_hash(text.encode())
    return snapshot


def keep_inputs(store: Path, name: str, inputs: Snapshot | None) -> None:
    """Store the input files of a group or a search, if it has any. Raises StoreError."""
    if inputs is None:
        return
    with as_store_error(f"{store} can't be written to"):
        (store / INPUTS).mkdir(parents=True, exist_ok=True)
        with draft_of(store / INPUTS / name, durable=False) as draft:
            draft.write_text(json.dumps(msgspec.structs.asdict(inputs)))  # msgspec refuses names that are not UTF-8


def kept_inputs(store: Path, name: str) -> Snapshot | None:
    """What `keep_inputs` has stored; None if that is missing or damaged."""
    with suppress(OSError, ValueError, RecursionError, msgspec.ValidationError):
        path = store / INPUTS / Path(name).name
        return msgspec.convert(json.loads(path.read_bytes()), Snapshot) if path.is_file() else None
    return None


def note_edits(store: Path, name: str) -> None:
    """Record edits that a new result may have seen, so that undoing them does not make it stand. Raises StoreError."""
    if (inputs := kept_inputs(store, name)) and not inputs.edited and (edited := written_since(inputs)):
        keep_inputs(store, name, msgspec.structs.replace(inputs, edited=edited))
