"""Repeats a run that has changed state in the user's classes or modules, with that state private to each server.

The repetition is a plan of its own, whose `cluster.private_state` names the state. If it fails, it takes the place of
the first run, so that it is stored, shrunk and replayed as any other.
"""

import shutil
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec.structs import replace

from splitbrain.actors.invariant_results import INVARIANTS
from splitbrain.actors.remarks import notes_in
from splitbrain.cluster.fabric import FabricResult, SharedState
from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.cluster.guard.shared_state import names_used_by
from splitbrain.cluster.guard.unnoticed import unnoticed
from splitbrain.cluster.observed_code import observing
from splitbrain.cluster.user_class import load_module
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import checks_invariants, servers_of
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.expect import parse
from splitbrain.experiments.results.judge.judge import PRIVATE_STATE, named_checkers
from splitbrain.experiments.results.judge.verdicts import reads_operations
from splitbrain.experiments.run.trial import CRASHED, OPT_OUT, Trial, private_clause, try_plan

if TYPE_CHECKING:
    from splitbrain.experiments.run.execute import Finished

MOST_REPETITIONS = 3  # another one is needed only if a repetition changes further state
MOST_NAMED = 5
REPEATED = f"this is the repetition of a run that passed only while its servers shared state; {OPT_OUT}"


class Repetition(NamedTuple):
    """A run with private state."""

    plan: Plan
    trial: Trial
    only_checks: tuple[str, ...] = ()  # if the plan has only these checks, and the expectations on them


def repeated(plan: Plan, shared: Sequence[SharedState], *, with_digest: bool = True) -> Repetition | None:
    """The run of a plan with this state private; None if it needs none. Only checks judge it, and no expectation."""
    names, repetition = private_names(plan, shared), None
    if names:
        for _ in range(MOST_REPETITIONS):
            with unnoticed():
                trial = try_plan(with_private(_only_checked(plan), names), with_digest=with_digest)
            repetition = Repetition(with_private(plan, names), trial)
            names, before = tuple(dict.fromkeys((*names, *private_names(plan, trial.shared)))), names
            if names == before:
                break
    if repetition is not None and repetition.trial.violated:
        return repetition
    return _failing_with_all_private(plan, shared, names, with_digest=with_digest) or repetition


def _failing_with_all_private(
    plan: Plan, shared: Sequence[SharedState], private: tuple[str, ...], *, with_digest: bool
) -> Repetition | None:
    """The run in which the state that the user's checks read is private too, if a check of its operations fails.

    State that only observes the servers changes no answer. The user's checks need it to be shared, so they are off.
    """
    names = tuple(dict.fromkeys((*private, *(one.name for one in _copyable(plan, shared)))))
    checks = tuple(filter(reads_operations, _only_checked(plan).check))
    if names == private or not checks:
        return None
    expect, group_expect = (tuple(_lines_on(checks, lines)) for lines in (plan.expect, plan.group_expect))
    plan = replace(with_private(plan, names), check=checks, expect=expect, group_expect=group_expect)
    with unnoticed():
        trial = try_plan(_only_checked(plan), with_digest=with_digest)
    return Repetition(plan, trial, checks) if trial.violated and CRASHED not in trial.violated else None


def _lines_on(checks: Sequence[str], expectations: Iterable[str]) -> list[str]:
    return [line for line in expectations if parse(line).checker in checks]


def _only_checked(plan: Plan) -> Plan:
    """A plan for the simulator, with the checks that its expectations name in place of these."""
    checks = tuple(dict.fromkeys((*plan.check, *named_checkers(plan))))
    return replace(plan, fabric=SIMULATOR, check=checks, expect=(), group_expect=())


def private_names(plan: Plan, shared: Sequence[SharedState]) -> tuple[str, ...]:
    """The state that a repetition makes private; none if the plan decides that itself.

    Two kinds stay shared. Copies of a random generator would all draw the same numbers, which those of separate
    processes need not. And what a check reads by its global name is there to observe all servers.
    """
    if not (copyable := _copyable(plan, shared)):
        return ()
    read = set(names_in_checks(plan))
    return tuple(one.name for one in copyable if not (one.words and read.issuperset(one.words)))


def _copyable(plan: Plan, shared: Sequence[SharedState]) -> list[SharedState]:
    if plan.cluster.private_state is not None:
        return []
    return [one for one in shared if not one.is_random]


def names_in_checks(plan: Plan) -> Iterator[str]:
    """The globals and attributes that the user's own checks and invariants refer to."""
    for place in plan.own_checks.values():
        yield from names_used_by(getattr(load_module(place, "function"), place.rpartition(":")[2], None))
    if not checks_invariants(plan):
        return
    for kind in {server.kind for server in servers_of(plan)}:
        for method in INVARIANTS:
            yield from names_used_by(getattr(kind, method), kind)


def with_private(plan: Plan, names: Iterable[str]) -> Plan:
    """A plan in which each server has its own copy of this state."""
    return replace(plan, cluster=replace(plan.cluster, private_state=tuple(names)))


def private_document(document: dict[str, Any], names: Iterable[str], only_checks: Sequence[str] = ()) -> dict[str, Any]:
    """As `with_private`, for a document; `only_checks` as in `Repetition`."""
    if only_checks:
        kept = {*only_checks, *(split_check_name(name)[0] for name in only_checks)}
        lines = [
            line for line in document.get("check", ()) if kept.issuperset([line] if isinstance(line, str) else line)
        ]
        document = document | {"check": lines, "expect": _lines_on(only_checks, document.get("expect", ()))}
    return document | {"cluster": {**(document.get("cluster") or {}), "private_state": list(names)}}


def note_on(shared: Sequence[SharedState], outcome: str = "") -> str:
    """The sentence that names changed state, followed by what its repetition showed."""
    verbs = "changes, and belongs" if len(shared) == 1 else "change, and belong"
    names = ", ".join(map(str, shared[:MOST_NAMED])) + (" and more" if len(shared) > MOST_NAMED else "")
    return f"{names} {verbs} to no server" + (outcome and f"; {outcome}")


def outcome_of(repetition: Repetition | None, shared: Sequence[SharedState]) -> str:
    """What a repetition showed, for `note_on`."""
    if repetition is None:
        return "unlike separate processes, all servers share such state"
    names = repetition.plan.cluster.private_state or ()
    what = "that state" if all(one.name in names for one in shared) else ", ".join(names[:MOST_NAMED])
    trial = repetition.trial
    result = f"{', '.join(sorted(trial.violated))} fails" if trial.violated else "no check fails"
    return f"with {what} private to each server and lost at a crash, {'no run ends' if trial.is_cut_off else result}"


def clauses_on(plan: Plan, shared: Sequence[SharedState], outcome: str = "") -> Iterator[str]:
    """Name the state that a run has made private, and the rest, with this outcome."""
    private = (plan.cluster.private_state or ()) if plan.fabric == SIMULATOR else ()
    if own := [one for one in shared if one.name in private]:
        yield private_clause(own)
    if rest := [one for one in shared if one.name not in private]:
        yield note_on(rest, outcome)


class Outcome(NamedTuple):
    """What the state of classes and modules means for a run that is to be stored."""

    result: FabricResult  # with notes on that state
    repetition: Repetition | None = None  # which may take the run's place
    verdicts: Mapping[str, Verdict] = {}  # to add to the run's own


def with_repetition(plan: Plan, result: FabricResult) -> Outcome:
    """Repeat a run that has ended, if it has changed state outside its actors."""
    try:
        if plan.fabric != SIMULATOR:
            return _by_simulator(plan, result)
        repetition = repeated(plan, result.shared)
    except KeyboardInterrupt:
        return Outcome(replace(result, interrupted=True))
    shared = _with_effect(result.shared, result.digest, repetition)
    notes = clauses_on(plan, shared, outcome_of(repetition, shared))
    return Outcome(replace(result, notes=(*result.notes, *notes)), repetition)


def _with_effect(shared: Sequence[SharedState], digest: str | None, again: Repetition | None) -> Sequence[SharedState]:
    """Leave out the state that was private in a repetition that took the same course and passed, such as a cache."""
    if again is None or again.trial.digest != digest or again.trial.violated:
        return shared
    return [one for one in shared if one.name not in (again.plan.cluster.private_state or ())]


def _by_simulator(plan: Plan, result: FabricResult) -> Outcome:
    """A host on Ray can't keep its servers apart, so both runs are simulated."""
    with unnoticed(), observing(server.kind for server in servers_of(plan)) as remarks:
        first = try_plan(_only_checked(plan))
    repetition = repeated(plan, first.shared)
    shared = _with_effect(first.shared, first.digest, repetition)
    notes = clauses_on(plan, shared, f"{outcome_of(repetition, shared)} on the simulator")
    result = replace(result, notes=(*result.notes, *notes_in(remarks), *notes))
    if repetition is None or not (violated := repetition.trial.violated - first.violated):
        return Outcome(result)
    private = private_clause([one for one in first.shared if one.name in (repetition.plan.cluster.private_state or ())])
    reason = f"{min(violated)} fails on the simulator; {private}; to see how, run with --fabric sim; {OPT_OUT}"
    violation = Violation(property="private state", text=reason)
    return Outcome(
        result, None, {PRIVATE_STATE: Verdict(valid=False, checked=1, reason=reason, violations=(violation,))}
    )


def instead_of(first: Finished, repetition: Repetition, run: Callable[[Plan, str], Finished]) -> Finished:
    """The stored repetition in place of the first run, if only the repetition fails; else the first run.

    Args:
        run: stores the run of a plan with a note.

    Raises: as `execute`.
    """
    summary = first.summary
    invalid = {name for name, verdict in summary.verdicts.items() if verdict.valid is False}
    if summary.interrupted or repetition.trial.violated <= invalid or (invalid and not summary.ok):
        return first
    shutil.rmtree(first.path, ignore_errors=True)
    try:
        with unnoticed():
            return run(repetition.plan, REPEATED)
    except InvalidFile as error:
        problems = (replace(one, message=f"{one.message}; {REPEATED}") for one in error.problems)
        raise InvalidFile(problems) from error.__cause__
