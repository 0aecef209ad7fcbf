"""Shrinks a document by repeating the passes until a fixed point or the end of the budget."""

import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any

import msgspec

from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.run.trial import try_document
from splitbrain.experiments.tools.search.counterexample.document_services import has_virtual_servers
from splitbrain.experiments.tools.search.counterexample.shrink import programs, servers
from splitbrain.experiments.tools.search.counterexample.shrink.best import Best
from splitbrain.experiments.tools.search.counterexample.shrink.passes import COARSE, PASSES
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document, plain, text
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import (
    SERVERS_UP,
    OutOfBudget,
    StillFails,
    TryDocument,
    properties,
    without_mutant,
)

BUDGET_RUNS = 2_000
PROGRAM_BUDGET_RUNS = 120
SERVER_BUDGET_RUNS = 30
MORE_SEEDS = (0, 4, 16)
"""Extra seeds per candidate in each round. The next round starts when a round makes no more progress."""
FIRST_MORE_SEEDS = (0, 4)
"""The same for the coarse passes, which come first because every remaining fault costs runs in all later passes."""


class DoesNotFail(ValueError):
    """The document does not show the violation to begin with, or the correct code fails it too."""


class Progress(msgspec.Struct, frozen=True):
    """The shrinker's progress."""

    runs: int
    faults: int  # of the best document
    doing: str  # the name of the current pass


class Shrunk(msgspec.Struct, frozen=True, kw_only=True):
    """The smallest document that was found."""

    document: dict[str, Any]
    seed: int
    violation: str
    like: tuple[str, ...]  # the exact kind of violation; see `still_fails.properties`
    reason: str  # the checker's reason
    digest: str
    runs: int  # runs used for shrinking
    wall_s: float
    faults_before: int
    faults_after: int
    fixed: bool  # True: no pass makes it smaller; False: the budget ran out first
    held_against_right_code: bool  # the correct code was run too, and passes
    violations: tuple[Violation, ...] = ()  # what the reason is about
    longer_wait: str = ""  # for programs and servers: a longer wait before the final reads, with which it fails too
    is_interrupted: bool = False  # it is the smallest so far, and was not tried with a longer wait


def shrink(
    document: Mapping[str, Any],
    *,
    violation: str,
    budget_runs: int = BUDGET_RUNS,
    try_document: TryDocument = try_document,
    on_progress: Callable[[Progress], None] | None = None,
) -> Shrunk:
    """Make the document of one failing run as small as possible; the same document gives the same result.

    A change is kept only if the run still shows the violation (the same property, if the checker has several). If the
    system is a mutant, the correct code must also pass the changed document. An interrupt ends it early.

    Args:
        document: an experiment as YAML reads it; one run, whose `chaos` is a list of steps.
        violation: a name of `Trial.violated`.
        budget_runs: the maximum number of runs, including those of the correct code.

    Raises: DoesNotFail; splitbrain.experiments.define.spec.InvalidFile; SeveralRuns if it describes more than one run.
    """
    original = _normal(plain(document))
    first = try_document(original, with_digest=False)
    if violation not in first.violated:
        seen = ", ".join(sorted(first.violated)) or "nothing"
        raise DoesNotFail(f"the run violates {seen}, not {violation}")
    like = properties(first, violation)[:1]
    began_s = time.perf_counter()
    doing = ""

    def watch(runs: int) -> None:
        if on_progress is not None:
            on_progress(Progress(runs, _faults(best.document), doing))

    shows = StillFails(
        violation,
        like=like,
        may_fail=first.error is not None,
        entries=first.entries,
        budget_runs=budget_runs,
        try_document=try_document,
        watch=watch,
    )
    best = Best(original, shows)
    if not shows(original):
        raise DoesNotFail(f"the correct code fails with this file and seed too, so {violation} proves nothing")
    fixed, is_interrupted, longer_wait = False, False, ""
    try:
        with suppress(OutOfBudget):
            for passes, best.more_seeds in _rounds(original, violation):
                before = ""
                while before != (before := text(best.document)):
                    for doing in passes:  # `watch` reads `doing`
                        passes[doing](best)
            fixed = True
        longer_wait = "" if violation == SERVERS_UP else _confirm(best, violation, try_document)
    except KeyboardInterrupt:
        is_interrupted = True
    last = try_document(best.document, with_digest=True)
    return Shrunk(
        document=best.document,
        seed=best.document["seed"],
        violation=violation,
        like=like,
        reason=last.reasons[violation],
        violations=last.violations.get(violation, ()),
        digest=last.digest or "",
        runs=shows.runs,
        wall_s=time.perf_counter() - began_s,
        faults_before=_faults(original),
        faults_after=_faults(best.document),
        fixed=fixed,
        held_against_right_code=without_mutant(original) is not None,
        longer_wait=longer_wait,
        is_interrupted=is_interrupted,
    )


def _rounds(document: Document, violation: str) -> list[tuple[dict[str, Callable[[Best], None]], int]]:
    """The passes of each round by name, and its number of extra seeds."""
    if has_virtual_servers(document):
        return servers.ROUNDS
    if not programs.has_program(document):
        coarse = {name: PASSES[name] for name in COARSE}
        return [(coarse, seeds) for seeds in FIRST_MORE_SEEDS] + [(PASSES, seeds) for seeds in MORE_SEEDS]
    # With fewer servers than it was written for, a program may exit for another reason.
    return [
        ({name: programs.PASSES[name] for name in names if name != "nodes" or violation != SERVERS_UP}, seeds)
        for names, seeds in programs.ROUNDS
    ]


def _confirm(best: Best, violation: str, try_document: TryDocument) -> str:
    """Undo changes until a run of programs also fails with a longer final wait. Returns that wait; "" if none."""
    while (longer := programs.with_longer_wait(best.document)) is not None:
        if violation in try_document(longer, with_digest=True).violated:  # a run with a digest is never cut off
            return str(longer["final"]["wait"])
        if not best.earlier:
            break
        best.document = best.earlier.pop()
    return ""


def _normal(document: Document) -> Document:
    """The document with its steps as a list and one seed."""
    chaos = document.get("chaos")
    if isinstance(chaos, dict) and not chaos.get("mixes") and set(chaos) <= {"steps", "mixes", "beyond_fault_model"}:
        document = {**document, "chaos": chaos.get("steps") or []}
    workload = document.get("workload")
    if isinstance(workload, str):
        document = {**document, "workload": {workload: {}}}
    seed = document.get("seed", 1)
    if isinstance(seed, list) and len(seed) == 1:
        (seed,) = seed
    return {**document, "seed": seed}


def _faults(document: Document) -> int:
    chaos = document.get("chaos") or []
    return len(chaos) if isinstance(chaos, list) else len(chaos.get("steps") or [])
