"""Runs checkers on a run. With several services, a checker judges the named one, or each of them."""

from collections.abc import Iterable, Mapping
from typing import NamedTuple, get_args

from msgspec.structs import replace

from splitbrain.actors.events.groups import OfGroup
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.measure.checkers.needs import verdict_of
from splitbrain.experiments.measure.checkers.verdict import Verdict, worst_of
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.connected import connected_parts
from splitbrain.experiments.measure.recording.in_groups import by_group, has_groups, is_new_group
from splitbrain.experiments.measure.recording.services import by_service, of_workloads, workloads_in

IN_GROUPS = frozenset(get_args(OfGroup))
"""The events that belong to one group, in a system with many groups."""


class _Part(NamedTuple):
    """What is judged by itself: some services, or one group of a service that has many, each with its own leader."""

    services: tuple[str, ...]  # () in a run of one system
    group: int | None = None

    def __str__(self) -> str:
        services = ", ".join(self.services)
        return services if self.group is None else f"group {self.group}{f' of {services}' if services else ''}"

    def located(self, verdict: Verdict) -> Verdict:
        """The verdict on this part, with the part named in its violations."""
        violations = (replace(violation, services=self.services, group=self.group) for violation in verdict.violations)
        return replace(verdict, violations=tuple(violations))


def verdicts_of(
    names: Iterable[str], run: Recording, views: Mapping[str, Recording] | None = None
) -> dict[str, Verdict]:
    """Checker -> its verdict.

    `linearizable of db` judges the calls of clients and other services to db. Without `of`, a checker of operations
    judges the clients' calls to all services, but separates services that no calls connect. A checker of events judges
    each service, and each group of a service, separately, because two of them may elect a leader in the same term.

    Args:
        views: the recording of each service, as `by_service` gives it, if the caller has them already.
    """
    verdicts = _verdicts_of(names, run, views)
    failed = [name for name, verdict in verdicts.items() if verdict.valid is False]
    if failed and run.has_users_system and (weaker := _without_found_values(run)) is not None:
        verdicts |= _verdicts_of(filter(_reads_compares, failed), weaker, None)
    return verdicts


def _without_found_values(run: Recording) -> Recording | None:
    """The run in which each failed compare found any value but the expected one; None if one reports a value.

    In a reply, None means both an unset key and no value. The weaker meaning is true in either case.
    """
    from splitbrain.experiments.measure.checkers.linearizable.models import COMPARE_DIFFERED  # lazy: few runs get here

    found = (operation.result for operation in run.history if operation.error == "compare-failed")
    has_failed_compare_without_value = next(found, False) is None
    if not has_failed_compare_without_value or any(value is not None for value in found):
        return None
    history = [replace(op, error=COMPARE_DIFFERED) if op.error == "compare-failed" else op for op in run.history]
    return replace(run, history=history)


def _reads_compares(name: str) -> bool:
    checker, _ = split_check_name(name)
    return checker in CHECKERS and "cas-register" in CHECKERS[checker].models


def _verdicts_of(names: Iterable[str], run: Recording, views: Mapping[str, Recording] | None) -> dict[str, Verdict]:
    names = tuple(names)
    if views is None:
        built_in = (name for name in names if name not in run.own.checks)
        views = by_service(run) if any(map(_reads_services, built_in)) else {}
    return {name: _of_own(name, run) if name in run.own.checks else _of_built_in(name, run, views) for name in names}


def _of_built_in(name: str, run: Recording, views: Mapping[str, Recording]) -> Verdict:
    checker, service = split_check_name(name)
    if service is not None:
        return _of_service(name, service, run, views.get(service, run))
    if parts := _parts_by_events(checker, views or ({"": run} if has_groups(run) else {})):
        return _of_each(checker, parts)
    understood = _understood(checker, run)
    parts = {_Part(services): part for services, part in connected_parts(understood).items()}
    return _of_each(checker, parts) if parts else verdict_of(checker, understood)


def _of_service(name: str, service: str, run: Recording, view: Recording) -> Verdict:
    """The verdict of `CHECKER of SERVICE`. A checker looks up its bound and isolation levels by its own name."""
    checker, _ = split_check_name(name)
    bound = {checker: run.within_ns[name]} if name in run.within_ns else {}
    with_settings = replace(view, within_ns=run.within_ns | bound, levels={checker: run.levels.get(name, ())})
    parts = _parts_by_events(checker, {service: with_settings})
    if len(parts) > 1:
        return _of_each(checker, parts)
    return _Part((service,)).located(verdict_of(checker, with_settings))


def _of_own(name: str, run: Recording) -> Verdict:
    """The verdict of the user's own check; the stored one if the run is not trusted."""
    from splitbrain.experiments.measure.checkers.own.functions import own_verdict  # imported here: few runs have any

    return own_verdict(name, run) if run.stored_verdicts is None else stored_verdict(name, run)


def needs_own_model(name: str, run: Recording, views: Mapping[str, Recording]) -> bool:
    """Whether a checker would load a user-defined model for a stored run that is not trusted."""
    checker, service = split_check_name(name)
    return checker == "linearizable" and bool(views.get(service or "", run).untrusted_models)


def stored_verdict(name: str, run: Recording) -> Verdict:
    """The verdict that a stored run got when it ended; unknown if it got none."""
    reason = "the run has no stored result, and checking it executes Python files that it names; add --trust"
    verdict: Verdict = (run.stored_verdicts or {}).get(name) or Verdict(valid="unknown", checked=0, reason=reason)
    return verdict


def reads_operations(name: str) -> bool:
    """Whether a check is a built-in one that judges operations by their model."""
    checker, _ = split_check_name(name)
    return checker in CHECKERS and bool(CHECKERS[checker].models)


def _reads_services(name: str) -> bool:
    """Whether a checker judges each service alone: the file names one, or it reads events and not operations."""
    checker, service = split_check_name(name)
    return service is not None or not CHECKERS[checker].models


def _parts_by_events(checker: str, views: Mapping[str, Recording]) -> dict[_Part, Recording]:
    """The parts for a checker of events: each service, or each of its groups if the checker reads group events.

    {} if the whole run is judged at once.
    """
    parts: dict[_Part, Recording] = {}
    if not views or CHECKERS[checker].models:
        return {}
    for service, view in views.items():
        services = (service,) if service else ()
        groups = by_group(view) if IN_GROUPS.intersection(CHECKERS[checker].events) else {}
        parts |= {_Part(services, group): group_view for group, group_view in groups.items()} or {_Part(services): view}
    return {} if list(parts) == [_Part(())] else parts


def _understood(checker: str, run: Recording) -> Recording:
    """The run with only the operations of the workloads that the checker understands."""
    if len(run.models) < 2:
        return run
    models, workloads = CHECKERS[checker].models, workloads_in(run.history)
    known = sorted(name for name in workloads if run.models.get(name, "") in models)
    if not known or len(known) == len(workloads):
        return run
    return replace(run, history=of_workloads(run.history, known), models={name: run.models[name] for name in known})


def _of_each(checker: str, views: Mapping[_Part, Recording]) -> Verdict:
    """One verdict on all services that the checker can judge: invalid if one is, else unknown if one is.

    Idle parts (see `_is_idle`) are ignored, unless all parts are idle.
    """
    judgeable = {part: view for part, view in views.items() if CHECKERS[checker].applies_to(view)}
    with_idle = {part: verdict_of(checker, view) for part, view in (judgeable or views).items()}
    verdicts = {part: verdict for part, verdict in with_idle.items() if not _is_idle(verdict, views[part])} or with_idle
    worst_verdict = worst_of(verdicts.values())
    worst = next(part for part, verdict in verdicts.items() if verdict is worst_verdict)
    return Verdict(
        valid=worst_verdict.valid,
        checked=sum(verdict.checked for verdict in verdicts.values()),
        method=worst_verdict.method,
        reason="" if worst_verdict.valid is True else f"{worst}: {worst_verdict.reason}",
        evidence=worst_verdict.evidence if len(verdicts) == 1 else {**worst_verdict.evidence, "service": str(worst)},
        violations=worst.located(worst_verdict).violations,
        suspected=worst_verdict.suspected,
    )


def _is_idle(verdict: Verdict, part: Recording) -> bool:
    """Whether a part is unknown only because its requests test nothing, or is a new group before its first leader."""
    return verdict.valid == "unknown" and (bool(verdict.evidence.get("idle")) or is_new_group(part))
