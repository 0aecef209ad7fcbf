"""Turns a failing seed into a finding: names its file, and has it saved as its kind of system requires."""

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.define.spec.document import read_tree
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.run.shared_state import private_document
from splitbrain.experiments.run.trial import CRASHED
from splitbrain.experiments.tools.search.counterexample.finding import (
    made_absolute,
)
from splitbrain.experiments.tools.search.counterexample.finding_paths import own_path, saved_path
from splitbrain.experiments.tools.search.counterexample.shrink import Progress
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import SERVERS_UP
from splitbrain.experiments.tools.search.hunt.adversaries.table import OF_ANSWERS
from splitbrain.experiments.tools.search.hunt.attempt import Attempt
from splitbrain.experiments.tools.search.hunt.findings import (
    FOLDER,
    Finding,
    Shrinking,
    keep_endless,
    keep_order,
    keep_real,
    write_order,
    write_unshrunk,
)
from splitbrain.experiments.tools.search.hunt.kinds import hunt_kind
from splitbrain.experiments.tools.search.hunt.target import HuntTarget, drawn_for, space_of
from splitbrain.experiments.tools.search.orders.counterexample import timed_path


def keep(
    target: HuntTarget,
    attempt: Attempt,
    *,
    runs: int,
    store: Path,
    shrink_runs: int,
    told: Callable[[Progress], None] | None = None,
    rerun: Callable[[dict[str, Any]], Iterable[Attempt]] = lambda _: (),
    path: Path | None = None,
) -> Finding:
    """Save a failing run's document three times: as drawn, with its faults as explicit steps, and shrunk.

    Each version replaces the one before, so a failure or an interrupt on the way leaves a file that replays the run.
    A timed run is shrunk as an order if it can be.

    Args:
        runs: the number of runs that the hunt had made.
        shrink_runs: the budget of runs for shrinking; 0 skips it.
        rerun: runs a document of real servers a few times. Such a document is never shrunk.
        path: the file that the finding already has, if any.

    Raises: StoreError if the store can't be written to.
    """
    space = space_of(target, attempt)
    kind = hunt_kind(space.system_kind)
    path = path or Path(keep_as_drawn(target, attempt, runs=runs, store=store).file)
    document = _document_of(target, attempt)
    with _writing(path):
        finding, origin = _begin(target, attempt, runs, path, document)
        if attempt.ends_hunt:
            return keep_endless(finding, document, origin, min(shrink_runs, kind.livelock_runs))
        if attempt.order is not None:
            return keep_order(finding, document, origin, shrink_runs=shrink_runs, on_progress=told)
        return kind.shrink(finding, document, origin, Shrinking(space, shrink_runs, told, rerun))


def keep_as_drawn(target: HuntTarget, attempt: Attempt, *, runs: int, store: Path) -> Finding:
    """As `keep`, but without any further run. Raises StoreError."""
    document, wanted = _document_of(target, attempt), _first_path(target, attempt.seed, store)
    with _writing(wanted), own_path(wanted, document, violation_of(attempt)) as path:
        finding, origin = _begin(target, attempt, runs, path, document)
        if attempt.run:
            return keep_real(finding, document, origin, Shrinking(space_of(target, attempt), 0))
        return (
            write_unshrunk(finding, document, origin, may_run=False)
            if attempt.order is None
            else write_order(finding, document, origin)
        )


def files_of(finding: Finding) -> dict[Path, bytes | None]:
    """What the files of a finding hold; None for one that is missing. Raises StoreError."""
    path = Path(finding.file)
    try:
        return {one: one.read_bytes() if one.exists() else None for one in (path, timed_path(path))}
    except OSError as error:
        raise StoreError(f"{error.filename} can't be read: {error.strerror or error}") from error


def restore(files: dict[Path, bytes | None]) -> None:
    """Put back what `files_of` has returned. Raises StoreError."""
    for path, data in files.items():
        with _writing(path):
            if data is None:
                path.unlink(missing_ok=True)
            else:
                write_atomically(path, data)


def kept_earlier(target: HuntTarget, attempt: Attempt, *, runs: int, path: Path, note: str) -> Finding:
    """A finding whose file stays as it is, since it may be shrunk.

    Raises: InvalidFile if the file can't be read.
    """
    document = read_tree(path).plain()
    faults, steps = (len(document.get(key) or ()) for key in ("chaos", "order"))
    finding = replace(_finding_of(target, attempt, runs, path), note=note)
    return replace(finding, faults_before=faults, faults_after=faults, steps_before=steps, steps_after=steps)


@contextmanager
def _writing(path: Path) -> Iterator[None]:
    """Turn an OSError into a StoreError."""
    try:
        yield
    except OSError as error:
        raise StoreError(f"{path} can't be written: {error.strerror or error}") from error


def _begin(
    target: HuntTarget, attempt: Attempt, runs: int, path: Path, document: dict[str, Any]
) -> tuple[Finding, str]:
    """Remove the timed run of what this path had before; return the finding, and a sentence on how it was found."""
    timed_path(path).unlink(missing_ok=True)
    finding = _finding_of(target, attempt, runs, path)
    hunted = f"{target.swarm.name} (variant {finding.variant})" if finding.variant else target.swarm.name
    origin = f"Found in run {runs:,} of a hunt with {hunted}, with seed {attempt.seed}."
    if attempt.own is not None:
        how = "with other times" if attempt.own.is_varied else f"as written, and its seed {document['seed']}"
        origin += f" That run had the file's own schedule {how}."
    elif attempt.schedule is not None and attempt.schedule.seed != attempt.seed:
        origin += f" It continues an earlier run, and so has seed {attempt.schedule.seed}."
    return finding, origin


def violation_of(attempt: Attempt) -> str:
    """The violation that the finding of an attempt is about.

    Of several violations it takes a livelock or a server's failure, which cause the others. A wrong result comes last,
    because it needs clients.
    """
    if attempt.ends_hunt and CRASHED not in attempt.right_violated:
        return CRASHED
    broken = [name for name in attempt.violated if name not in attempt.right_violated]
    return min(broken, key=lambda name: (name != SERVERS_UP, name in OF_ANSWERS))


def _finding_of(target: HuntTarget, attempt: Attempt, runs: int, path: Path) -> Finding:
    """The finding of an attempt, before its file is written."""
    violation = violation_of(attempt)
    return Finding(
        file=str(path),
        seed=attempt.seed,
        violation=violation,
        reason=attempt.violated[violation],
        runs=runs,
        faults_before=0,
        faults_after=0,
        is_repeatable=not attempt.run,
        variant=space_of(target, attempt).variant,
        run=attempt.run,
        cause=attempt.cause,
    )


def _document_of(target: HuntTarget, attempt: Attempt) -> dict[str, Any]:
    """The failing document. Files from the command line get absolute paths too, so that it runs in any folder."""
    document = (
        attempt.own.document
        if attempt.own
        else attempt.order or attempt.moved or drawn_for(target, attempt.seed, attempt.schedule)
    )
    named = {**document, "name": name_of(target, attempt.seed)}
    if attempt.private_state:
        named = private_document(named, attempt.private_state, attempt.only_checks)
    return made_absolute(named, Path())


def file_of(target: HuntTarget, seed: int, store: Path, failure: str) -> Path | None:
    """Where a seed's failure with this digest was saved; None if the file is gone."""
    return saved_path(_first_path(target, seed, store), failure)


def _first_path(target: HuntTarget, seed: int, store: Path) -> Path:
    return store / FOLDER / f"{name_of(target, seed)}.yaml"


def name_of(target: HuntTarget, seed: int) -> str:
    """The name of a failing run's experiment, and of its file unless another finding has that."""
    return f"{target.name}-{seed}"[:80]
