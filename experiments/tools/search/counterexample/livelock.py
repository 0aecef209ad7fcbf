"""Shrinks and saves a run that does not end. Each takes seconds to reach its limit, so only its steps are shrunk."""

import textwrap
from pathlib import Path
from typing import NamedTuple

from splitbrain.cluster.failures import CannotStep, Livelock
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.finding_header import WIDTH
from splitbrain.experiments.run.in_memory import MOST_BULKS, InMemoryRun
from splitbrain.experiments.run.trial import CRASHED, plan_of, try_document
from splitbrain.experiments.tools.search.counterexample.explanation import TO_REPLAY, command_row, explained
from splitbrain.experiments.tools.search.counterexample.finding import write_finding
from splitbrain.experiments.tools.search.counterexample.shrink.ddmin import fewest
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document

MOST_RUNS, MOST_SLOW_RUNS = 60, 6
QUICK_SHARE = 1 / 32  # of the limits, for candidates; the result must reach the whole limit


class Kept(NamedTuple):
    """A livelock as it was saved."""

    document: Document
    reason: str
    runs: int  # for shrinking


def keep_livelock(document: Document, path: Path, *, origin: str, budget_runs: int) -> Kept | None:
    """Save a document with as few faults or steps as it needs; None if it has no livelock. Raises OSError."""
    key, runs = "order" if "order" in document else "chaos", 0

    def still_fails(steps: list[object]) -> bool:
        nonlocal runs
        if runs >= budget_runs:
            return False
        runs += 1
        return nears_limit({**document, key: steps})

    steps = document.get(key) or []
    fewer = fewest(steps, still_fails) if budget_runs and isinstance(steps, list) else steps
    for candidate in ({**document, key: fewer}, document) if fewer != steps else (document,):
        trial = try_document(candidate)
        if trial.is_livelock:
            reason, violations = trial.reasons[CRASHED], trial.violations[CRASHED]
            notes = (TO_REPLAY, command_row("replay", path), "", *textwrap.wrap(origin, WIDTH))
            header = explained(candidate, CRASHED, reason, notes=notes, violations=violations, digest=trial.digest)
            write_finding(path, header, candidate)
            return Kept(candidate, reason, runs + 1)
    return None


def nears_limit(document: Document) -> bool:
    """A quick guess whether a document has a livelock."""
    try:
        run = InMemoryRun(plan_of(document), with_digest=False, most_bulks=MOST_BULKS)
        run.loop.limit_share = QUICK_SHARE
        run.run()
    except InvalidFile, CannotStep:  # such as a step that waits for a removed one
        return False
    return isinstance(run.failure, Livelock)
