"""A mystery: a run with one of the zoo's mutants, of which only the evidence is shown."""

from collections.abc import Callable, Iterator

import msgspec

from splitbrain.chaos.zoo import FACTS, MUTANTS, huntable
from splitbrain.cluster.streams import stream
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.run.trial import plan_of, try_document
from splitbrain.experiments.tools.search.counterexample.causal_story import causal_story
from splitbrain.experiments.tools.search.counterexample.resolve import resolve_document
from splitbrain.experiments.tools.search.counterexample.shrink import DoesNotFail, shrink
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document, at
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import mutant_path, without_mutant
from splitbrain.experiments.tools.search.hunt.attempt import Effort
from splitbrain.experiments.tools.search.hunt.hunting import read_target
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.search import search
from splitbrain.experiments.tools.search.hunt.swarm import judged_by
from splitbrain.experiments.tools.search.hunt.target import HuntTarget, drawn_for


def _hunts() -> dict[str, str]:
    """The hunt files with a single system. With several services, a file would have to say which one is mutated."""
    files = {system: CATALOG / f"hunt-{system}.yaml" for system in sorted(MUTANTS) if huntable(system)}
    existing = {system: file for system, file in files.items() if file.is_file()}
    return {system: file.name for system, file in existing.items() if "\nsystem:" in file.read_text("utf-8")}


HUNTED = _hunts()
"""System -> the experiment that its mutants are hunted with."""

RUNS = 120  # budget for hunting one mutant, before the next one is tried
SHRINK_RUNS = 150

LEVELS = {"easy": 3, "medium": 5, "hard": 8}
"""Level -> how many suspects there are."""
EASY_FILES = ("raft_elections", "raft_replication")  # zoo modules on the core of Raft
HARD_FILES = ("raft_membership", "dynamo_members")
HARD_TO_SEE = ("liveness", "availability", "operators are obeyed")  # properties violated by something not happening


def level_of(system: str, mutant: str) -> str:
    """How hard a mutant is to identify, by the part of the protocol and the property that it breaks."""
    file = MUTANTS[system][mutant].__module__.rpartition(".")[2]
    if file in HARD_FILES or FACTS[system][mutant].breaks in HARD_TO_SEE:
        return "hard"
    return "easy" if file in EASY_FILES else "medium"


class Mystery(msgspec.Struct, frozen=True, kw_only=True):
    """The evidence and the solution."""

    seed: int
    system: str
    mutant: str
    breaks: str  # the property
    what: str  # the mutant in a sentence
    violation: str  # the checker's name
    reason: str
    story: list[str]
    document: dict[str, object]  # the run without the name of the mutant


def mystery(seed: int, progress: Callable[[str], None]) -> Mystery:
    """Choose a mutant by the seed and find a run that exposes it; the same seed gives the same mystery.

    Raises: LookupError if none of the zoo could be caught.
    """
    document = failing_run(seed, progress)
    path = mutant_path(document)
    assert path is not None, "a mutant was hunted"
    system, mutant = path[1], at(document, path)
    trial = try_document(document, with_digest=False)
    violation, reason = min(trial.reasons.items())
    return Mystery(
        seed=seed,
        system=system,
        mutant=mutant,
        breaks=FACTS[system][mutant].breaks,
        what=" ".join((MUTANTS[system][mutant].__doc__ or "").split("\n\n")[0].split()),
        violation=violation,
        reason=reason,
        story=causal_story(plan_of(document), trial.violations.get(violation, ())),
        document={**(without_mutant(document) or document), "name": f"mystery-{seed}"},
    )


def failing_run(seed: int, progress: Callable[[str], None], *, level: str | None = None) -> Document:
    """An experiment that fails because of a mutant chosen by the seed; the same seed gives the same experiment.

    Args:
        level: one of LEVELS; None: any.

    Raises: LookupError if none of the zoo could be caught.
    """
    for system, mutant in _shuffled(seed, level):
        document = _caught(system, mutant, seed, progress)
        if document is not None:
            return document
    raise LookupError("no mutant could be caught")


def _shuffled(seed: int, level: str | None) -> Iterator[tuple[str, str]]:
    mutants = [(system, name) for system in HUNTED for name in huntable(system)]
    mutants = [mutant for mutant in mutants if level in (None, level_of(*mutant))]
    stream(seed, "mystery").shuffle(mutants)
    yield from mutants


def _every(number: int, report: Callable[[str], None]) -> Callable[[Progress], None]:
    def now_and_then(progress: Progress) -> None:
        if progress.done % number == 1:
            report(f"looking for a run that shows the bug: run {progress.done} of at most {RUNS}")

    return now_and_then


def _without_invariants(target: HuntTarget) -> HuntTarget:
    """The hunt without `invariants` if another checker can find the mutant: an invariant names the mistake."""
    others = (target.properties or frozenset()) - {"invariants"}
    return target._replace(swarm=judged_by(target.swarm, others), properties=others) if others else target


def _caught(system: str, mutant: str, seed: int, report: Callable[[str], None]) -> Document | None:
    target, progress = (
        _without_invariants(read_target(CATALOG / HUNTED[system], mutant=mutant)),
        Progress(first=seed * RUNS),
    )
    search(target, progress, Effort(runs=RUNS, until_found=True), _every(30, report))
    if not progress.found:
        report("no run showed this bug; trying another one")
        return None
    report(f"run {progress.done} shows the bug; shrinking it")
    attempt = progress.found[0]
    violation = next(name for name in attempt.violated if name not in attempt.right_violated)
    document = resolve_document(drawn_for(target, attempt.seed), violation=violation).document
    try:
        return shrink(document, violation=violation, budget_runs=SHRINK_RUNS).document
    except DoesNotFail:
        return document  # the correct code violates something else here; the evidence is still valid
