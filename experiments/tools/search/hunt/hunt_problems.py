"""Why a hunt is not ok, apart from its findings."""

from collections.abc import Iterator

from splitbrain.experiments.tools.search.hunt.hunting import HuntResult

SHOWN = 5  # findings or lost runs that are listed


def unjudged_lines(outcome: HuntResult) -> Iterator[str]:
    """Why a hunt has judged too little to pass, if it has."""
    if not outcome.judged and not outcome.interrupted:
        yield f"too little was checked: {outcome.why_unjudged}"


def accused_lines(outcome: HuntResult) -> Iterator[str]:
    """The first runs that fail without the mutant too."""
    for accused in outcome.accused[:SHOWN]:
        names = ", ".join(accused.right_violated)
        yield f"THE CORRECT CODE FAILS TOO: with seed {accused.seed}, {names} failed without the mutant"


def lost_lines(outcome: HuntResult) -> Iterator[str]:
    """The first runs whose worker failed."""
    return (f"lost: seed {lost.seed}: {lost.lost}" for lost in outcome.lost[:SHOWN])


def never_checked_lines(outcome: HuntResult) -> Iterator[str]:
    """The checks that no run has decided."""
    for name, reason in outcome.never_judged.items():
        yield f"never checked: {name} was unknown in every run; in the first: {reason}"


def problems_of(outcome: HuntResult) -> Iterator[str]:
    """All of these. A hunt that has stopped at a finding may have had too few runs to decide each check."""
    yield from accused_lines(outcome)
    yield from lost_lines(outcome)
    yield from unjudged_lines(outcome)
    if outcome.judged and not outcome.found:
        yield from never_checked_lines(outcome)
