"""Reads the files that describe a run, `plan.json` and `summary.json`, and refuses them if they are damaged.

A run may have no checksums. But its summary repeats parts of the plan, and `verdicts.json` repeats a
part of the summary, so these are compared.
"""

import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple, TypeVar

import msgspec

from splitbrain.experiments.define.revision import FIRST_REVISION, too_new
from splitbrain.experiments.results.store import checksums
from splitbrain.experiments.results.store.checksums import CHECKSUMS, MISSING
from splitbrain.experiments.results.store.errors import DamagedRun, StoreError
from splitbrain.experiments.text.decoding import decode_json

FORMAT = 1
METRICS_VERSION = 3  # of the metrics' definitions; when you raise it, list the changed ones in `other_releases.py`
PLAN, SUMMARY, VERDICTS = "plan.json", "summary.json", "verdicts.json"
T = TypeVar("T")


class Description(NamedTuple):
    """The bytes of a run's plan and summary."""

    plan: bytes
    summary: bytes | None  # None: the run is in progress, or was cut off
    has_checksums: bool


class _Origin(msgspec.Struct):
    run: str
    checksums: bool = False


class _Repeated(msgspec.Struct, kw_only=True):
    """The fields that both a plan and a summary hold."""

    experiment: str
    seed: int
    variant: str | None = None
    fabric: str = "sim"
    params: dict[str, Any] = {}


class _Plan(_Repeated, kw_only=True):
    origin: _Origin


class _Summary(_Repeated, kw_only=True):
    run: str
    verdicts: dict[str, Any] = {}


class _Format(msgspec.Struct):
    format: int = FORMAT
    defaults: int = FIRST_REVISION


class _Verdict(msgspec.Struct):
    valid: bool | str
    reason: str = ""


class _Expected(msgspec.Struct):
    text: str
    holds: bool | str
    value: Any = None


class _Impact(msgspec.Struct):
    lag_factors: dict[str, float] = {}


class ShortSummary(msgspec.Struct):
    """The fields of `summary.json` that the index and the tables of `sql` need."""

    ok: bool = False
    interrupted: bool = False
    failed: str | None = None
    stopped: dict[str, Any] | None = None
    too_small: bool = False
    digest: str | None = None
    messages: int = 0
    wall_s: float = 0.0
    virtual_s: float | None = None
    metrics: dict[str, float] = {}
    verdicts: dict[str, _Verdict] = {}
    expect: tuple[_Expected, ...] = ()
    impact: _Impact | None = None
    metrics_version: int = 1

    @property
    def has_old_metrics(self) -> bool:
        return bool(self.metrics) and self.metrics_version < METRICS_VERSION

    @property
    def has_lag(self) -> bool:
        return self.too_small or (self.impact is not None and bool(self.impact.lag_factors))


def is_run_folder(folder: Path | str) -> bool:
    """Whether a folder holds a run, even one that has lost its plan."""
    return os.path.isfile(f"{folder}/{PLAN}") or (
        os.path.isfile(f"{folder}/{SUMMARY}") and os.path.isfile(f"{folder}/{VERDICTS}")
    )


def read_description(folder: Path | str) -> Description:
    """A run's plan and summary. Raises DamagedRun, or StoreError if it is not a run's folder or can't be read."""
    listed = checksums.load(folder)  # Read first: every file that it lists was written before it.
    plan, summary = checksums.read(folder, PLAN, listed), checksums.read(folder, SUMMARY, listed)
    if plan is None:
        if summary is None:
            raise StoreError(f"{folder} is not a run folder: it has no {PLAN}")
        raise DamagedRun(Path(folder, PLAN), MISSING)
    _check_format(folder, PLAN, plan)
    if summary is not None:
        _check_format(folder, SUMMARY, summary)
    verdicts = None if summary is None else checksums.read(folder, VERDICTS, listed)
    # A run that was killed right after writing its summary has only its initial checksums.
    has_checksums = listed is not None and (summary is None or SUMMARY in listed.files)
    if not has_checksums:
        planned = decoded(folder, PLAN, plan, _Plan)
        if listed is None and planned.origin.checksums:
            raise DamagedRun(Path(folder, CHECKSUMS), MISSING)
        if summary is not None:
            _compare(folder, planned, summary, verdicts)
    return Description(plan, summary, has_checksums)


def _check_format(folder: Path | str, name: str, data: bytes) -> None:
    try:
        stored, defaults = msgspec.structs.astuple(decode_json(data, _Format))
    except msgspec.DecodeError as error:
        raise DamagedRun(Path(folder, name), f"this splitbrain can't read it ({error})") from error
    if stored > FORMAT:
        raise StoreError(
            f"{folder} is not a run folder that this splitbrain can read: format {stored} is newer than this "
            f"splitbrain's ({FORMAT}), or {name} is damaged; upgrade splitbrain, or copy the run again"
        )
    if message := too_new(defaults):
        raise StoreError(f"{folder} can't be read: {message}")


def decoded(folder: Path | str, name: str, data: bytes, kind: type[T]) -> T:
    """Decode one of a run's JSON files as `kind`. Raises DamagedRun."""
    try:
        return msgspec.json.decode(data, type=kind)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise DamagedRun(Path(folder, name), f"this splitbrain can't read it ({error})") from error


def _compare(folder: Path | str, planned: _Plan, summary: bytes, verdicts: bytes | None) -> None:
    """Compare the files of a run without checksums with each other."""
    ended = decoded(folder, SUMMARY, summary, _Summary)
    pairs = {name: (getattr(planned, name), getattr(ended, name)) for name in _Repeated.__struct_fields__}
    for name, (in_plan, in_summary) in (pairs | {"run": (planned.origin.run, ended.run)}).items():
        if in_plan != in_summary:
            raise DamagedRun(Path(folder), f"{PLAN} has {name} {in_plan!r}, and {SUMMARY} has {in_summary!r}")
    if verdicts is not None and decoded(folder, VERDICTS, verdicts, dict) != ended.verdicts:
        raise DamagedRun(Path(folder), f"{SUMMARY} and {VERDICTS} have different check results")


def check_keys(file: Path, data: bytes, value: object) -> None:
    """Refuse a file without a checksum in which a key is corrupted, since decoding replaces its value by the default.

    Args:
        value: the decoded file, converted back to JSON types.

    Raises: DamagedRun.
    """
    for corrupted, expected in _changed_keys(decoded(file.parent, file.name, data, object), value):
        raise DamagedRun(file, f"it has the key {corrupted!r} in place of {expected!r}")


def _changed_keys(stored: object, value: object) -> Iterator[tuple[str, str]]:
    """Yield (ignored key, missing key) for each such pair that differs in one character, at any depth."""
    if isinstance(stored, dict) and isinstance(value, dict):
        for ignored in sorted(stored.keys() - value.keys()):
            for missing in map(str, value):
                if missing not in stored and _differ_in_one_character(ignored, missing):
                    yield ignored, missing
        for key in filter(stored.__contains__, value):
            yield from _changed_keys(stored[key], value[key])
    elif isinstance(stored, list) and isinstance(value, list | tuple):
        for stored_item, decoded_item in zip(stored, value, strict=False):
            yield from _changed_keys(stored_item, decoded_item)


def _differ_in_one_character(first: str, second: str) -> bool:
    return len(first) == len(second) and sum(map(str.__ne__, first, second)) == 1
