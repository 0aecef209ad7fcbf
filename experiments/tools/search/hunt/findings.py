"""Stores a failing run as a counterexample file, shrunk if the budget allows."""

from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

import msgspec
from msgspec.structs import replace

from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.run.trial import plan_of_drawn, try_document, why_not_repeated
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.printable import one_line
from splitbrain.experiments.tools.search.counterexample import file as counterexample
from splitbrain.experiments.tools.search.counterexample.explanation import command_row, explained
from splitbrain.experiments.tools.search.counterexample.finding import (
    write_finding,
)
from splitbrain.experiments.tools.search.counterexample.livelock import keep_livelock
from splitbrain.experiments.tools.search.counterexample.resolve import resolve_document
from splitbrain.experiments.tools.search.counterexample.shrink import DoesNotFail, Progress
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import OutOfBudget, without_mutant
from splitbrain.experiments.tools.search.hunt.as_order import StaysTimed, as_order
from splitbrain.experiments.tools.search.hunt.attempt import Attempt
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace
from splitbrain.experiments.tools.search.orders.counterexample import document_of, save_order, timed_path
from splitbrain.experiments.tools.search.orders.run import Subject
from splitbrain.experiments.tools.search.orders.shrink import ShrunkOrder, shrink_order

FOLDER = "found"
STEPS = "steps"  # what the shrinker of an order reports that it is doing
NOT_REPEATABLE = "Servers in real time are not repeatable, so another run of this file may pass."


class Finding(msgspec.Struct, frozen=True, kw_only=True):
    """A failing run, saved as a file."""

    file: str
    seed: int
    violation: str
    reason: str
    runs: int  # runs of the hunt up to and including this one
    faults_before: int
    faults_after: int
    shrink_runs: int = 0
    note: str = ""  # why its steps were not made explicit, or why it was not shrunk
    is_repeatable: bool = True  # whether its file gives the same run again
    variant: str | None = None  # the variant of the hunted file that the seed drew
    run: str = ""  # with real servers: the folder of the run that failed
    reruns: int = 0  # with real servers: how often its file was run again, in real time
    failed_again: int = 0  # in how many of those runs the same check or expectation failed
    steps_before: int = 0  # if it is an order, whose faults are its crashes and losses: its steps when it was found
    steps_after: int = 0  # and in the file
    timed_file: str = ""  # if a timed run has become that order: the file of the timed run, which is not shrunk
    why_timed: str = ""  # why a timed run could not be shrunk as an order
    cause: str = ""  # of a crash, with N for numbers, or Livelock or first_boot; with `violation`, the finding's kind


class Shrinking(NamedTuple):
    """What a finding may be shrunk or rerun with."""

    space: SearchSpace
    runs: int  # the budget; 0 skips shrinking
    on_progress: Callable[[Progress], None] | None = None
    rerun: Callable[[dict[str, Any]], Iterable[Attempt]] = lambda _: ()  # runs a document of real servers a few times


def keep_endless(finding: Finding, document: dict[str, Any], origin: str, shrink_runs: int) -> Finding:
    """Write a document whose run does not end, and then the shrunk one. Raises OSError."""
    finding = write_unshrunk(replace(finding, steps_before=len(document.get("order", ()))), document, origin)
    kept = keep_livelock(document, Path(finding.file), origin=origin, budget_runs=shrink_runs) if shrink_runs else None
    if kept is None:
        return replace(finding, steps_after=finding.steps_before)
    faults, steps = _count_faults(kept.document), len(kept.document.get("order", ()))
    return replace(finding, reason=kept.reason, shrink_runs=kept.runs, faults_after=faults, steps_after=steps)


def keep_simulated(finding: Finding, document: dict[str, Any], origin: str, shrinking: Shrinking) -> Finding:
    """Write a timed run of classes or programs, then with explicit steps, then shrunk, as an order if it can be."""
    return _keep_timed(finding, document, origin, shrinking, resolves=True)


def keep_virtual_servers(finding: Finding, document: dict[str, Any], origin: str, shrinking: Shrinking) -> Finding:
    """Write a run of servers, then the shrunk one. Its steps keep targets such as `leader`; see `server_faults`."""
    if not shrinking.runs:
        return write_unshrunk(finding, document, origin)
    return _keep_timed(finding, document, origin, shrinking, resolves=not isinstance(document["chaos"], list))


def _keep_timed(
    finding: Finding, document: dict[str, Any], origin: str, shrinking: Shrinking, *, resolves: bool
) -> Finding:
    """Write a document that ran on the simulator, and shrink it if its run can be repeated. Raises OSError."""
    finding, violation = write_unshrunk(finding, document, origin), finding.violation
    runs, on_progress = shrinking.runs, shrinking.on_progress
    try:
        if (reason := why_not_repeated(plan_of_drawn(document))) is not None:
            note = f"Not shrunk: {reason}, so another run of this file may pass."
            return write_unshrunk(replace(finding, note=note, is_repeatable=False), document, f"{origin} {note}")
        timed = document
        if resolves:
            timed, _, note = resolve_document(document, violation=violation)
            finding = write_unshrunk(replace(finding, note=note), timed, origin)
            if not runs:
                return finding
            try:
                order = as_order(shrinking.space, document, violation)
                return _replace_timed(finding, timed, order, origin, runs=runs, on_progress=on_progress)
            except StaysTimed as why_timed:
                finding = replace(finding, why_timed=str(why_timed))
                origin += f" Not shrunk as an interleaving: {why_timed}."
        shrunk = counterexample.keep(
            timed, Path(finding.file), violation=violation, found=origin, budget_runs=runs, on_progress=on_progress
        )
        return replace(finding, reason=shrunk.reason, faults_after=shrunk.faults_after, shrink_runs=shrunk.runs)
    except OSError:
        raise
    except OutOfBudget:
        why = "Not shrunk: --shrink allows too few runs."
    except DoesNotFail as reason:
        why = str(reason)
    except Exception as error:  # the finding matters more than its size
        why = _shrinking_failed(error)
    return replace(finding, note=f"{finding.note} {why}".strip())


def _replace_timed(
    finding: Finding,
    timed: dict[str, Any],
    order: dict[str, Any],
    origin: str,
    *,
    runs: int,
    on_progress: Callable[[Progress], None] | None,
) -> Finding:
    """Replace the file of a timed run by its shrunk order, and keep it in a subfolder. Raises StaysTimed, OSError."""
    path = timed_path(Path(finding.file))
    ordered = replace(finding, note="", steps_before=len(order["order"]), timed_file=str(path))
    source = f"{origin} It was a timed run, which the hunt has kept in {FOLDER}/{path.parent.name}."
    ordered = _shrink_order(ordered, order, source, runs, on_progress)
    if not ordered.shrink_runs:
        raise StaysTimed("the shorter interleaving does not show the bug")
    write_unshrunk(replace(finding, file=str(path)), timed, origin)
    return ordered


def _shrinking_failed(error: Exception) -> str:
    return f"Not shrunk, because shrinking failed with {type(error).__name__}: {one_line(str(error))}"


def keep_order(
    finding: Finding,
    document: dict[str, Any],
    origin: str,
    *,
    shrink_runs: int,
    on_progress: Callable[[Progress], None] | None,
) -> Finding:
    """Write a document with an order, then the same with its story, and then the shrunk one. Raises OSError."""
    finding, violation = write_order(finding, document, origin), finding.violation
    try:
        if violation in save_order(document, Path(finding.file), violation=violation, origin=origin).violated:
            return _shrink_order(finding, document, origin, shrink_runs, on_progress) if shrink_runs else finding
    except OSError:
        raise
    except Exception as error:  # the finding matters more than its size
        return replace(finding, note=_shrinking_failed(error))
    note = "Not shrunk: it passed when it was run again, so the system is not deterministic."
    finding = replace(finding, note=note, is_repeatable=False)
    write_unshrunk(finding, document, f"{origin} {note}")
    return finding


def write_order(finding: Finding, document: dict[str, Any], origin: str) -> Finding:
    """As `_write`, for a document with an order."""
    steps = plan_of_drawn(document).order or ()
    faults, length = _faults_in(steps), len(steps)
    write_unshrunk(finding, document, origin)
    return replace(finding, faults_before=faults, faults_after=faults, steps_before=length, steps_after=length)


def _shrink_order(
    finding: Finding,
    document: dict[str, Any],
    origin: str,
    shrink_runs: int,
    on_progress: Callable[[Progress], None] | None,
) -> Finding:
    """Replace the file of an order by that of a shorter one. Raises OSError."""
    violation, plan = finding.violation, plan_of_drawn(document)
    steps = plan.order or ()

    def watch(runs: int, length: int) -> None:
        if on_progress is not None:
            on_progress(Progress(runs, length, STEPS))

    subject = Subject(replace(plan, order=()))
    shrunk = shrink_order(subject, plan.seed, steps, violation=violation, budget_runs=shrink_runs, watch=watch)
    end = "no single step can be removed" if shrunk.is_minimal else "shrinking was stopped early"
    origin += f" Shrunk from {counted(len(steps), 'step')} to {len(shrunk.steps)}; {end}."
    save = partial(_save_shrunk, finding, document_of(document, subject, plan.seed, shrunk.steps), shrunk, origin)
    try:
        return save()
    except KeyboardInterrupt:  # it takes only two short runs, and keeps the work of many
        return save()


def _save_shrunk(finding: Finding, shorter: dict[str, Any], shrunk: ShrunkOrder, origin: str) -> Finding:
    path, violation = Path(finding.file), finding.violation
    if (twin := without_mutant(shorter)) is not None and violation in try_document(twin).violated:
        return replace(finding, note="Not shrunk: the correct code fails the shorter interleaving too.")
    trial = save_order(shorter, path, violation=violation, origin=origin)
    if violation not in trial.violated:
        return replace(finding, note="Not shrunk: the shorter interleaving passed when it was run again.")
    finding = replace(finding, reason=trial.reasons[violation], shrink_runs=shrunk.runs)
    return replace(finding, faults_after=_faults_in(shrunk.steps), steps_after=len(shrunk.steps))


def _count_faults(document: dict[str, Any]) -> int:
    """The steps of a schedule, with those of its mixes."""
    chaos = document.get("chaos", [])
    return len(chaos if isinstance(chaos, list) else plan_of_drawn(document).chaos)


def _faults_in(steps: Iterable[OrderStep]) -> int:
    return sum(step.action in ("crash", "drop") for step in steps)


def keep_real(finding: Finding, document: dict[str, Any], origin: str, shrinking: Shrinking) -> Finding:
    """Write a document of real servers, and after each rerun how often it has failed again. Raises OSError."""

    def write(counts: Finding) -> Finding:
        again = f"It failed again in {counts.failed_again} of {counted(counts.reruns, 'rerun')}."
        note = f"{again if counts.reruns else 'It was not rerun.'} {NOT_REPEATABLE}"
        return write_unshrunk(replace(counts, note=note), document, f"{origin} {note}")

    finding = write(finding)
    for attempt in (attempt for attempt in shrinking.rerun(document) if not attempt.lost):
        failed_again = finding.failed_again + (finding.violation in attempt.violated)
        finding = write(replace(finding, reruns=finding.reruns + 1, failed_again=failed_again))
    return finding


def write_unshrunk(finding: Finding, document: dict[str, Any], origin: str, *, may_run: bool = True) -> Finding:
    """Write a document that is not shrunk, and return the finding with its number of faults. Raises OSError."""
    path, faults = Path(finding.file), _count_faults(document)
    notes = (origin, command_row("replay" if finding.is_repeatable else "run", path))
    header = explained(document, finding.violation, finding.reason, notes=notes, is_repeatable=finding.is_repeatable)
    write_finding(path, header, document, may_run=may_run)
    return replace(finding, faults_before=faults, faults_after=faults)
