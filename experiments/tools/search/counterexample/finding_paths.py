"""Chooses the path of a finding in a store, so that it replaces no other finding.

A file belongs to the failure that was first saved in it, for as long as it exists. Another failure of the same name
gets `NAME-2.yaml`, and so on. Shrinking rewrites a file, so the store keeps the digest of its failure separately.
"""

import fcntl
import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from itertools import count, takewhile
from pathlib import Path
from typing import Any

from splitbrain.cluster.processes.sent_paths import is_code
from splitbrain.cluster.store_folders import FAILURES
from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.define.plan.code_digest import texts_with_imports
from splitbrain.experiments.define.plan.user_files import user_files
from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.results.store.input_files import content_hash, snapshot_of
from splitbrain.experiments.tools.search.counterexample.finding import (
    made_absolute,
    made_relative,
    paths_in,
    project_around,
    written_by,
    yaml_of,
)

UNKNOWN = ""  # the failure of a file without a record, such as one that the user has put there


@contextmanager
def own_path(wanted: Path, document: Mapping[str, Any], violation: str) -> Iterator[Path]:
    """The path for a failing document: the one that it already has, or else the first free one. Raises OSError.

    Write the file inside the block, while other processes wait to choose theirs.

    Args:
        wanted: a path in a folder of a store.
    """
    failure = _digest_of(made_absolute(document, Path()), violation, wanted.parent)
    with _locked(_record_of(wanted).parent):
        yield saved_path(wanted, failure) or _take_free_path(wanted, failure)


def _take_free_path(wanted: Path, failure: str) -> Path:
    for path in _numbered(wanted):
        if not os.path.isfile(path):
            break
        if not _record_of(path).exists():  # so that `saved_path` looks past it even after it is deleted
            write_atomically(_record_of(path), UNKNOWN.encode())
    write_atomically(_record_of(path), failure.encode())
    return path


def saved_path(wanted: Path, failure: str) -> Path | None:
    """The file of a failure that `failure_in` has returned; None if it is gone."""
    used = takewhile(lambda path: os.path.isfile(path) or os.path.isfile(_record_of(path)), _numbered(wanted))
    return next((path for path in used if os.path.isfile(path) and failure_in(path) == failure), None)


def failure_in(path: Path) -> str:
    """The digest of the failure that a file belongs to, or UNKNOWN."""
    try:
        return _record_of(path).read_text("ascii")
    except OSError, UnicodeError:
        return UNKNOWN


def _numbered(wanted: Path) -> Iterator[Path]:
    yield wanted
    yield from (wanted.with_stem(f"{wanted.stem}-{number}") for number in count(2))


def _record_of(path: Path) -> Path:
    return path.parent.parent / FAILURES / path.name


def _digest_of(document: Mapping[str, Any], violation: str, folder: Path) -> str:
    """A digest of a failure and of the files that it runs. It stays the same if the project moves with its store.

    It differs between releases and revisions, so that a hunt never replaces the finding of another one.
    """
    named = {path for path in paths_in(document) if os.path.isfile(path)}
    named |= texts_with_imports(path for path in named if path.suffix == ".py").keys()
    hashes = snapshot_of(user_files(document).programs, named, folder.parent).hashes
    code = sorted(digest for path, digest in hashes.items() if Path(path) in named or is_code(Path(path)))
    written = made_relative(document, folder, project_around(folder))
    written.pop("description", None)
    return content_hash("\n".join((written_by(), str(REVISION), violation, *code, yaml_of(written))).encode())


@contextmanager
def _locked(folder: Path) -> Iterator[None]:
    folder.mkdir(parents=True, exist_ok=True)
    descriptor = os.open(folder / "lock", os.O_RDWR | os.O_CREAT, 0o666)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        fcntl.flock(descriptor, fcntl.LOCK_UN)  # a process that was forked meanwhile has the descriptor too
        os.close(descriptor)
