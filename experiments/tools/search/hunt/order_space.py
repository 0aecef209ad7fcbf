"""Which orders a hunt may try: the document that they run in, and the faults that they may have."""

from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.actors.programs.process import ProcessActor
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.chaos.effects import effects_of, hits_requests, links_hit, restarts_with_all_writes, servers_hit
from splitbrain.chaos.fault import Effect, Fault
from splitbrain.chaos.tolerance import DelayLimit, Tolerance, declares_any_timing
from splitbrain.chaos.user_fault import fault_named
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.own_invariants import checks_on_simulator
from splitbrain.experiments.define.spec.parts import kind_in, own_settings, systems_of, workloads_of
from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.measure.expect.grammar import VerdictIs, parse
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace
from splitbrain.experiments.tools.search.orders.checks import entry_of, holds_in_any_order
from splitbrain.experiments.tools.search.orders.counterexample import ordered
from splitbrain.experiments.tools.search.orders.fault_model import FaultModel, Links, clock_rule


class _FileFault(NamedTuple):
    """A fault that a hunt draws from."""

    name: str  # in FAULTS, or path/to/file.py:ClassName
    settings: dict[str, Any] | None  # as the file writes them
    is_healed: bool


def why_no_orders(space: SearchSpace, file: ExperimentFile, *, is_requested: bool) -> str | None:
    """Why no orders are tried with a drawn file; None if they are.

    Args:
        is_requested: whether the user has named a number of orders, so that the file needs no network fault.
    """
    if not (kind := kind_in(file)).can("step") or kind.has_containers:
        return f"the file {kind.clause}, so that its steps can't be chosen"
    if file.cluster.model_dump()["transport"] == "tcp":
        return "transport: tcp keeps messages in order"
    if any(workload.kind.is_manual for workload in workloads_of(file)):
        return "an interleaving draws its requests, and the workload manual has none to draw"
    tolerances = _tolerances(space, file)
    for tolerance in tolerances:
        if (reason := tolerance.why_no_orders()) is not None:
            return reason
    if is_requested:
        return None
    for service, tolerance in zip(systems_of(file), tolerances, strict=True):
        if isinstance(tolerance.settings, DynamoSettings):
            if checks := ", ".join(_not_guaranteed(file, service, tolerance.settings)):
                return f"late messages may fail {checks} with these settings of Dynamo; --orders N tries some anyway"
        elif (limit := tolerance.delay_limit()) is not None:
            return f"{limit.reason}; --orders N tries some in which {clock_rule(limit)}"
    reason = "the file has no fault that delays or loses messages"
    for fault in _faults_with(space, "delay", "loss"):
        reason = next(filter(None, (tolerance.why_excluded(fault.name) for tolerance in tolerances)), None)
        if reason is None:
            return None
    return f"{reason}; --orders N tries some anyway"


def _not_guaranteed(file: ExperimentFile, service: str, settings: DynamoSettings) -> Iterator[str]:
    """The built-in checks that would judge a file's orders, though a right Dynamo may fail them."""
    from splitbrain.experiments.tools.search.hunt.dynamo_checks import (
        guaranteed_checks,  # imported late: it loads all of Dynamo
    )

    guaranteed = set(guaranteed_checks(file, service, settings))
    for check in file_checks(file, None):
        if holds_in_any_order(check, has_final=file.final is not None) and split_check_name(check)[0] not in guaranteed:
            yield check


def timing_hint(file: ExperimentFile) -> str:
    """A note that suggests `safe_with_any_timing` for the user's classes, if that may be true; else an empty text."""
    systems = systems_of(file).values()
    is_decided = file.safe_with_any_timing is not None or all(declares_any_timing(system.kind) for system in systems)
    has_own_timers = any(":" in system.name and system.kind.timers for system in systems)
    if is_decided or not has_own_timers or any(system.tolerance().why_timing_matters() for system in systems):
        return ""
    return (
        "if safety does not depend on time, add `safe_with_any_timing: true` to the file, and interleavings will fire "
        "timers in any order; not with a lease, which can be built of timers alone"
    )


def limit_note(space: SearchSpace, file: ExperimentFile) -> str:
    """A note if a system limits the clock of the orders, else an empty text."""
    limit = _delay_limit(_tolerances(space, file))
    return "" if limit is None else f"in the interleavings {clock_rule(limit)}: {limit.reason}"


def _tolerances(space: SearchSpace, file: ExperimentFile) -> list[Tolerance]:
    return [system.tolerance(beyond=not space.is_bounded) for system in systems_of(file).values()]


def _delay_limit(tolerances: Iterable[Tolerance]) -> DelayLimit | None:
    return min(filter(None, map(Tolerance.delay_limit, tolerances)), default=None)


def file_checks(file: ExperimentFile, judges: frozenset[str] | None) -> dict[str, dict[str, Any]]:
    """The checks that a file's runs must pass, with their options. An expectation may add one, or excuse it.

    Args:
        judges: the only checks to keep; None: all.
    """
    claims = [claim for line in file.expect if isinstance(claim := parse(line).claim, VerdictIs)]
    checks = {claim.checker: dict[str, Any]() for claim in claims} | checks_on_simulator(file)
    excused = {claim.checker for claim in claims if not claim.valid}
    return {name: checks[name] for name in checks if name not in excused and (judges is None or name in judges)}


def order_document(document: dict[str, Any], checks: dict[str, dict[str, Any]]) -> dict[str, Any]:
    """A drawn document with an empty order, and with those of `checks` that hold in any order."""
    has_final = document.get("final") is not None
    kept = [name for name, options in checks.items() if holds_in_any_order(name, options, has_final=has_final)]
    base = ordered(document, [entry_of(name, checks[name]) for name in kept]) | {"seed": 0}
    if all(holds_in_any_order(name, checks[name], has_final=False) for name in kept):
        base.pop("final", None)
    return base


def fault_model(space: SearchSpace, file: ExperimentFile, topology: Topology) -> FaultModel:
    """The faults of the file that an order may have too, where the file has them. Its mixes already fit its systems."""
    tolerances = _tolerances(space, file)
    crashed = _servers(map(_parsed, filter(_comes_back, _faults_with(space, "restart"))), topology)
    killed = _killed_servers(space, file, topology)
    duplicates = list(map(_parsed, _faults_with(space, "duplicate")))
    limit = _delay_limit(tolerances)
    return FaultModel(
        crashing=tuple(sorted(killed.union(crashed))),
        keeping_writes=killed.difference(crashed),
        most_crashing=min((most for most in map(Tolerance.most_down, tolerances) if most is not None), default=None),
        duplicates=_links(duplicates, topology),
        repeats_requests=_servers((fault for fault in duplicates if hits_requests(fault, topology)), topology),
        loses=_links(map(_parsed, _faults_with(space, "loss")), topology),
        longest_ns=None if limit is None else limit.most_ns,
    )


def _killed_servers(space: SearchSpace, file: ExperimentFile, topology: Topology) -> frozenset[NodeId]:
    """The servers that may restart with all their writes. A program can't: in an order it would lose its folder."""
    faults = map(_parsed, filter(_comes_back, _faults(space)))
    killed = frozenset(_servers(filter(restarts_with_all_writes, faults), topology))
    programs = [service for service, system in systems_of(file).items() if issubclass(system.kind, ProcessActor)]
    return killed.difference(*(topology.services[service] for service in programs))


def _faults(space: SearchSpace) -> list[_FileFault]:
    """The file's faults, built-in or the user's."""
    faults = [_FileFault(step["fault"], step.get("with"), "for" in step) for step in space.own]
    for kind in space.kinds:
        faults.append(_FileFault(kind.fault, kind.step[kind.fault], kind.lasts_ns is not None or "until" in kind.step))
    return faults


def _faults_with(space: SearchSpace, *effects: Effect) -> Iterator[_FileFault]:
    """The file's faults that have one of these effects."""
    return (fault for fault in _faults(space) if not set(effects).isdisjoint(effects_of(fault_named(fault.name))))


def _comes_back(fault: _FileFault) -> bool:
    """Whether servers come back from a fault. A system whose crashes are final may keep its state in memory."""
    kind = fault_named(fault.name)
    return fault.is_healed or kind.is_momentary or kind.ends_with_its_moves or kind.keeps_restarting


def _parsed(fault: _FileFault) -> Fault:
    return own_settings(fault_named(fault.name), fault.settings)


def _servers(faults: Iterable[Fault], topology: Topology) -> tuple[NodeId, ...]:
    return tuple(sorted({node for fault in faults for node in servers_hit(fault, topology)}))


def _links(faults: Iterable[Fault], topology: Topology) -> tuple[Links, ...]:
    return tuple(dict.fromkeys(Links(*ends) for fault in faults for ends in links_hit(fault, topology)))
