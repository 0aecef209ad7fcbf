"""Which orders a hunt may try: the document that they run in, and the faults that they may have."""

from collections.abc import Iterable, Iterator
from typing import Any

from splitbrain.actors.programs.process import ProcessActor
from splitbrain.chaos.targets import service_named
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.hunt.search_space import Kind, SearchSpace
from splitbrain.experiments.hunt.swarm import PROGRAM
from splitbrain.experiments.orders.checks import entry_of, holds_in_any_order
from splitbrain.experiments.orders.counterexample import ordered
from splitbrain.experiments.orders.fault_model import FaultModel
from splitbrain.experiments.spec.models import ExperimentFile, checks_of
from splitbrain.experiments.spec.parts import ChosenSystem, systems_of
from splitbrain.experiments.spec.systems import short_name, why_unsupported

DELAYS = ("delay", "jitter", "reorder", "pause", "partition")
"""The faults that any order has, without a bound."""
LOSSES = ("partition", "loss", "bursty_loss", "half_open", "flapping", "region_cut")
RESTARTS = ("crash", "restart", "restart_loop", "rolling_restart", "region_outage")


def why_no_orders(space: SearchSpace, file: ExperimentFile, *, is_requested: bool) -> str | None:
    """Why no orders are tried with a drawn file; None if they are.

    Args:
        is_requested: whether the user has named a number of orders, so that the file needs no network fault.
    """
    if space.is_real:
        return "the steps of real servers can't be chosen"
    if file.cluster.model_dump()["transport"] == "tcp":
        return "transport: tcp keeps messages in order"
    for system in systems_of(file).values():
        if (reason := _why_not(system, is_bounded=space.is_bounded)) is not None:
            return f"{short_name(system.name)} {reason}"
    if not (is_requested or any(kind.fault in (*DELAYS, *LOSSES) for kind in space.kinds)):
        return "the file has no fault that delays or loses messages; --orders N tries some anyway"
    return None


def _why_not(system: ChosenSystem, *, is_bounded: bool) -> str | None:
    kind, settings = system.kind, system.settings
    if issubclass(kind, ProcessActor) and getattr(settings, "clock", None) == "real":
        return "runs in real time"
    bounded = {bound.fault for bound in kind.bounds(settings)} | set(kind.beyond_model) if is_bounded else set()
    excluded = [fault for fault in DELAYS if fault in bounded or why_unsupported(kind, fault, settings)]
    return f"does not claim to survive every {excluded[0]}" if excluded else None


def order_document(document: dict[str, Any], file: ExperimentFile, judges: frozenset[str] | None) -> dict[str, Any]:
    """A drawn document with an empty order, and with those of its checks that hold in any order.

    Args:
        judges: the only checks to keep; None: all.
    """
    checks = {name: options for name, options in checks_of(file).items() if judges is None or name in judges}
    kept = [name for name in checks if holds_in_any_order(name, has_final=file.final is not None)]
    base = ordered(document, [entry_of(name, checks[name]) for name in kept]) | {"seed": 0}
    if all(holds_in_any_order(name, has_final=False) for name in kept):
        base.pop("final", None)
    return base


def fault_model(space: SearchSpace, file: ExperimentFile, topology: Topology) -> FaultModel:
    """The faults of the file that an order may have too. Its mixes already fit its systems."""
    faults = {kind.fault for kind in space.kinds}
    services = set(_services_hit((kind for kind in space.kinds if kind.fault in RESTARTS), topology))
    limits = [system.kind.most_down(system.settings) for system in systems_of(file).values() if space.is_bounded]
    return FaultModel(
        crashing=tuple(node for node in topology.servers if topology.service_of(node) in services),
        most_crashing=min((max(0, limit) for limit in limits if limit is not None), default=None),
        duplicates="duplicate" in faults,
        repeats_requests="duplicate" in faults and space.system != PROGRAM,  # network faults spare their clients
        loses=not faults.isdisjoint(LOSSES),
    )


def _services_hit(kinds: Iterable[Kind], topology: Topology) -> Iterator[str]:
    for kind in kinds:
        words = (kind.step[kind.fault] or {}).get("nodes", "all")
        for word in [words] if isinstance(words, str) else words:
            service = service_named(word, topology)
            yield from topology.services if service is None else (service,)
