"""Shrinks a failing schedule and saves it as a finding, with the faults that it needs and a similar run that passes."""

import textwrap
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from splitbrain.experiments.define.spec.finding_header import WIDTH, Header
from splitbrain.experiments.run.trial import try_document
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.search.counterexample.document_services import has_virtual_servers
from splitbrain.experiments.tools.search.counterexample.explanation import TO_REPLAY, command_row, explained
from splitbrain.experiments.tools.search.counterexample.finding import write_finding
from splitbrain.experiments.tools.search.counterexample.nearest import Nearest, nearest, needed
from splitbrain.experiments.tools.search.counterexample.shrink import Progress, Shrunk, shrink
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document
from splitbrain.experiments.tools.search.counterexample.shrink.programs import has_program
from splitbrain.experiments.tools.search.counterexample.shrink.servers import CachedTrials
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import TryDocument

MOST_SERVER_FAULTS = 4  # finding out whether one is needed may cost a run


def keep(
    document: Mapping[str, Any],
    path: Path,
    *,
    violation: str,
    found: str = "",
    budget_runs: int = 2_000,
    on_progress: Callable[[Progress], None] | None = None,
) -> Shrunk:
    """Shrink a failing document and write the result with an explanation. An interrupt ends only the shrinking.

    Args:
        found: a sentence for the header that says how the failure was found.

    Raises: OSError if the file can't be written; and as `shrink`.
    """
    attempt: TryDocument = CachedTrials() if has_virtual_servers(document) else try_document
    shrunk = shrink(
        document,
        violation=violation,
        budget_runs=budget_runs,
        try_document=attempt,
        on_progress=on_progress,
    )
    try:
        header = header_for(shrunk, path, found, attempt)
    except KeyboardInterrupt:
        shrunk = replace(shrunk, is_interrupted=True)
        header = header_for(shrunk, path, found, attempt)
    write_finding(path, header, shrunk.document)
    return shrunk


def header_for(shrunk: Shrunk, path: Path, found: str, attempt: TryDocument = try_document) -> Header:
    """The header of the finding that will be saved at `path`, with the explanation of its failure."""
    return explained(
        shrunk.document,
        shrunk.violation,
        shrunk.reason,
        notes=_notes(shrunk, path, found, attempt),
        violations=shrunk.violations,
        digest=shrunk.digest,
        like=shrunk.like,
    )


def _notes(shrunk: Shrunk, path: Path, found: str, attempt: TryDocument) -> Iterator[str]:
    """The faults that the failure needs, how to replay it, and how it was found."""
    document, replay = shrunk.document, command_row("replay", path)
    if shrunk.is_interrupted:  # the other notes take runs
        yield from (TO_REPLAY, replay, "", *textwrap.wrap(f"{found} {_shrink_summary(shrunk)}".strip(), WIDTH))
        return
    has_processes = has_program(document) or has_virtual_servers(document)
    near = None if has_processes else nearest(document, shrunk.violations)
    yield from _conditions(shrunk, attempt)
    if not has_processes:
        yield from _similar_run(near)
    yield from ("", TO_REPLAY, replay)
    if near is not None and near.document["seed"] == document["seed"]:
        yield f"{replay} --around '#{near.shared}'      (the steps where the two runs diverge)"
    if not has_processes:
        yield f"{replay} --fabric ray --steer      (the same interleaving, on real sockets)"
    yield ""
    yield from textwrap.wrap(found, WIDTH)
    yield from textwrap.wrap(_shrink_summary(shrunk), WIDTH)


def _conditions(shrunk: Shrunk, attempt: TryDocument) -> Iterator[str]:
    """Lines on the faults that the failure needs, and on the runs that confirm it."""
    if shrunk.faults_after <= MOST_SERVER_FAULTS or not has_virtual_servers(shrunk.document):
        faults = _faults_needed(shrunk.document, attempt)
        yield from textwrap.wrap(f"Faults needed: {faults}", WIDTH, subsequent_indent="  ")
    if shrunk.longer_wait:
        yield f"It also fails if the final reads wait for {shrunk.longer_wait}."
    if shrunk.held_against_right_code:
        yield "The correct code passes with the same file and seed."


def _similar_run(near: Nearest | None) -> Iterator[str]:
    if near is None:
        yield "Every similar run that was tried fails too."
        return
    yield from textwrap.wrap(f"A similar run passes: the one {near.change}.", WIDTH, subsequent_indent="  ")
    for title, difference in (("only in the failing run:", near.here), ("only in the passing run:", near.there)):
        if difference:
            yield from textwrap.wrap(f"{title} {difference}", WIDTH, initial_indent="  ", subsequent_indent=" " * 27)


def _faults_needed(document: Document, attempt: TryDocument) -> str:
    """The faults that the failure needs, as the rest of a sentence."""
    count, names = len(document.get("chaos") or []), needed(document, try_document=attempt)
    if not count:
        return "none. The code fails without any fault."
    if not names:
        return "no single one. The run still fails if any one fault is removed."
    if count == 1:
        return f"{names[0]}. The run passes without it."
    if len(names) == count:
        return f"{'both' if count == 2 else f'all {count}'}. The run passes if any one of them is removed."
    return f"{len(names)} of {count}. The run passes if any one of these is removed: {', '.join(names)}."


def _shrink_summary(shrunk: Shrunk) -> str:
    end = "no change that was tried shrinks it further" if shrunk.fixed else "more runs may shrink it further"
    end = "then it was interrupted" if shrunk.is_interrupted else end
    before, runs = counted(shrunk.faults_before, "fault"), counted(shrunk.runs, "run")
    return f"Shrunk from {before} to {shrunk.faults_after} in {runs}; {end}."
