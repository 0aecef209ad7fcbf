"""Computes what follows from stored runs once, and keeps it in the cache of their store.

The law: a command's output is the same in a used store as with an empty cache. Three rules uphold it.

1. A key covers all that its result depends on: the runs' files, which include their tags and the copies of the
   user's code, the caller's other inputs, and our code.
2. A key has no path and no id, so that a copy of a run finds the results of the original. A result that
   names one is not kept.
3. A caller gets the result as it decodes from its file, also when it has just been computed, or can't be written.
"""

import hashlib
import os
import re
import stat
import zlib
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple, TypeVar

import msgspec
from msgspec.structs import replace

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.stored import StoredPlan
from splitbrain.experiments.define.plan.user_classes import user_class_paths
from splitbrain.experiments.results.store import checksums
from splitbrain.experiments.results.store.cache_files import Cached, code_hash, content_name, read_cached, write_cached
from splitbrain.experiments.results.store.checksums import CHECKSUMS
from splitbrain.experiments.results.store.description import PLAN, SUMMARY, decoded
from splitbrain.experiments.results.store.errors import StoreError
from splitbrain.experiments.results.store.folder import CHANGING, EXPERIMENT, JOURNALS, StoredRun
from splitbrain.experiments.results.store.marks import read_marks
from splitbrain.experiments.results.store.program_hashes import kept_hashes
from splitbrain.experiments.results.store.summary import Summary

T = TypeVar("T")
ID = re.compile(rb"[0-9a-f]{8,}")
MOST_HASHED_BYTES = 16_000_000
NOT_ENCODABLE = (TypeError, ValueError, OverflowError, RecursionError, msgspec.MsgspecError)


class Key(NamedTuple):
    """Where a result is kept."""

    digest: str
    runs: frozenset[str]  # see `Cached`
    ids: frozenset[str]  # of the runs and their groups
    inputs: bytes


def _is_known(result: object) -> bool:
    return result is not None


def remembered(
    folders: Sequence[Path],
    inputs: object,
    kind: Any,
    compute: Callable[[], T],
    *,
    is_lasting: Callable[[T], bool] = _is_known,
) -> T:
    """The result of `compute`, from the cache of the first run's store if that has it. Raises what `compute` does.

    Args:
        folders: of the runs that it reads. Without any, the cache is not used.
        inputs: the name of the result, and all else that it depends on, as values that msgspec encodes.
        kind: the type of the result.
        is_lasting: whether a result may be kept. One that reports a failure to read may not.
    """
    key = key_of(folders, inputs)
    if key and (cached := read_cached(folders[0].parent, key.digest)):
        with suppress(zlib.error, ValueError, RecursionError, msgspec.DecodeError):
            kept: T = msgspec.msgpack.decode(zlib.decompress(cached.result), type=kind)
            return kept
    result = compute()
    try:
        encoded = msgspec.msgpack.encode(result, enc_hook=_plain_number)
        result = msgspec.msgpack.decode(encoded, type=kind)
    except NOT_ENCODABLE:  # such as a count beyond 64 bits
        return result
    # The key is computed again, since a run may have changed meanwhile, or have been removed.
    if key and is_lasting(result) and key == key_of(folders, inputs) and not _names_other_ids(encoded, key):
        write_cached(folders[0].parent, key.digest, Cached(code_hash(), key.runs, zlib.compress(encoded, 1)))
    return result


def remembered_of_runs(
    runs: Sequence[StoredRun],
    inputs: object,
    kind: Any,
    compute: Callable[[], T],
    *,
    is_lasting: Callable[[T], bool] = _is_known,
) -> T:
    """Like `remembered`, if the result also depends on the runs as given, which may differ from their files."""
    # In place of the ids, the key has which of them are equal.
    ids = [name for run in runs for name in (run.origin.run, run.origin.group, str(run.path))]
    numbers = {name: number for number, name in enumerate(dict.fromkeys(ids))}
    given = [numbers[name] for name in ids], [_without_ids(run) for run in runs]
    may_be_cached = not any(map(_has_loaded_classes, runs))
    folders = [run.path for run in runs] if may_be_cached else []
    return remembered(folders, (inputs, given), kind, compute, is_lasting=is_lasting)


def remembered_of_summaries(
    runs: Sequence[tuple[Plan, Summary]],
    inputs: object,
    kind: Any,
    compute: Callable[[], T],
    *,
    is_lasting: Callable[[T], bool] = _is_known,
) -> T:
    """Like `remembered_of_runs`, for runs that are given as their plans and summaries."""
    given = [(plan, replace(summary, run="", dir="")) for plan, summary in runs]
    folders = [Path(summary.dir) for _, summary in runs]
    return remembered(folders, (inputs, given), kind, compute, is_lasting=is_lasting)


def _without_ids(run: StoredRun) -> object:
    origin = replace(run.origin, run="", group="", group_size=0, created_ns=0)
    summary = replace(run.summary, run="", dir="") if run.summary else None
    return run.plan, run.plan.classes if isinstance(run.plan, StoredPlan) else None, origin, run.state, summary


def _has_loaded_classes(run: StoredRun) -> bool:
    """Whether its settings come from the user's files as they are now, which no key covers."""
    return not isinstance(run.plan, StoredPlan) and bool(user_class_paths(run.plan))


def key_of(folders: Sequence[Path], inputs: object) -> Key | None:
    """None if a run has not ended or can't be read, or if the inputs can't be encoded."""
    if not folders:
        return None
    try:
        plans = [_plan_of(folder / PLAN) for folder in folders]
        summaries = [_summary_of(folder / SUMMARY) for folder in folders]
        contents = [(plan.hash, summary.hash) for plan, summary in zip(plans, summaries, strict=True)]
        encoded_inputs = msgspec.msgpack.encode(inputs)
        encoded_runs = msgspec.msgpack.encode((code_hash(), contents, list(map(_other_files, folders))))
    except (OSError, StoreError, *NOT_ENCODABLE):
        return None
    runs = frozenset(name for summary in summaries for name in summary.names)
    ids = frozenset(name for plan in plans for name in plan.names)
    return Key(hashlib.sha256(encoded_runs + encoded_inputs).hexdigest(), runs, ids, encoded_inputs)


def _names_other_ids(result: bytes, key: Key) -> bool:
    """Whether a result has an id of its runs that the inputs don't have. The path of a run ends in its id."""
    in_result = b" ".join(set(ID.findall(result)))
    ids = (digits for name in key.ids for digits in ID.findall(name.encode()))
    return any(digits in in_result and digits not in key.inputs for digits in ids)


def _plain_number(value: Any) -> object:
    """Encodes the scalars of NumPy."""
    if not hasattr(value, "item"):
        raise TypeError(f"{type(value)} can't be cached")
    return value.item()


def _other_files(folder: Path) -> dict[str, object]:
    """By name, a hash of each file that readers may use beside the plan and the summary. Raises OSError, StoreError."""
    content: dict[str, object] = {}
    for name in sorted(os.listdir(folder)):
        if name == JOURNALS:
            raise StoreError(f"{folder} still has its journals")
        if name == CHECKSUMS:
            content[name] = _listed_hashes(folder / name)
        elif name not in (PLAN, SUMMARY, *CHANGING, EXPERIMENT) and not name.startswith("."):
            content[name] = _version_of(folder / name)
    return content | {"programs": kept_hashes(folder), "marks": read_marks(folder)}


def _version_of(path: Path) -> object:
    """A hash of a file. A large one is known by its last change, since reading it may cost more than the result."""
    status = path.stat()
    if not stat.S_ISREG(status.st_mode):
        return None
    if status.st_size > MOST_HASHED_BYTES:
        return status.st_ino, status.st_size, status.st_mtime_ns, status.st_ctime_ns
    return checksums.of_stored_file(path)


class _Description(NamedTuple):
    """A plan or a summary."""

    hash: str  # without what a copy has anew; `remembered_of_runs` adds the commit and the machine
    names: tuple[str, ...]  # of a plan: the ids of its run and its group; of a summary: its `content_name`


class _Ids(msgspec.Struct):
    run: str
    group: str


@checksums.once_for_each_version
def _summary_of(path: Path) -> _Description:
    """It is decoded, because a copy has 1.0 where the original has 1."""
    summary = decoded(path.parent, SUMMARY, path.read_bytes(), Summary)
    content = msgspec.msgpack.encode(replace(summary, run="", dir=""))
    return _Description(checksums.sha256(content), (content_name(summary.run, summary.digest),))


@checksums.once_for_each_version
def _plan_of(path: Path) -> _Description:
    fields = decoded(path.parent, PLAN, path.read_bytes(), dict[str, msgspec.Raw])
    data = bytes(fields.get("origin", b"{}"))
    ids, origin = decoded(path.parent, PLAN, data, _Ids), decoded(path.parent, PLAN, data, dict[str, msgspec.Raw])
    of_origin = _hash_without(origin, ("run", "group", "group_size", "created_ns", "commit", "machine"))
    return _Description(_hash_without(fields, ("origin",)) + of_origin, (ids.run, ids.group))


def _hash_without(fields: dict[str, msgspec.Raw], ignored: Sequence[str]) -> str:
    return checksums.sha256(msgspec.json.encode({name: raw for name, raw in fields.items() if name not in ignored}))


@checksums.once_for_each_version
def _listed_hashes(path: Path) -> dict[str, str]:
    """They decide whether a reader accepts the other files."""
    listed = checksums.load(path.parent)
    files = listed.files if listed else {}
    return {name: files[name] for name in sorted(files) if name not in (PLAN, SUMMARY, EXPERIMENT)}
