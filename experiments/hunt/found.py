"""Stores a failing run as a counterexample file, shrunk if the budget allows."""

from collections.abc import Callable
from pathlib import Path

import msgspec

from splitbrain.experiments.hunt import counterexample
from splitbrain.experiments.hunt.adversaries import OF_ANSWERS
from splitbrain.experiments.hunt.resolve import resolve_document
from splitbrain.experiments.hunt.search import Attempt, HuntTarget, drawn_for
from splitbrain.experiments.hunt.shrink import NotCondemned, Progress
from splitbrain.experiments.hunt.shrink.condemned import OutOfBudget
from splitbrain.experiments.store import StoreError
from splitbrain.experiments.store.folder import write_atomically

FOLDER = "found"


class Found(msgspec.Struct, frozen=True, kw_only=True):
    """A failing run, kept as a file."""

    file: str
    seed: int
    violation: str
    reason: str
    runs: int  # runs of the hunt up to and including this one
    faults_before: int
    faults_after: int
    shrink_runs: int = 0
    note: str = ""  # why its steps were not made explicit, or why it was not shrunk


def keep(
    target: HuntTarget,
    attempt: Attempt,
    *,
    runs: int,
    store: Path,
    shrink_runs: int,
    told: Callable[[Progress], None] | None = None,
) -> Found:
    """Write the document of a found run, its faults as explicit steps, shrunk.

    Args:
        runs: the number of runs that the hunt had made.
        shrink_runs: the budget of runs for shrinking; 0 skips it.

    Raises: StoreError if the store can't be written to.
    """
    broken = [name for name in attempt.violated if name not in attempt.right_violated]
    violation = min(broken, key=lambda name: name in OF_ANSWERS)  # a wrong answer needs clients, too
    drawn = drawn_for(target, attempt.seed)
    resolved = resolve_document(drawn, violation=violation)
    document = {**resolved.document, "name": name_of(target, attempt.seed)}
    path = store / FOLDER / f"{document['name']}.yaml"
    origin = f"Found in run {runs:,} of a hunt with {target.swarm.name}, with seed {attempt.seed}."
    note, before = resolved.note, len(document["chaos"])
    found = Found(
        file=str(path),
        seed=attempt.seed,
        violation=violation,
        reason=attempt.violated[violation],
        runs=runs,
        faults_before=before,
        faults_after=before,
        note=note,
    )
    try:
        if shrink_runs:
            try:
                shrunk = counterexample.keep(
                    document, path, violation=violation, found=origin, budget_runs=shrink_runs, on_progress=told
                )
                return msgspec.structs.replace(
                    found, reason=shrunk.reason, faults_after=shrunk.faults_after, shrink_runs=shrunk.runs
                )
            except OutOfBudget:
                found = msgspec.structs.replace(found, note=f"{note} Not shrunk: --shrink allows too few runs.".strip())
            except NotCondemned as reason:
                found = msgspec.structs.replace(found, note=f"{note} {reason}".strip())
        path.parent.mkdir(parents=True, exist_ok=True)
        head = f"# {origin}\n# {violation} is violated: {found.reason}\n"
        write_atomically(path, (head + counterexample.yaml_of(document)).encode())
    except OSError as error:
        raise StoreError(f"{path} can't be written: {error.strerror or error}") from error
    return found


def name_of(target: HuntTarget, seed: int) -> str:
    """The name of a found run's experiment and of its file."""
    return f"{target.name}-{seed}"[:80]
