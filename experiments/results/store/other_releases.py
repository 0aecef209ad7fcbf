"""Runs that another release has recorded, whose definitions of metrics may differ."""

from msgspec.structs import replace

from splitbrain.experiments.measure.metrics import measure, storable
from splitbrain.experiments.results.store import StoredRun, load_recording
from splitbrain.experiments.results.store.origin import ENGINE, versions


def this_release() -> tuple[str | None, int]:
    """The version and the engine that record runs now."""
    return versions().get("splitbrain"), ENGINE


def release_of(run: StoredRun) -> tuple[str | None, int]:
    """The version and the engine that recorded a run."""
    return run.origin.versions.get("splitbrain"), run.origin.engine


def measured_anew(run: StoredRun) -> StoredRun:
    """A complete run with its metrics by today's definitions. Raises StoreError if it can't be read."""
    assert run.stored_summary is not None, "a complete run has one"
    metrics = storable(measure(load_recording(run.path)))
    return replace(run, summary=replace(run.stored_summary, metrics=metrics))
