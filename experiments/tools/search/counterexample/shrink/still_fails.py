"""The test for a smaller document: it must violate the same property, and the correct code, if any, must pass it."""

from collections.abc import Callable
from typing import Any, Protocol

from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.measure.checkers.internal.raft_replay import PROPERTIES
from splitbrain.experiments.measure.checkers.internal.servers_up import cause_in
from splitbrain.experiments.measure.checkers.verdict_text import properties_in
from splitbrain.experiments.run.trial import CRASHED, SeveralRuns, Trial
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document, at, text, without

RAFT_SAFETY = "raft-safety"
SERVERS_UP = "servers-up"
LIKE: dict[str, tuple[str, ...]] = {RAFT_SAFETY: PROPERTIES}
"""Checker of several properties -> these properties."""


GROWS_AT_MOST = 3
"""Limit on a candidate's heap entries, as a multiple of the original run's.

Removing a fault lets more traffic through. But a surge that lasts to the end, which is shorter to write, would make all
further runs slow.
"""


class TryDocument(Protocol):
    """Runs a document and judges it; see `splitbrain.experiments.run.trial.try_document`."""

    def __call__(self, document: Document, *, with_digest: bool) -> Trial: ...


class OutOfBudget(Exception):
    """The budget of runs is used up."""


def properties(trial: Trial, violation: str) -> tuple[str, ...]:
    """The exact kind of a violation: the broken properties for Raft's safety, or the error type for a failed handler.

    For a real server it is the cause of its crash. Returns () for a checker of a single property.
    """
    if violation == SERVERS_UP:
        return (cause_in(trial.violations.get(violation, ())),)
    broken = [case.property for case in trial.violations.get(violation, ())]
    broken = broken or properties_in(trial.reasons.get(violation, ""))
    if violation == CRASHED:
        return (broken[0],)
    return tuple(name for name in LIKE.get(violation, ()) if name in broken)


def mutant_path(document: Document) -> tuple[str, ...] | None:
    """The key path at which a document names its mutant; None if it names none."""
    for where in (("system",), *(("services", name) for name in document.get("services") or ())):
        system = at(document, where)
        names = system if isinstance(system, dict) else ()
        for path in ((*where, "mutant"), *((*where, name, "mutant") for name in names)):
            if at(document, path) is not None:
                return path
    return None


def without_mutant(document: Document) -> Document | None:
    """The same document with the correct code in place of its mutant; None if it names none."""
    path = mutant_path(document)
    return None if path is None else without(document, path)


class StillFails:
    """Tests whether documents still show a violation. Counts the runs, and caches the results."""

    def __init__(
        self,
        violation: str,
        *,
        like: tuple[str, ...],
        may_fail: bool,
        entries: int,
        budget_runs: int,
        try_document: TryDocument,
        watch: Callable[[int], None],
    ) -> None:
        self.runs = 0
        self.is_of_liveness = violation.startswith("liveness")
        self._violation = violation
        self._like = like
        self._most_entries = GROWS_AT_MOST * entries
        self._may_fail = may_fail  # a node may raise as well: a violation often makes code fail later
        self._budget_runs = budget_runs
        self._try = try_document
        self._watch = watch
        self._cache: dict[str, bool] = {}

    @property
    def left(self) -> int:
        """The remaining budget of runs."""
        return self._budget_runs - self.runs

    def __call__(self, document: Document) -> bool:
        """Whether it shows the violation. Raises OutOfBudget."""
        result = self._cache.get(key := text(document))
        if result is None:
            result = self._cache[key] = self._shows(document)
        return result

    def _shows(self, document: Document) -> bool:
        trial = self._run(document)
        if trial is None or not self.is_same(trial):
            return False
        twin = without_mutant(document)
        if twin is None:
            return True
        passed = self._run(twin)
        return passed is not None and not passed.violated

    def is_same(self, trial: Trial) -> bool:
        """Whether a run shows the same violation, without a new exception and without growing too large."""
        if self._violation not in trial.violated or (trial.error is not None and not self._may_fail):
            return False
        if self._violation != SERVERS_UP and SERVERS_UP in (*trial.violated, *trial.unknown):
            return False  # a program may need the servers that were removed
        if trial.entries > self._most_entries:
            return False
        return not self._like or bool(set(self._like) & set(properties(trial, self._violation)))

    def _run(self, document: Document) -> Trial | None:
        """Run a document; None if it is invalid or describes several runs."""
        if self.left <= 0:
            raise OutOfBudget
        try:
            trial = self._try(document, with_digest=False)
        except InvalidFile, SeveralRuns:
            return None
        self.runs += 1
        self._watch(self.runs)
        return trial


def has_mutant(document: Any) -> bool:
    """Whether the document names a mutant, so that there is correct code to compare with."""
    return without_mutant(document) is not None
