"""Which orders a hunt may try: the document that they run in, and the faults that they may have."""

from collections.abc import Iterable
from typing import Any

from splitbrain.actors.message import NodeId
from splitbrain.actors.programs.process import ProcessActor
from splitbrain.chaos.targets import may_select
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.expect.grammar import VerdictIs, parse
from splitbrain.experiments.hunt.search_space import Kind, SearchSpace
from splitbrain.experiments.hunt.swarm import PROGRAM
from splitbrain.experiments.orders.checks import entry_of, holds_in_any_order
from splitbrain.experiments.orders.counterexample import ordered
from splitbrain.experiments.orders.fault_model import FaultModel, Links, limited_faults
from splitbrain.experiments.spec.models import ExperimentFile, checks_of
from splitbrain.experiments.spec.parts import ChosenSystem, systems_of, workloads_of
from splitbrain.experiments.spec.systems import short_name, why_unsupported

DELAYS = ("delay", "jitter", "reorder", "pause", "partition")
"""The faults that any order has, without a bound."""
LOSSES = ("partition", "loss", "bursty_loss", "half_open", "flapping", "region_cut")
CRASHES = ("crash", "region_outage")
RESTARTS = ("restart", "restart_loop", "rolling_restart")
TARGET_KEYS = ("nodes", "host_of", "region", "isolate")


def why_no_orders(space: SearchSpace, file: ExperimentFile, *, is_requested: bool) -> str | None:
    """Why no orders are tried with a drawn file; None if they are.

    Args:
        is_requested: whether the user has named a number of orders, so that the file needs no network fault.
    """
    if space.is_real:
        return "the steps of real servers can't be chosen"
    if file.cluster.model_dump()["transport"] == "tcp":
        return "transport: tcp keeps messages in order"
    if any(workload.kind.is_manual for workload in workloads_of(file)):
        return "an order draws its requests, and the workload manual has none to draw"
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
    bounded = limited_faults(kind, settings) if is_bounded else set()
    excluded = [fault for fault in DELAYS if fault in bounded or why_unsupported(kind, fault, settings)]
    return f"does not claim to survive every {excluded[0]}" if excluded else None


def file_checks(file: ExperimentFile, judges: frozenset[str] | None) -> dict[str, dict[str, Any]]:
    """The checks that a file's runs must pass, with their options. An expectation may add one, or excuse it.

    Args:
        judges: the only checks to keep; None: all.
    """
    claims = [claim for line in file.expect if isinstance(claim := parse(line).claim, VerdictIs)]
    checks = {claim.checker: dict[str, Any]() for claim in claims} | checks_of(file)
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
    crashing = {node for kind in space.kinds if _restarts(kind) for node in _servers_hit(kind, topology)}
    limits = [system.kind.most_down(system.settings) for system in systems_of(file).values() if space.is_bounded]
    duplicating = [kind for kind in space.kinds if kind.fault == "duplicate"]
    of_requests = filter(_hits_requests, () if space.system == PROGRAM else duplicating)  # faults spare their clients
    return FaultModel(
        crashing=tuple(sorted(crashing)),
        most_crashing=min((max(0, limit) for limit in limits if limit is not None), default=None),
        duplicates=_links_hit(duplicating, topology),
        repeats_requests={node for kind in of_requests for node in _servers_hit(kind, topology)},
        loses=_links_hit((kind for kind in space.kinds if kind.fault in LOSSES), topology),
    )


def _restarts(kind: Kind) -> bool:
    """Whether servers come back from a fault. A system whose crashes are final may keep its state in memory."""
    return kind.fault in RESTARTS or (kind.fault in CRASHES and (kind.lasts_ns is not None or "until" in kind.step))


def _hits_requests(kind: Kind) -> bool:
    settings = kind.step[kind.fault]
    return not settings.get("peers") and settings.get("direction") != "out"


def _servers_hit(kind: Kind, topology: Topology) -> frozenset[NodeId]:
    settings = kind.step[kind.fault] or {}
    return _selected(next((settings[key] for key in TARGET_KEYS if settings.get(key)), "all"), topology)


def _selected(words: Any, topology: Topology) -> frozenset[NodeId]:
    """The servers that a word, or any in nested lists, may select."""
    if isinstance(words, str):
        return frozenset(may_select(words, topology))
    return frozenset(node for inner in words for node in _selected(inner, topology))


def _links_hit(kinds: Iterable[Kind], topology: Topology) -> tuple[Links, ...]:
    links = []
    for kind in kinds:
        settings = kind.step[kind.fault] or {}
        nodes, peers = _servers_hit(kind, topology), _selected(settings.get("peers") or "all", topology)
        if kind.fault == "partition" and settings.get("between"):
            nodes, peers = (_selected(side, topology) for side in settings["between"])
        links += [Links(nodes, peers)] if settings.get("direction") != "in" else []
        links += [Links(peers, nodes)] if settings.get("direction") != "out" else []
    return tuple(dict.fromkeys(links))
